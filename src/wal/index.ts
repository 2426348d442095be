export { encodeBatch, type WalBatch } from './batch.ts';
export { type CreateWalOptions, createWal } from './create-wal.ts';
export { entriesBefore } from './entries-before.ts';
export type { SnapshotId } from './log-contents.ts';
export { type LogCommand, LogSession, type LogSessionOptions } from './log-session.ts';
export {
  type OpenedWal,
  type OpenWalOptions,
  openWal,
  type ReadWalOptions,
  type ReadWalResult,
  readWal,
  type WalContents,
} from './open-wal.ts';
export { LOG_COMMANDS_MAX, type LogDone, type LogLimits, type LogWriter } from './ports.ts';
export type { BlockSource } from './segment-blocks.ts';
export { SEGMENT_BYTES } from './segment-header.ts';
export { walExists } from './segment-name.ts';
export {
  decodeSnapshotFile,
  encodeSnapshotFile,
  SnapshotFiles,
  type SnapshotFilesOptions,
} from './snapshot-files.ts';
export { startSnapshot } from './start-snapshot.ts';
export { StoredLog } from './stored-log.ts';
export { validSnapshots } from './valid-snapshots.ts';
export { asWalError, WalError, type WalErrorCode, type WalLocation } from './wal-error.ts';
export type { WalPosition } from './wal-position.ts';
