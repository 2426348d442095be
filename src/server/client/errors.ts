import { CodedError } from '../../base/coded-error.ts';

export type ClientErrorCode =
  /** The text of an endpoint is no address of a server. */
  | 'CLIENT_ENDPOINT'
  /** DNS has no endpoint for the domain. */
  | 'CLIENT_NO_ENDPOINTS'
  /** A server did not respond in time to a connection attempt, a ping or an HTTP request. */
  | 'CLIENT_TIMEOUT';

/** Thrown when a client cannot be made or connected; calls that fail end with an `RpcError`. */
export class ClientError extends CodedError<ClientErrorCode> {
  override readonly name = 'ClientError';

  constructor(code: ClientErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}
