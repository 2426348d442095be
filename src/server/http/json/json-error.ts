import { CodedError } from '../../../base/coded-error.ts';

export type JsonErrorCode =
  /** The text is not JSON, or ends inside a value. */
  | 'JSON_SYNTAX'
  /** The text is valid JSON, but does not match the request message type. */
  | 'JSON_VALUE'
  /** A value has more bytes than the gateway accepts. */
  | 'JSON_TOO_LARGE';

/** Thrown when a client's JSON is invalid. The message matches etcd's and goes to the client. */
export class JsonError extends CodedError<JsonErrorCode> {
  override readonly name = 'JsonError';

  constructor(code: JsonErrorCode, message: string) {
    super(code, message);
  }
}
