/** The value that one source (arguments, environment, file) gives to one flag. */
import { messageOf } from '../../../base/error-text.ts';
import { ConfigError } from '../errors.ts';
import type { KnownFlag } from '../flag-table.ts';

/** `value` has the type that `flag.kind` parses to. */
export interface Assignment {
  readonly flag: KnownFlag;
  readonly value: unknown;
}

/**
 * Parses a value for `flag` by calling `read`. If that fails, throws ConfigError with `code`, the
 * message that `explain` builds, and the kind's hint for the rejected value `given`.
 */
export function assignValue(
  flag: KnownFlag,
  read: () => unknown,
  onError: { code: ConfigError['code']; given: unknown; explain: (reason: string) => string },
): Assignment {
  try {
    return { flag, value: read() };
  } catch (error) {
    const { code, given, explain } = onError;
    const hint = flag.kind.hint?.(typeof given === 'string' ? given : '');
    throw new ConfigError(code, explain(messageOf(error)), error).withHint(hint);
  }
}
