/** Operating errors of reading the configuration. */
import { CodedError } from '../../base/coded-error.ts';

export type ConfigErrorCode =
  /** The command line itself cannot be read: usage goes to stderr and the exit code is 2. */
  | 'CONFIG_USAGE'
  /** The text or YAML value of one flag does not fit its kind. */
  | 'CONFIG_VALUE'
  /** The values are well formed but do not make a configuration. */
  | 'CONFIG_INVALID'
  /** The configuration file cannot be read or is not YAML. */
  | 'CONFIG_FILE'
  /** A feature that is not built was asked for, and going on without it would be unsafe. */
  | 'CONFIG_REFUSED';

/** Thrown when flags, environment or configuration file do not give a configuration. */
export class ConfigError extends CodedError<ConfigErrorCode> {
  override readonly name = 'ConfigError';
  /** What to write instead. It is kept out of `message`, which is often etcd's and matched by scripts. */
  hint: string | undefined;

  constructor(code: ConfigErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }

  withHint(hint: string | undefined): this {
    this.hint = hint;
    return this;
  }
}

/** Calls `read`, and adds `hint` to the ConfigError that it throws. */
export function hintOnError<T>(hint: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof ConfigError ? error.withHint(hint) : error;
  }
}

export function checkMinimumMs(flag: string, valueMs: number, minimumMs: number): void {
  if (valueMs < minimumMs)
    throw new ConfigError('CONFIG_INVALID', `--${flag} must be at least ${minimumMs}ms`);
}
