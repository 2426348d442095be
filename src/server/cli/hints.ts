/** Shows the hint of an error after its message, so that the message itself stays as etcd has it. */
import type { LogFields } from '../../base/ports/logger.ts';

/** A line for plain output; empty if the error has no hint. */
export function hintLine(error: unknown): string {
  const hint = hintOf(error);
  return hint === undefined ? '' : `Hint: ${hint}\n`;
}

/** The log fields `error` and, if the error has one, `hint`. */
export function errorFields(error: unknown): LogFields {
  const hint = hintOf(error);
  return hint === undefined ? { error } : { error, hint };
}

function hintOf(error: unknown): string | undefined {
  const hint = error instanceof Error && 'hint' in error ? error.hint : undefined;
  return typeof hint === 'string' ? hint : undefined;
}
