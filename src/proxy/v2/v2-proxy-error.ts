import { CodedError } from '../../base/coded-error.ts';

export type V2ProxyErrorCode =
  /** The data directory belongs to a member and to a proxy. */
  | 'V2_PROXY_DATA_DIR'
  /** The cluster file has no valid list of peer URLs. */
  | 'V2_PROXY_FILE'
  /** Dialling, writing to or reading from a member timed out. */
  | 'V2_PROXY_TIMEOUT';

/** Thrown when the v2 proxy fails to start, or a member times out. */
export class V2ProxyError extends CodedError<V2ProxyErrorCode> {
  override readonly name = 'V2ProxyError';

  constructor(code: V2ProxyErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}
