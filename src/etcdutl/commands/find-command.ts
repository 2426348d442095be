/** Finds the command that a command line calls, by cobra's rules. */

import { CommandError, type CommandFlag } from '../../cli/cobra/flag.ts';
import { plainWords } from '../../cli/cobra/flag-values.ts';
import { editDistance } from '../../member/config/nearest-name.ts';
import type { Command } from './command.ts';

/** Maximum edit distance at which a command is suggested for a mistyped word. */
const TYPING_ERRORS_MAX = 2;

export interface FoundCommand {
  /** The commands from the root to the one that is called. */
  readonly path: readonly Command[];
  /** The other words of the command line: flags and arguments. */
  readonly words: readonly string[];
}

/**
 * Finds the command that the words name. A unique prefix is enough: `snapshot stat` is `snapshot
 * status`. The search stops at the first word that matches no subcommand.
 */
export function findCommand(
  root: Command,
  words: readonly string[],
  globalFlags: readonly CommandFlag[],
): FoundCommand {
  const path = [root];
  let rest = [...words];
  for (let command = root; ;) {
    const at = plainWords(rest, [...globalFlags, ...command.flags])[0];
    const next = at === undefined ? undefined : findByPrefix(command.commands, rest[at] ?? '');
    if (at === undefined || next === undefined) return { path, words: rest };
    rest = [...rest.slice(0, at), ...rest.slice(at + 1)];
    path.push(next);
    command = next;
  }
}

/** Throws CommandError when the first word names no command, and suggests similar ones. */
export function checkFound(
  { path, words }: FoundCommand,
  globalFlags: readonly CommandFlag[],
): void {
  const [root, ...others] = path;
  const at = plainWords(words, globalFlags)[0];
  if (root === undefined || others.length > 0 || at === undefined) return;
  const word = words[at] ?? '';
  const suggestions = root.commands.filter(({ name }) => isSimilar(word.toLowerCase(), name));
  const hint =
    suggestions.length === 0
      ? ''
      : `\n\nDid you mean this?\n${suggestions.map(({ name }) => `\t${name}\n`).join('')}`;
  throw new CommandError(`unknown command ${JSON.stringify(word)} for "${root.name}"${hint}`);
}

function findByPrefix(commands: readonly Command[], word: string): Command | undefined {
  const exact = commands.find(({ name }) => name === word);
  if (exact !== undefined) return exact;
  const matches = commands.filter(({ name }) => name.startsWith(word));
  return matches.length === 1 ? matches[0] : undefined;
}

function isSimilar(word: string, name: string): boolean {
  return name.startsWith(word) || editDistance(word, name, TYPING_ERRORS_MAX) !== undefined;
}
