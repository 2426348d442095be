/** Validates the flags for continuous backup. */
import { type BackupLocation, backupLocation } from './backup-url.ts';
import { ConfigError, checkMinimumMs } from './errors.ts';
import type { FlagValues } from './flag-table.ts';

export interface BackupConfig {
  /** The parsed `--backup-url`. */
  readonly place: BackupLocation;
  /** age public keys. If there are none, backups are not encrypted. */
  readonly recipients: readonly string[];
  readonly backupIntervalMs: number;
  readonly backupLogIntervalMs: number;
  readonly backupRetentionMs: number;
}

/** Undefined without `--backup-url`. Throws CONFIG_INVALID. */
export function backupConfig(values: FlagValues): BackupConfig | undefined {
  checkMinimumMs('backup-interval', values['backup-interval'], 1000);
  checkMinimumMs('backup-log-interval', values['backup-log-interval'], 100);
  checkMinimumMs('backup-retention', values['backup-retention'], 0);
  // Reject a private key here, before the settings are written to the server log.
  if (values['backup-age-recipients'].some((key) => /SECRET-KEY/i.test(key))) {
    const text = '--backup-age-recipients takes public keys (age1…), and was given a private key';
    throw new ConfigError('CONFIG_INVALID', text);
  }
  if (values['backup-url'] === '') return undefined;
  return {
    place: backupLocation(values['backup-url']),
    recipients: values['backup-age-recipients'],
    backupIntervalMs: values['backup-interval'],
    backupLogIntervalMs: values['backup-log-interval'],
    backupRetentionMs: values['backup-retention'],
  };
}
