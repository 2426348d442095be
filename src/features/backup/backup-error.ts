/** Errors of backups and restores. */
import { CodedError } from '../../base/coded-error.ts';

/**
 * - BACKUP_REJECTED: the request cannot be met, such as a revision that no backup has, a wrong key,
 *   or a write by a member that is no longer the leader.
 * - BACKUP_STORE: the directory or bucket failed. This says nothing about the file, and a retry may
 *   succeed.
 * - BACKUP_DAMAGED: a file is corrupt, or the log has a gap.
 * - BACKUP_MISSING: a file does not exist.
 */
export class BackupError extends CodedError<
  'BACKUP_REJECTED' | 'BACKUP_STORE' | 'BACKUP_DAMAGED' | 'BACKUP_MISSING'
> {
  override readonly name = 'BackupError';

  constructor(code: BackupError['code'], message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}
