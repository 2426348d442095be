import { CommandError } from '../../cli/cobra/flag.ts';
import { MvccError, type RevisionHash } from '../../mvcc/index.ts';
import { hashKv } from '../offline/hash-kv.ts';
import { type Command, type CommandCall, exactly } from './command.ts';
import { checkExists } from './file-errors.ts';
import type { PrintedValue } from './printer.ts';

export const hashkvCommand: Command = {
  name: 'hashkv',
  takes: ' <filename> [flags]',
  about: "Print the KV hash of a snapshot file, or of a stopped member's data directory",
  flags: [
    {
      name: 'rev',
      type: 'int',
      about: 'Hash the key history up to this revision. 0 means the latest',
    },
  ],
  commands: [],
  validateArgs: exactly(1),
  run,
};

const ERROR_TEXTS: Readonly<Record<string, string>> = {
  MVCC_COMPACTED: 'mvcc: required revision has been compacted',
  MVCC_FUTURE_REVISION: 'mvcc: required revision is a future revision',
};

async function run({
  args: [path = ''],
  flags,
  ports,
  logger,
  printer,
  print,
}: CommandCall): Promise<void> {
  const format = printer();
  checkExists(path, ports.files);
  const found = await hashKv(path, flags.number('rev'), ports, logger);
  if (found instanceof MvccError) throw new CommandError(ERROR_TEXTS[found.code] ?? found.message);
  print(format(valuesOf(found)));
}

function valuesOf({ hash, revision, compactRevision }: RevisionHash): PrintedValue[] {
  return [
    { title: 'hash', field: 'Hash', name: 'hash', value: hash },
    { title: 'hash revision', field: 'Hash revision', name: 'hashRevision', value: revision },
    {
      title: 'compact revision',
      field: 'Compact revision',
      name: 'compactRevision',
      value: compactRevision,
    },
  ].map((value) => ({ ...value, text: String(value.value) }));
}
