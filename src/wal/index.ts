export { encodeBatch, type WalBatch } from './batch.ts';
export { createWal } from './create-wal.ts';
export { entriesBefore } from './entries-before.ts';
export type { SnapshotId } from './log-contents.ts';
export { type LogCommand, LogSession, type LogSessionOptions } from './log-session.ts';
export { openWal, type ReadWalResult, readWal, type WalContents } from './open-wal.ts';
export { LOG_COMMANDS_MAX, type LogDone, type LogLimits, type LogWriter } from './ports.ts';
export type { BlockSource } from './segment-blocks.ts';
export { SEGMENT_BYTES } from './segment-header.ts';
export { walExists } from './segment-name.ts';
export {
  decodeSnapshotFile,
  encodeSnapshotFile,
  restoredSnapshot,
  SnapshotFiles,
} from './snapshot-files.ts';
export { startSnapshot } from './start-snapshot.ts';
export { StoredLog, type StoredLogSource } from './stored-log.ts';
export { validSnapshots } from './valid-snapshots.ts';
export { WalError, type WalErrorCode } from './wal-error.ts';
export type { WalPosition } from './wal-position.ts';
