/** Operational errors of the server. The store, the lessor and membership have their own. */
import { CodedError } from '../../base/coded-error.ts';

export type ServerErrorCode =
  | 'SERVER_STOPPED'
  | 'SERVER_CANCELLED'
  | 'SERVER_TIMEOUT'
  | 'SERVER_NEVER_TAKEN'
  | 'SERVER_TIMEOUT_LEADER_FAILED'
  | 'SERVER_TIMEOUT_CONNECTION_LOST'
  | 'SERVER_TRANSFER_TIMEOUT'
  | 'SERVER_NO_LEADER'
  | 'SERVER_NOT_LEADER'
  | 'SERVER_BAD_LEADER_TRANSFEREE'
  | 'SERVER_WRITE_LOST'
  | 'SERVER_REDIRECTED'
  | 'SERVER_REQUEST_TOO_LARGE'
  | 'SERVER_TOO_MANY_REQUESTS'
  | 'SERVER_CORRUPT'
  | 'SERVER_NO_SPACE'
  /** A prefix quota has rejected a write. The message is meant for the client. */
  | 'SERVER_OVER_QUOTA'
  | 'SERVER_REVISION_MAX'
  | 'SERVER_TIMEOUT_WAIT_APPLIED'
  | 'SERVER_START_REFUSED'
  | 'SERVER_REMOVED'
  /** A bug has failed the request. A write may have been applied. */
  | 'SERVER_INTERNAL'
  | 'SERVER_NOT_ENOUGH_STARTED'
  | 'SERVER_UNHEALTHY'
  | 'SERVER_LEARNER_NOT_READY';

/** Thrown, or passed to a request's callback, when the server cannot perform an operation. */
export class ServerError extends CodedError<ServerErrorCode> {
  override readonly name = 'ServerError';

  constructor(code: ServerErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}

/** For queued work that is dropped because its client no longer waits. */
export function callCancelled(): ServerError {
  return new ServerError('SERVER_CANCELLED', 'the call was cancelled');
}

export function serverStopped(): ServerError {
  return new ServerError('SERVER_STOPPED', 'server stopped');
}

/** `hint` names the remedy. It is logged beside the message, which may have to be etcd's. */
export function startRefused(message: string, hint: string): ServerError {
  return Object.assign(new ServerError('SERVER_START_REFUSED', message), { hint });
}
