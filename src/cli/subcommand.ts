/** Defines and runs subcommands such as `etcd-ts gateway start`, which etcd builds with cobra. */

import { ConfigError } from '../member/config/errors.ts';
import type { LogLevel } from '../member/config/log-options.ts';
import type { NamedLogger } from '../server/platform/logging/logger.ts';
import { CommandError, ExitCode } from './cobra/flag.ts';
import { type ParsedFlags, parseFlags, plainWords } from './cobra/flag-values.ts';
import { type CommandOutline, helpFlag, usageOf } from './cobra/usage.ts';
import type { CommandHost, Ending } from './command-host.ts';
import { hintLine } from './hints.ts';
import { defaultLogger, type RunningServer, runDaemon } from './run-daemon.ts';

export interface Subcommand extends CommandOutline {
  readonly commands: readonly Subcommand[];
  /** Builds the server from the flags; throws ConfigError. Without it, the usage is printed. */
  readonly run?: (flags: ParsedFlags, host: CommandHost) => Daemon;
  /** For a command that starts no server: returns its output. Throws CommandError. */
  readonly print?: (args: readonly string[]) => string;
}

/** A server that a subcommand starts, and that runs until the process exits. */
export interface Daemon {
  readonly logLevel: LogLevel;
  readonly start: (logger: NamedLogger) => Promise<RunningServer>;
}

/** Runs the nested command that the arguments select, such as `start` in `gateway start`. */
export async function runSubcommand(subcommand: Subcommand, host: CommandHost): Promise<Ending> {
  const path = [ROOT, subcommand];
  let words = host.argv.slice(1);
  for (let command = subcommand; ;) {
    // Flags may come before the name of the command that they belong to.
    const at = plainWords(words, command.flags)[0];
    const next = command.commands.find(({ name }) => at !== undefined && name === words[at]);
    if (at === undefined || next === undefined) break;
    path.push(next);
    words = words.toSpliced(at, 1);
    command = next;
  }
  return runFound(path, words, host);
}

const ROOT: Subcommand = { name: 'etcd-ts', takes: '', about: '', flags: [], commands: [] };

async function runFound(
  path: readonly Subcommand[],
  words: readonly string[],
  host: CommandHost,
): Promise<Ending> {
  const command = path.at(-1) ?? ROOT;
  const { run, print } = command;
  const outline = { ...command, run: run ?? print };
  const usage = usageOf({ path: [...path.slice(0, -1), outline], globalFlags: [] });
  let flags: ParsedFlags;
  try {
    flags = parseFlags(words, [...command.flags, helpFlag(command)]);
    if (print !== undefined && !flags.values.isSet('help')) {
      host.print(print(flags.args));
      return { code: 0 };
    }
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    host.printError(`Error: ${error.message}\n${usage}\n${error.message}\n${hintLine(error)}`);
    return { code: ExitCode.error };
  }
  if (run === undefined || flags.values.isSet('help')) {
    host.print(`${command.about}\n\n${usage}`);
    return { code: 0 };
  }
  let daemon: Daemon;
  try {
    daemon = run(flags, host);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    host.printError(`${error.message}\n${hintLine(error)}`);
    return { code: ExitCode.error };
  }
  const logger = defaultLogger(host, daemon.logLevel);
  const what = path[1]?.name ?? ROOT.name;
  return runDaemon(host, logger, { what, about: {}, start: () => daemon.start(logger) });
}
