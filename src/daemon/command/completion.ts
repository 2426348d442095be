/** `etcd-ts completion SHELL`: a script that completes flags and subcommands of `etcd-ts`. */

import { completionArgsError, completionScript, TAKES_SHELL } from '../../cli/cobra/completion.ts';
import { CommandError, type CommandFlag } from '../../cli/cobra/flag.ts';
import type { Subcommand } from '../../cli/subcommand.ts';
import type { Flag } from '../../member/config/flag.ts';
import { FLAG_NAMES, FLAGS } from '../../member/config/flag-table.ts';

/** `others` are the other subcommands. */
export function completionSubcommand(others: readonly Subcommand[]): Subcommand {
  const completion: Subcommand = {
    name: 'completion',
    takes: TAKES_SHELL,
    about: 'Print a shell completion script',
    flags: [],
    commands: [],
    print: (args) => {
      const argumentError = completionArgsError(args, 'etcd-ts');
      if (argumentError !== undefined) throw new CommandError(argumentError);
      const commands = [...others, completion];
      const root = { name: 'etcd-ts', takes: '', about: '', flags: memberFlags(), commands };
      return completionScript(args[0] ?? '', root, []);
    },
  };
  return completion;
}

function memberFlags(): CommandFlag[] {
  return FLAG_NAMES.map((name) => {
    const { kind, help }: Flag<unknown> = FLAGS[name];
    return { name, type: kind.standsAlone ? 'bool' : 'string', about: help };
  });
}
