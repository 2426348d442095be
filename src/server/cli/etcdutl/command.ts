/**
 * A command of `etcdutl-ts`: its place among the others, its flags, and what it does. Command
 * lines, help and errors have etcdutl's form, which `../cobra` makes.
 */

import type { OfflinePorts } from '../../offline/ports.ts';
import type { NamedLogger } from '../../platform/logging/logger.ts';
import type { CommandFlagValues } from '../cobra/flag.ts';
import type { CommandOutline } from '../cobra/usage.ts';
import type { Printer } from './printer.ts';

export interface Command extends CommandOutline {
  readonly commands: readonly Command[];
  /** The reason why the command refuses these arguments; undefined when it takes them. */
  readonly refuses?: (args: readonly string[]) => string | undefined;
  /** The hint for arguments that `refuses` has rejected. */
  readonly argumentHint?: (args: readonly string[]) => string;
  /**
   * Undefined for a command that only groups others: it prints its usage. Rejects with CommandError
   * or any other CodedError, whose text is printed.
   */
  readonly run?: (call: CommandCall) => Promise<void>;
}

/** One call of a command: its arguments, its flags, and what it works with. */
export interface CommandCall {
  readonly args: readonly string[];
  readonly flags: CommandFlagValues;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly ports: OfflinePorts;
  readonly logger: NamedLogger;
  readonly print: (text: string) => void;
  /** Prints the usage of the command that these words name. */
  readonly describe: (topic: readonly string[]) => void;
  /** Prints values in the format of `--write-out`. Throws CommandError for an unknown format. */
  readonly printer: () => Printer;
}

/** Refuses any other number of arguments, with the text of cobra's `ExactArgs`. */
export function exactly(count: number): (args: readonly string[]) => string | undefined {
  return ({ length }) =>
    length === count ? undefined : `accepts ${count} arg(s), received ${length}`;
}
