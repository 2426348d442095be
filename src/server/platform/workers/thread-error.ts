import { CodedError } from '../../../base/coded-error.ts';

/** A thread has exited, has met an unexpected error, or lacks the memory to start. */
export class ThreadError extends CodedError<'THREAD_FAILED'> {
  override readonly name = 'ThreadError';

  constructor(message: string, cause?: unknown) {
    super('THREAD_FAILED', message, { cause });
  }
}
