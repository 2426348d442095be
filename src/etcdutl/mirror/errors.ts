import { CodedError } from '../../base/coded-error.ts';
import { RpcError } from '../../grpc/index.ts';

/** The mirror cannot continue safely. */
export class MirrorError extends CodedError<'MIRROR_REJECTED'> {
  override readonly name = 'MirrorError';
  readonly hint: string | undefined;

  constructor(message: string, hint?: string) {
    super('MIRROR_REJECTED', message);
    this.hint = hint;
  }
}

/** The mirror has lost track of one side, and has to compare the two again. */
export class LostTrack extends Error {}

export function isRpcError(error: unknown, text: RegExp): error is RpcError {
  return error instanceof RpcError && text.test(error.message);
}
