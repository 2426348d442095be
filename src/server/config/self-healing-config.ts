/** Validates the flags for self-healing, backups, rate limits and configuration reload. */
import { type BackupLocation, backupLocation } from './backup-url.ts';
import { ConfigError } from './errors.ts';
import type { FlagValues } from './flag-table.ts';
import { urlTexts } from './member-url.ts';

export interface BackupConfig {
  /** The parsed `--backup-url`. */
  readonly place: BackupLocation;
  /** age public keys. If there are none, backups are not encrypted. */
  readonly recipients: readonly string[];
  readonly backupIntervalMs: number;
  readonly backupLogIntervalMs: number;
  readonly backupRetentionMs: number;
}

/** 0 disables `absentMemberTimeMs`, `autoRepairIntervalMs` and `slowDiskThresholdMs`. */
export interface SelfHealingConfig {
  readonly backup: BackupConfig | undefined;
  /**
   * History that is kept when compacting near the quota; undefined without `--auto-reclaim-space`.
   */
  readonly autoReclaimRetentionMs: number | undefined;
  readonly autoPromoteLearners: boolean;
  /** Also set by `--auto-repair-interval`. */
  readonly autoRejoin: boolean;
  /** Peer URLs at which a member may add itself to the cluster. */
  readonly autoJoinUrls: readonly string[];
  readonly absentMemberTimeMs: number;
  readonly autoRepairIntervalMs: number;
  readonly slowDiskThresholdMs: number;
  readonly limitsFile: string;
  readonly autoReload: boolean;
}

/** The minimum of each duration flag. */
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
export function selfHealingConfig(values: FlagValues): SelfHealingConfig {
  for (const [name, ms] of LEAST_MS) {
    if (values[name] < ms)
      throw new ConfigError('CONFIG_INVALID', `--${name} must be at least ${ms}ms`);
  }
  // Reject a private key here, before the settings are written to the server log.
  if (values['backup-age-recipients'].some((key) => /SECRET-KEY/i.test(key))) {
    const text = '--backup-age-recipients takes public keys (age1…), and was given a private key';
    throw new ConfigError('CONFIG_INVALID', text);
  }
  const autoRejoin = values['auto-rejoin'] || values['auto-repair-interval'] > 0;
  if (values['auto-join-urls'].length > 0 && !autoRejoin) {
    throw new ConfigError('CONFIG_INVALID', '--auto-join-urls requires --auto-rejoin');
  }
  const url = values['backup-url'];
  const schedule = {
    backupIntervalMs: values['backup-interval'],
    backupLogIntervalMs: values['backup-log-interval'],
    backupRetentionMs: values['backup-retention'],
    recipients: values['backup-age-recipients'],
  };
  return {
    backup: url === '' ? undefined : { ...schedule, place: backupLocation(url) },
    autoReclaimRetentionMs: values['auto-reclaim-space']
      ? values['auto-reclaim-retention']
      : undefined,
    autoPromoteLearners: values['auto-promote-learners'],
    autoRejoin,
    autoJoinUrls: urlTexts(values['auto-join-urls']),
    absentMemberTimeMs: values['absent-member-time'],
    autoRepairIntervalMs: values['auto-repair-interval'],
    slowDiskThresholdMs: values['slow-disk-threshold'],
    limitsFile: values['limits-file'],
    autoReload: values['auto-reload'],
  };
}
