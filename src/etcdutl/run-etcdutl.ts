/** The `etcdutl-ts` program: finds the subcommand, runs it, and returns the exit code. */
import { CodedError } from '../base/coded-error.ts';
import { isBug } from '../base/error-text.ts';
import { CommandError, type CommandFlag, ExitCode } from '../cli/cobra/flag.ts';
import { type ParsedFlags, parseFlags } from '../cli/cobra/flag-values.ts';
import { helpFlag, usageOf } from '../cli/cobra/usage.ts';
import type { CommandHost, Ending } from '../cli/command-host.ts';
import { hintLine } from '../cli/hints.ts';
import { EntryFailedError } from '../member/apply/entry-failure.ts';
import { makeLogger, type NamedLogger } from '../server/platform/logging/logger.ts';
import type { Command } from './commands/command.ts';
import { GLOBAL_FLAGS, ROOT } from './commands/commands.ts';
import { errorText } from './commands/file-errors.ts';
import { checkFound, type FoundCommand, findCommand } from './commands/find-command.ts';
import { withLockTimeout } from './commands/lock-timeout.ts';
import { printerOf } from './commands/printer.ts';
import { ProgressLine } from './commands/progress.ts';
import type { OfflinePorts } from './offline/ports.ts';

type UtilityHost = Pick<CommandHost, 'print' | 'printError' | 'hasTerminal'> &
  Partial<Pick<CommandHost, 'environment' | 'isOutputClosed' | 'stopSignal'>>;

const SUCCESS: Ending = { code: 0 };

/** Thrown by `print`, so that a command whose output is lost stops and cleans up. */
class OutputClosed extends Error {}

/** Runs the command and resolves to how the process must exit. */
export async function runEtcdutl(
  host: UtilityHost & Pick<CommandHost, 'argv'>,
  ports: OfflinePorts,
): Promise<Ending> {
  const found = findCommand(ROOT, host.argv, GLOBAL_FLAGS);
  try {
    checkFound(found, GLOBAL_FLAGS);
  } catch (error) {
    return reportUsageError(host, error, `Run '${ROOT.name} --help' for usage.\n`);
  }
  const { path } = found;
  const command = path.at(-1) ?? ROOT;
  const usage = usageOf({ path, globalFlags: GLOBAL_FLAGS });
  let flags: ParsedFlags;
  try {
    const known = [...GLOBAL_FLAGS, ...command.flags, helpFlag(command)];
    const { words } = found;
    flags = parseFlags(command.takesMemberFlags ? othersAsArguments(words, known) : words, known);
    if (command.run === undefined || flags.values.isSet('help')) {
      host.print(usage);
      return SUCCESS;
    }
    checkCall(command, flags);
  } catch (error) {
    const { code } = reportUsageError(host, error, `${usage}\n`);
    return { code: command.failureCode ?? code };
  }
  return run(host, { command, flags, ports });
}

/** Moves all words but the flags in `known` and their values to the end, after `--`. */
function othersAsArguments(words: readonly string[], known: readonly CommandFlag[]): string[] {
  const [own, others]: [string[], string[]] = [[], []];
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? '';
    const [given] = word.split('=');
    const flag = known.find(
      ({ name, shorthand = `-${name}` }) => given === `--${name}` || given === `-${shorthand}`,
    );
    (flag === undefined ? others : own).push(word);
    if (flag === undefined || flag.type === 'bool' || given !== word) continue;
    if (++at === words.length) return own;
    own.push(words[at] ?? '');
  }
  return [...own, '--', ...others];
}

function describe(host: Pick<CommandHost, 'print' | 'printError'>, topic: readonly string[]): void {
  const found = findCommand(ROOT, topic, GLOBAL_FLAGS);
  if (isUnknown(found)) {
    const shown = topic.map((word) => `\`${word}\``).join(' ');
    const usage = usageOf({ path: found.path, globalFlags: GLOBAL_FLAGS, leavesOutHelp: true });
    host.printError(`Unknown help topic [${shown}]\n${usage}`);
  } else {
    host.print(usageOf({ path: found.path, globalFlags: GLOBAL_FLAGS }));
  }
}

function isUnknown({ path, words }: FoundCommand): boolean {
  return path.length === 1 && words.length > 0;
}

function checkCall(
  { flags, validateArgs, argumentHint }: Command,
  { values, args }: ParsedFlags,
): void {
  const argumentError = validateArgs?.(args);
  if (argumentError !== undefined)
    throw new CommandError(argumentError, ExitCode.error, argumentHint?.(args));
  const missing = flags.filter(
    ({ name, isRequired }) => isRequired === true && !values.isGiven(name),
  );
  if (missing.length === 0) return;
  const names = missing.map(({ name }) => `"${name}"`).join(', ');
  throw new CommandError(`required flag(s) ${names} not set`);
}

async function run(
  host: UtilityHost,
  { command, flags, ports }: { command: Command; flags: ParsedFlags; ports: OfflinePorts },
): Promise<Ending> {
  const progress = host.hasTerminal ? new ProgressLine(host.printError, ports.clock) : undefined;
  const printError = progress?.print ?? host.printError;
  const logger = commandLogger(printError);
  const files = progress?.counting(ports.files) ?? ports.files;
  try {
    const code = await command.run?.({
      args: flags.args,
      flags: flags.values,
      environment: host.environment ?? {},
      ports: withLockTimeout({ ...ports, files }, flags.values.ms('timeout'), logger),
      logger,
      print: (text) => {
        progress?.end();
        host.print(text);
        if (host.isOutputClosed?.() === true && command.mustFinish?.(flags.values) !== true)
          throw new OutputClosed();
      },
      stopSignal: () => host.stopSignal?.() ?? new Promise(() => undefined),
      describe: (topic) => describe(host, topic),
      printer: () => printerOf(flags.values.text('write-out')),
    });
    return typeof code === 'number' ? { code } : SUCCESS;
  } catch (error) {
    if (error instanceof OutputClosed) return { code: ExitCode.error };
    if (!(error instanceof CodedError)) throw error;
    printError(`${bugTrace(error)}Error: ${errorText(error)}\n${hintLine(error)}`);
    const code = error instanceof CommandError ? error.exitCode : ExitCode.error;
    return { code: command.failureCode ?? code };
  } finally {
    progress?.end();
  }
}

/** The stack of a bug that an entry has met; empty for any other error. */
function bugTrace(error: Error): string {
  const isFound = error instanceof EntryFailedError && isBug(error.cause);
  return isFound ? `${(error.cause as Error).stack}\n` : '';
}

/** Prints a command-line error twice, with `advice` in between, as etcdutl does. */
function reportUsageError(
  { printError }: Pick<CommandHost, 'printError'>,
  error: unknown,
  advice: string,
): { readonly code: number } {
  if (!(error instanceof CommandError)) throw error;
  const text = `Error: ${error.message}\n`;
  printError(`${text}${advice}${text}${hintLine(error)}`);
  return { code: ExitCode.error };
}

/** A logger whose timestamps are whole seconds, like etcdutl's. */
function commandLogger(printError: (text: string) => void): NamedLogger {
  const style = { level: 'info', format: 'console' } as const;
  return makeLogger(style, (line) =>
    printError(line.replace(/^(\S+)\.\d+(?:Z|([+-]\d\d)(\d\d))/, shortTime)),
  ).named(ROOT.name);
}

function shortTime(_time: string, seconds: string, hours?: string, minutes?: string): string {
  return hours === undefined ? `${seconds}Z` : `${seconds}${hours}:${minutes}`;
}
