/**
 * The definition of an `etcdutl-ts` command: its subcommands, flags and action. `cli/cobra` parses
 * command lines and formats help and errors as etcdutl does.
 */

import type { CommandFlagValues } from '../../cli/cobra/flag.ts';
import type { CommandOutline } from '../../cli/cobra/usage.ts';
import type { NamedLogger } from '../../server/platform/logging/logger.ts';
import type { MigratePorts } from '../offline/export/migrate-own.ts';
import type { OfflinePorts } from '../offline/ports.ts';
import type { Printer } from './printer.ts';

export interface Command extends CommandOutline {
  readonly commands: readonly Command[];
  /**
   * Validates the positional arguments: returns an error message, or undefined if they are valid.
   */
  readonly validateArgs?: (args: readonly string[]) => string | undefined;
  /** The hint for arguments that `validateArgs` has rejected. */
  readonly argumentHint?: (args: readonly string[]) => string;
  /**
   * Undefined for a command that only groups others: it prints its usage. Rejects with CommandError
   * or any other CodedError, whose text is printed. May resolve to an exit code.
   */
  readonly run?: ((call: CommandCall) => Promise<void>) | ((call: CommandCall) => Promise<number>);
  /** Whether flags that it does not declare are a member's settings, and become its arguments. */
  readonly takesMemberFlags?: true;
  /** The exit code of every failure, for a command that gives 1 another meaning. */
  readonly failureCode?: number;
  /** Whether it prints while it changes data, and so continues if nobody reads its output. */
  readonly mustFinish?: (flags: CommandFlagValues) => boolean;
}

/** One invocation of a command: its arguments, flags and dependencies. */
export interface CommandCall {
  readonly args: readonly string[];
  readonly flags: CommandFlagValues;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly ports: OfflinePorts;
  readonly logger: NamedLogger;
  readonly print: (text: string) => void;
  /** Resolves at the first SIGINT or SIGTERM, which then no longer ends the process. */
  readonly stopSignal: () => Promise<unknown>;
  /** Prints the usage of the command that these words name. */
  readonly describe: (topic: readonly string[]) => void;
  /** Prints values in the format of `--write-out`. Throws CommandError for an unknown format. */
  readonly printer: () => Printer;
}

/** What the commands that export or convert a stopped member's data use. */
export function migratePorts(ports: OfflinePorts, logger: NamedLogger): MigratePorts {
  const { files, openBackend, locks, untilUnlocked, yieldTurn } = ports;
  return { files, openBackend, locks, untilUnlocked, yieldTurn, logger };
}

/** Requires exactly `count` arguments, with the error message of cobra's `ExactArgs`. */
export function exactly(count: number): (args: readonly string[]) => string | undefined {
  return ({ length }) =>
    length === count ? undefined : `accepts ${count} arg(s), received ${length}`;
}

export function atMostOne({ length }: readonly string[]): string | undefined {
  return length > 1 ? `accepts at most 1 arg(s), received ${length}` : undefined;
}
