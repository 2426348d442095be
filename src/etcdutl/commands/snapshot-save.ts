import { resolve } from 'node:path';
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import type { FailedEntry } from '../offline/export/catch-up.ts';
import { saveSnapshot } from '../offline/export/save-snapshot.ts';
import { type Command, type CommandCall, exactly, migratePorts } from './command.ts';
import { DATA_DIR_FLAG, pathsOf, WAL_DIR_FLAG } from './data-dir-flags.ts';

/** Like `etcdctl snapshot save`, but for a stopped member. etcdutl has no such command. */
export const snapshotSaveCommand: Command = {
  name: 'save',
  takes: ' <filename> --data-dir {data dir} [flags]',
  about: 'Write a snapshot file from the data directory of a stopped etcd-ts member',
  flags: [
    DATA_DIR_FLAG,
    WAL_DIR_FLAG,
    {
      name: 'before-entry',
      type: 'string',
      about:
        'INDEX/TERM of an entry that every member fails to apply, as in their logs. Saves all writes before it',
    },
  ],
  commands: [],
  validateArgs: exactly(1),
  run,
};

async function run({ args, flags, ports, logger, print }: CommandCall): Promise<void> {
  const [path = ''] = args;
  const failed = flags.isGiven('before-entry') ? parseEntry(flags.text('before-entry')) : undefined;
  const options = { paths: pathsOf(flags), file: resolve(path), failed };
  const { index, unsure, sizeBytes } = await saveSnapshot(options, migratePorts(ports, logger));
  if (unsure > 0) {
    const left = failed === undefined ? 'that may not be committed' : 'from --before-entry on';
    logger.warn(`the WAL has entries ${left}; they are not in the snapshot`, {
      'last-index': index,
      entries: unsure,
    });
  }
  logger.info('saved snapshot', { path, 'last-index': index, size: sizeBytes });
  print(`Snapshot saved at ${path}\n`);
}

function parseEntry(text: string): FailedEntry {
  const [, index, term] = /^(\d{1,15})\/(\d{1,15})$/.exec(text) ?? [];
  if (index !== undefined) return { index: Number(index), term: Number(term) };
  throw new CommandError(
    '--before-entry must be an index and a term, such as 1234/2',
    ExitCode.badArguments,
    "the members' fatal log line has the value",
  );
}
