/** Prints an error's hint separately, so that its message stays identical to etcd's. */
import type { LogFields } from '../base/ports/logger.ts';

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
