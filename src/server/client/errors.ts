import { CodedError } from '../../base/coded-error.ts';

export type ClientErrorCode =
  /** An endpoint cannot be parsed. */
  | 'CLIENT_ENDPOINT'
  /** DNS has no endpoint for the domain. */
  | 'CLIENT_NO_ENDPOINTS'
  /** A server did not respond in time to a connection attempt, a ping or an HTTP request. */
  | 'CLIENT_TIMEOUT'
  /** An HTTP response exceeds the caller's limit. */
  | 'CLIENT_TOO_LARGE';

/** Thrown when a client cannot be created or cannot connect. Failed calls use `RpcError`. */
export class ClientError extends CodedError<ClientErrorCode> {
  override readonly name = 'ClientError';

  constructor(code: ClientErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}
