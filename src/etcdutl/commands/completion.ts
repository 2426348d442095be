import { completionArgsError, completionScript, TAKES_SHELL } from '../../cli/cobra/completion.ts';
import type { CommandFlag } from '../../cli/cobra/flag.ts';
import type { Command } from './command.ts';

/** `root` is a function because the command tree contains this command, and is built after it. */
export function completionCommand(
  root: () => Command,
  globalFlags: readonly CommandFlag[],
): Command {
  return {
    name: 'completion',
    takes: TAKES_SHELL,
    about: 'Print a shell completion script',
    flags: [],
    commands: [],
    validateArgs: (args) => completionArgsError(args, root().name),
    run: async ({ args, print }) => print(completionScript(args[0] ?? '', root(), globalFlags)),
  };
}
