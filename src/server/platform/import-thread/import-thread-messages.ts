/** The messages of the `import` thread. It reports its start, then responds once to each request. */
import { FileError, type FileErrorCode } from '../../../base/ports/file-system.ts';
import { BboltError } from '../../../bbolt/index.ts';
import { MembershipError } from '../../cluster/membership-error.ts';
import type { Membership } from '../../cluster/stored-membership.ts';
import { SnapshotError } from '../../snapshot/snapshot-error.ts';
import type { SnapshotFacts } from '../../snapshot/snapshot-facts.ts';

/** The result of each kind of request. `open` comes first. */
export interface ImportResults {
  readonly open: SnapshotFacts;
  readonly checkStep: number | undefined;
  readonly membership: Membership;
  /** The next part of a row stream that has no checksum; undefined after the last. */
  readonly rows: Uint8Array<ArrayBuffer> | undefined;
}

export interface ImportRequest {
  readonly kind: keyof ImportResults;
  /** The buffer of an earlier part, for reuse. */
  readonly spare: ArrayBuffer | undefined;
}

export interface ImportFailure {
  readonly name: string;
  readonly code: string | undefined;
  readonly message: string;
}

export type ImportResponse<T> = { readonly result: T } | { readonly failure: ImportFailure };

/** Restores the class of an error that the thread met in the file at `path`. */
export function errorOf({ name, code, message }: ImportFailure, path: string): Error {
  switch (name) {
    case 'FileError':
      return new FileError(code as FileErrorCode, { path, message });
    case 'BboltError':
      return new BboltError(code as BboltError['code'], message);
    case 'SnapshotError':
      return new SnapshotError(code as SnapshotError['code'], message);
    case 'MembershipError':
      return new MembershipError(code as MembershipError['code'], message);
    default:
      return new FileError('FILE_IO', { path, message: `failed to read ${path}: ${message}` });
  }
}
