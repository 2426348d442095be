/** The flags with which a cluster looks after itself, checked. A time of 0 switches its part off. */
import { type BackupPlace, backupPlace } from './backup-url.ts';
import { ConfigError } from './errors.ts';
import type { FlagValues } from './flag-table.ts';

export interface BackupConfig {
  readonly place: BackupPlace;
  /** age public keys; without any, nothing is encrypted. */
  readonly recipients: readonly string[];
  readonly snapshotMs: number;
  readonly logMs: number;
  readonly retentionMs: number;
}

export interface CareConfig {
  readonly backup: BackupConfig | undefined;
  /** History that is kept near the quota; undefined when space is not reclaimed. */
  readonly reclaimRetentionMs: number | undefined;
  readonly promotesLearners: boolean;
  readonly absentMemberMs: number;
  readonly repairIntervalMs: number;
  readonly slowDiskMs: number;
  readonly limitsFile: string;
  readonly reloads: boolean;
}

const LEAST_MS = [
  ['backup-interval', 1000],
  ['backup-log-interval', 100],
  ['backup-retention', 0],
  ['auto-reclaim-retention', 0],
  ['absent-member-time', 0],
  ['auto-repair-interval', 0],
  ['slow-disk-threshold', 0],
] as const;

/** Throws CONFIG_INVALID. */
export function careConfig(values: FlagValues): CareConfig {
  for (const [name, ms] of LEAST_MS) {
    if (values[name] < ms)
      throw new ConfigError('CONFIG_INVALID', `--${name} must be at least ${ms}ms`);
  }
  // Before the settings are logged.
  if (values['backup-age-recipients'].some((key) => /SECRET-KEY/i.test(key))) {
    const text = '--backup-age-recipients takes public keys (age1…), and was given a private key';
    throw new ConfigError('CONFIG_INVALID', text);
  }
  const url = values['backup-url'];
  const schedule = {
    snapshotMs: values['backup-interval'],
    logMs: values['backup-log-interval'],
    retentionMs: values['backup-retention'],
    recipients: values['backup-age-recipients'],
  };
  return {
    backup: url === '' ? undefined : { ...schedule, place: backupPlace(url) },
    reclaimRetentionMs: values['auto-reclaim-space'] ? values['auto-reclaim-retention'] : undefined,
    promotesLearners: values['auto-promote-learners'],
    absentMemberMs: values['absent-member-time'],
    repairIntervalMs: values['auto-repair-interval'],
    slowDiskMs: values['slow-disk-threshold'],
    limitsFile: values['limits-file'],
    reloads: values['auto-reload'],
  };
}
