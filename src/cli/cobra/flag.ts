/** Flag and error types for the commands that etcd implements with cobra. */
import { CodedError } from '../../base/coded-error.ts';

/** Types of values by their names in Go. The values of `strings` are separated by commas. */
export type FlagType = 'string' | 'strings' | 'int' | 'uint' | 'uint32' | 'bool' | 'duration';

export interface CommandFlag {
  readonly name: string;
  readonly type: FlagType;
  readonly about: string;
  /** The one-letter form, such as `w` for `-w`. */
  readonly shorthand?: string;
  /** The default value, as text. If omitted, it is empty, zero or `false`. */
  readonly defaultText?: string;
  readonly isRequired?: boolean;
}

/**
 * The values of a command's flags, by name. Asking for a flag that the command does not have is a
 * bug.
 */
export interface CommandFlagValues {
  text(name: string): string;
  /** The values of a flag of type strings. */
  texts(name: string): readonly string[];
  /** Whether a flag of type bool is true. */
  isSet(name: string): boolean;
  /** The value of a flag of type int, uint or uint32, clamped to the safe integer range. */
  number(name: string): number;
  /** The value of a flag of type duration, in milliseconds. */
  ms(name: string): number;
  /** Whether the flag is on the command line. */
  isGiven(name: string): boolean;
}

/** Exit codes of etcd's commands. */
export const ExitCode = { error: 1, badFeature: 4, badArguments: 128 } as const;

/** Thrown when a command fails. It carries the message to print and the exit code. */
export class CommandError extends CodedError<'COMMAND'> {
  override readonly name = 'CommandError';
  readonly exitCode: number;
  /** A suggested correction, printed after `message`. */
  readonly hint: string | undefined;

  constructor(message: string, exitCode: number = ExitCode.error, hint?: string) {
    super('COMMAND', message);
    this.exitCode = exitCode;
    this.hint = hint;
  }
}
