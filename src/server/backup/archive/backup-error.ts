/** Errors of backups and restores. */
import { CodedError } from '../../../base/coded-error.ts';

/**
 * BACKUP_REJECTED: the request cannot be met, such as a revision that no backup has, or a wrong key.
 * BACKUP_STORE: the directory or bucket failed, and a retry may succeed.
 * BACKUP_DAMAGED, BACKUP_MISSING: a file is corrupt, or does not exist.
 */
export class BackupError extends CodedError<
  'BACKUP_REJECTED' | 'BACKUP_STORE' | 'BACKUP_DAMAGED' | 'BACKUP_MISSING'
> {
  override readonly name = 'BackupError';

  constructor(code: BackupError['code'], message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}
