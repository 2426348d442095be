/** The value that one source (arguments, environment, file) gives to one flag. */
import { messageOf } from '../../base/error-text.ts';
import { ConfigError } from './errors.ts';
import type { KnownFlag } from './flag-table.ts';

/** `value` has the type that the kind of `flag` reads. */
export interface Assignment {
  readonly flag: KnownFlag;
  readonly value: unknown;
}

/**
 * Reads the value `given` for `flag`. When its kind rejects it, throws ConfigError with `code`, the
 * reason as `explain` words it, and the kind's hint.
 */
export function assignValue(
  flag: KnownFlag,
  read: () => unknown,
  refusal: { code: ConfigError['code']; given: unknown; explain: (reason: string) => string },
): Assignment {
  try {
    return { flag, value: read() };
  } catch (error) {
    const { code, given, explain } = refusal;
    const hint = flag.kind.hint?.(typeof given === 'string' ? given : '');
    throw new ConfigError(code, explain(messageOf(error)), error).withHint(hint);
  }
}
