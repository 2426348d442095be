/** The messages between {@link WalThread} and its thread. */
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import type { WalErrorCode, WalPosition } from '../../../wal/index.ts';

/** The first message to the thread. Each later one is a LogCommand. */
export interface WalFiles {
  readonly position: WalPosition;
  readonly snapshotDirectory: string;
}

/** The thread's `workerData`. */
export interface WalThreadData {
  readonly segmentBytes?: number;
  /** Skips all fsyncs; see NodeFileSystemOptions. */
  readonly unsafeNoFsync?: boolean;
  /** One Int32: a counter that grows whenever there is work. The thread sleeps until it changes. */
  readonly sent: SharedArrayBuffer;
  /** The memory of the WalMeters, which the thread writes its measurements to. */
  readonly meters: SharedArrayBuffer;
}

/**
 * Sent by the thread:
 *
 * - `completed`: the next `count` commands are done, and their writes are synced
 * - `cut`: a new segment was started
 * - `failed`: a fatal WAL error; no message follows
 * - `log`: a line for the server log
 */
export type WalThreadMessage =
  | { readonly kind: 'completed'; readonly count: number }
  | { readonly kind: 'cut' }
  | { readonly kind: 'failed'; readonly code: WalErrorCode; readonly text: string }
  | {
      readonly kind: 'log';
      readonly level: keyof Logger;
      readonly text: string;
      readonly fields: LogFields;
    };
