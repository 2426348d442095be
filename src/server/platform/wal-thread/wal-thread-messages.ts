/** The messages between {@link WalThread} and its thread. */
import type { LineLevel, LogFields } from '../../../base/ports/logger.ts';
import type { WalErrorCode, WalPosition } from '../../../wal/index.ts';

export interface WalFiles {
  readonly position: WalPosition;
  readonly snapshotDirectory: string;
}

export interface WalSettings {
  readonly segmentBytes?: number;
  /** Skips all fsyncs; see NodeFileSystemOptions. */
  readonly unsafeNoFsync?: boolean;
}

/** The message that opens a WAL. Each later one is a LogCommand; after `close`, it may come again. */
export interface WalOpening extends WalFiles, WalSettings {
  /** The memory of the WalMeters, which the thread writes its measurements to. */
  readonly meters: SharedArrayBuffer;
}

/**
 * Sent by the thread:
 *
 * - a number: that many further commands are done, and their writes are synced
 * - `cut`: a new segment was started
 * - `failed`: a fatal WAL error; no message follows
 * - `log`: a line for the server log
 */
export type WalThreadMessage =
  | number
  | { readonly kind: 'cut' }
  | { readonly kind: 'failed'; readonly code: WalErrorCode; readonly text: string }
  | {
      readonly kind: 'log';
      readonly level: LineLevel;
      readonly text: string;
      readonly fields: LogFields;
    };
