/** Errors of snapshots that a member cannot use. A corrupt bbolt file is a BboltError. */
import { CodedError } from '../../base/coded-error.ts';

/**
 * - `SNAPSHOT_NO_INDEX`: the snapshot has no consistent index
 * - `SNAPSHOT_BAD_ROW`: a row that every member needs cannot be decoded
 * - `SNAPSHOT_BAD_STREAM`: a row stream is malformed, truncated or fails its checksum
 * - `SNAPSHOT_OTHER_INDEX`: its consistent index differs from the index in its MsgSnap
 * - `SNAPSHOT_NO_CONF_STATE`: it has no ConfState or no term
 * - `SNAPSHOT_READ_FAILED`: the backend could not be read, for a reason other than corruption
 */
export type SnapshotErrorCode =
  | 'SNAPSHOT_NO_INDEX'
  | 'SNAPSHOT_BAD_ROW'
  | 'SNAPSHOT_BAD_STREAM'
  | 'SNAPSHOT_OTHER_INDEX'
  | 'SNAPSHOT_NO_CONF_STATE'
  | 'SNAPSHOT_READ_FAILED';

/** Thrown when a snapshot cannot be created, or its content is unusable for a member. */
export class SnapshotError extends CodedError<SnapshotErrorCode> {
  override readonly name = 'SnapshotError';

  constructor(code: SnapshotErrorCode, message: string) {
    super(code, message);
  }
}
