/** Validates the flags for self-healing. */
import { ConfigError, checkMinimumMs } from './errors.ts';
import type { FlagValues } from './flag-table.ts';
import { urlTexts } from './member-url.ts';

/** 0 disables `absentMemberTimeMs`, `autoRepairIntervalMs` and `slowDiskThresholdMs`. */
export interface SelfHealingConfig {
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
}

/** Throws CONFIG_INVALID. */
export function selfHealingConfig(values: FlagValues): SelfHealingConfig {
  for (const name of [
    'auto-reclaim-retention',
    'absent-member-time',
    'auto-repair-interval',
    'slow-disk-threshold',
  ] as const)
    checkMinimumMs(name, values[name], 0);
  const autoRejoin = values['auto-rejoin'] || values['auto-repair-interval'] > 0;
  if (values['auto-join-urls'].length > 0 && !autoRejoin) {
    throw new ConfigError('CONFIG_INVALID', '--auto-join-urls requires --auto-rejoin');
  }
  return {
    autoReclaimRetentionMs: values['auto-reclaim-space']
      ? values['auto-reclaim-retention']
      : undefined,
    autoPromoteLearners: values['auto-promote-learners'],
    autoRejoin,
    autoJoinUrls: urlTexts(values['auto-join-urls']),
    absentMemberTimeMs: values['absent-member-time'],
    autoRepairIntervalMs: values['auto-repair-interval'],
    slowDiskThresholdMs: values['slow-disk-threshold'],
  };
}
