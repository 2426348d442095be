import { completionRefusal, completionScript, TAKES_SHELL } from '../cobra/completion.ts';
import type { CommandFlag } from '../cobra/flag.ts';
import type { Command } from './command.ts';

/** `root` is a function, since the tree is made after this command, which is part of it. */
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
    refuses: (args) => completionRefusal(args, root().name),
    run: async ({ args, print }) => print(completionScript(args[0] ?? '', root(), globalFlags)),
  };
}
