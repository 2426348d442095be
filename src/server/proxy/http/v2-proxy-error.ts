import { CodedError } from '../../../base/coded-error.ts';

export type V2ProxyErrorCode =
  /** The data directory belongs to a member and to a proxy. */
  | 'V2_PROXY_DATA_DIR'
  /** The file with the members cannot be read as such. */
  | 'V2_PROXY_FILE'
  /** A member did not accept a connection, or what is sent to it, in time. */
  | 'V2_PROXY_TIMEOUT';

/** Thrown when a proxy for the v2 API cannot start, and when a member does not do its part. */
export class V2ProxyError extends CodedError<V2ProxyErrorCode> {
  override readonly name = 'V2ProxyError';

  constructor(code: V2ProxyErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}
