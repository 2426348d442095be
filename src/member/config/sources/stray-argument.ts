/** Guesses what was meant by a command-line argument that is not a flag. */
import { FLAGS, KNOWN_FLAGS } from '../flag-table.ts';
import { readBoolean } from '../go-values.ts';

const ETCDCTL_COMMANDS: ReadonlySet<string> = new Set(
  (
    'alarm auth compaction del downgrade elect endpoint get lease lock make-mirror member ' +
    'move-leader put role txn user watch'
  ).split(' '),
);
const ETCDUTL_COMMANDS: ReadonlySet<string> = new Set(
  'backup bootstrap hashkv migrate restore undo'.split(' '),
);
const SHARED_COMMANDS: ReadonlySet<string> = new Set(['check', 'defrag', 'snapshot']);

/**
 * `previous` is the argument before `word`. The hint omits later arguments, which may be secret.
 */
export function strayArgumentHint(word: string, previous = ''): string {
  const flag = KNOWN_FLAGS.get(/^--?([\w-]+)$/.exec(previous)?.[1] ?? '');
  if (flag?.kind.standsAlone === true) {
    const value = readBoolean(word);
    return value === undefined
      ? `--${flag.name} is a boolean flag: write it alone, or as --${flag.name}=false`
      : `a boolean flag takes its value after "=": write --${flag.name}=${value}`;
  }
  if (previous.endsWith(',')) return 'write a list without spaces after its commas';
  return commandHint(word) ?? 'etcd-ts takes only flags, such as --name=a; see etcd-ts --help';
}

function commandHint(word: string): string | undefined {
  if (word === 'help' || Object.hasOwn(FLAGS, word)) return `did you mean --${word}?`;
  const server = 'etcd-ts is the server';
  if (ETCDCTL_COMMANDS.has(word)) return `${server}; use the client: etcdctl ${word}`;
  if (ETCDUTL_COMMANDS.has(word)) return `${server}; use etcdutl-ts ${word}`;
  if (!SHARED_COMMANDS.has(word)) return undefined;
  return `${server}; use etcdctl ${word} for a running cluster, or etcdutl-ts ${word} for files`;
}
