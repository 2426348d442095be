/** Formats file system errors with Go's wording. */
import { FileError, type FileSystem } from '../../base/ports/file-system.ts';
import { BboltError } from '../../bbolt/index.ts';
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';

const ERRNO_TEXTS: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EEXIST: 'file exists',
  EFBIG: 'file too large',
  EINVAL: 'invalid argument',
  EIO: 'input/output error',
  EISDIR: 'is a directory',
  EMFILE: 'too many open files',
  ENOENT: 'no such file or directory',
  ENOSPC: 'no space left on device',
  ENOTDIR: 'not a directory',
  EPERM: 'operation not permitted',
  EROFS: 'read-only file system',
};

/** The text that is printed for an error. */
export function errorText(error: Error): string {
  if (error instanceof BboltError) return `invalid database: ${error.message}`;
  if (!(error instanceof FileError)) return error.message;
  // Extracts the errno name from a message like `read x: EISDIR: illegal operation on a directory`.
  const parts = /^(?<what>.*: )(?<name>E[A-Z0-9]+)(?:: [^:]*)?$/s.exec(error.message)?.groups;
  const words = ERRNO_TEXTS[parts?.['name'] ?? ''];
  return words === undefined ? error.message : `${parts?.['what']}${words}`;
}

/** Throws CommandError when there is nothing at `path`. */
export function checkExists(path: string, files: FileSystem, hint?: string): void {
  if (files.stat(path) !== undefined) return;
  throw new CommandError(`stat ${path}: ${ERRNO_TEXTS['ENOENT']}`, ExitCode.error, hint);
}
