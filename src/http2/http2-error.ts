import { CodedError } from '../base/coded-error.ts';
import { ErrorCode } from './error-code.ts';

/** A connection error: thrown when the peer violates the protocol or exceeds a limit. */
export class Http2Error extends CodedError<keyof typeof ErrorCode> {
  override readonly name = 'Http2Error';

  constructor(code: keyof typeof ErrorCode, message: string) {
    super(code, message);
  }

  /** The code that GOAWAY carries. */
  get errorCode(): ErrorCode {
    return ErrorCode[this.code];
  }
}
