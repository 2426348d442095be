/** Builds the command line that applies exactly the undo that was shown. */

import { shellQuote } from '../../base/shell-quote.ts';
import type { RevisionRange } from '../restore/undo.ts';
import { CLIENT_FLAGS } from './client-flags.ts';
import type { CommandCall } from './command.ts';

/** An indented line for a POSIX shell. It never contains a password. */
export function undoCommandLine(
  { args: [prefix = ''], flags, environment }: Pick<CommandCall, 'args' | 'flags' | 'environment'>,
  { lower, upper }: RevisionRange,
): string {
  const words = ['--from-revision', String(upper), '--to-revision', String(lower)];
  for (const name of ['delete-new', 'outlive-leases'])
    if (flags.isSet(name)) words.push(`--${name}`);
  let note = '';
  for (const { name, type } of CLIENT_FLAGS.filter((flag) => flag.name !== 'password')) {
    // Variables become flags, so that the line reaches the same cluster from another shell.
    const variable = type === 'string' ? environment[`ETCDCTL_${name.toUpperCase()}`] : undefined;
    const value = flags.isGiven(name) ? flags.text(name) : variable;
    if (value === undefined) continue;
    const isLogin = name === 'user' && value !== '';
    if (isLogin) note = 'The password is not shown: set ETCDCTL_PASSWORD before you run this.\n';
    words.push(
      `--${name}=${isLogin && flags.text('password') === '' ? value.split(':')[0] : value}`,
    );
  }
  const all = prefix.startsWith('-')
    ? [...words, '--apply', '--', prefix]
    : [prefix, ...words, '--apply'];
  return `  etcdutl-ts undo ${all.map(shellQuote).join(' ')}\n${note}`;
}
