/** The requests that a job thread serves. It responds once to each, in their order. */
import { BackendError } from '../../../base/ports/backend.ts';
import { FileError } from '../../../base/ports/file-system.ts';
import type { SnapshotFormat } from '../../../base/ports/peer-transport.ts';
import { BboltError } from '../../../bbolt/index.ts';
import { MembershipError } from '../../../member/cluster/membership-error.ts';
import type { Membership } from '../../../member/cluster/stored-membership.ts';
import { SnapshotError } from '../../../member/state-transfer/snapshot-error.ts';
import type { SnapshotFacts } from '../../../member/state-transfer/snapshot-facts.ts';
import {
  SNAPSHOT_CHUNK_BYTES,
  SNAPSHOT_CHUNKS_KEPT,
  type StateSnapshot,
} from '../../../member/state-transfer/state-snapshot.ts';
import { ThreadError } from '../../platform/workers/thread-error.ts';
import type { DatabaseTarget } from '../database-writer.ts';

/** A part holds many chunks, since a message per chunk would cost more than producing the chunk. */
export const PART_BYTES: number = SNAPSHOT_CHUNKS_KEPT * SNAPSHOT_CHUNK_BYTES;

export type SnapshotHead = Pick<StateSnapshot, 'facts' | 'membership' | 'sizeBytes'>;

/** A job begins with `openSnapshot`, `exportBackend` or `openFile`. */
export interface JobMethods {
  /** `directory` is that of a backend which the main thread has open. */
  openSnapshot(directory: string, format: SnapshotFormat): Promise<SnapshotHead>;
  snapshotDigest(): Promise<Uint8Array>;
  exportBackend(directory: string, target: DatabaseTarget): Promise<void>;
  openFile(path: string): Promise<SnapshotFacts>;
  checkFileStep(): Promise<number | undefined>;
  fileMembership(): Promise<Membership>;
  /**
   * The next part of the snapshot, or of the file's rows as a row stream without a checksum;
   * undefined after the last. `spare` is the buffer of an earlier part, for reuse.
   */
  nextPart(spare: ArrayBuffer | undefined): Promise<Uint8Array | undefined>;
}

/** After `close`, the thread responds to nothing, and exits. */
export type JobRequest = { readonly method: keyof JobMethods; readonly args: unknown[] } | 'close';

export interface JobFailure {
  readonly name: string;
  readonly message: string;
  readonly code: unknown;
  readonly path: string | undefined;
}

export type JobResponse = { readonly result: unknown } | { readonly failure: JobFailure };

/** Restores the class of an error that the thread has met. No other error is fatal to the member. */
export function errorOf({ name, message, code, path = '' }: JobFailure): Error {
  switch (name) {
    case 'FileError':
      return new FileError(code as FileError['code'], { path, message });
    case 'BackendError':
      return new BackendError(code as BackendError['code'], message);
    case 'BboltError':
      return new BboltError(code as BboltError['code'], message);
    case 'SnapshotError':
      return new SnapshotError(code as SnapshotError['code'], message);
    case 'MembershipError':
      return new MembershipError(code as MembershipError['code'], message);
    default:
      return new ThreadError(message);
  }
}
