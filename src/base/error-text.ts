/** Extracts the text of a caught error, for a log line, a response or another error. */
import { InvariantError } from './assert.ts';

/**
 * The message of any thrown value. For an AggregateError without a message, which Node throws when
 * all addresses of a host fail, joins the messages of its errors.
 */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.message !== '' || !(error instanceof AggregateError)) return error.message;
  return error.errors.map(messageOf).join('; ');
}

/**
 * Like {@link messageOf}, but rethrows an {@link InvariantError}, so that a bug is not reported as
 * an ordinary failure.
 */
export function reasonOf(error: unknown): string {
  if (error instanceof InvariantError) throw error;
  return messageOf(error);
}
