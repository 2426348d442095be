/** Extracts the text of a caught error, for a log line, a response or another error. */
import { InvariantError } from './assert.ts';
import type { ErrorScope, Logger } from './ports/logger.ts';

const BUGS = [InvariantError, TypeError, RangeError, ReferenceError, SyntaxError, URIError];

/**
 * The message of any thrown value. For an AggregateError without a message, which Node throws when
 * all addresses of a host fail, joins the messages of its errors.
 */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.message !== '' || !(error instanceof AggregateError)) return error.message;
  return error.errors.map(messageOf).join('; ');
}

/** A failed assertion, or one of the errors that JavaScript and Node.js throw at a faulty caller. */
export function isBug(error: unknown): boolean {
  return BUGS.some((type) => error instanceof type);
}

/**
 * The text of a failure that its caller recovers from. A bug is also reported as a contained error,
 * so that it does not pass for an ordinary failure.
 */
export function reasonOf(
  error: unknown,
  logger: Pick<Logger, 'contained'>,
  scope: ErrorScope,
): string {
  if (isBug(error)) logger.contained(scope, error);
  return messageOf(error);
}
