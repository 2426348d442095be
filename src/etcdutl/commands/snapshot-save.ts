import { resolve } from 'node:path';
import { saveSnapshot } from '../offline/export/save-snapshot.ts';
import { type Command, type CommandCall, exactly, migratePorts } from './command.ts';
import { DATA_DIR_FLAG, pathsOf, WAL_DIR_FLAG } from './data-dir-flags.ts';

/** Like `etcdctl snapshot save`, but for a stopped member. etcdutl has no such command. */
export const snapshotSaveCommand: Command = {
  name: 'save',
  takes: ' <filename> --data-dir {data dir} [flags]',
  about: 'Write a snapshot file from the data directory of a stopped etcd-ts member',
  flags: [DATA_DIR_FLAG, WAL_DIR_FLAG],
  commands: [],
  validateArgs: exactly(1),
  run,
};

async function run({ args, flags, ports, logger, print }: CommandCall): Promise<void> {
  const [path = ''] = args;
  const options = { paths: pathsOf(flags), file: resolve(path) };
  const { index, unsure, sizeBytes } = await saveSnapshot(options, migratePorts(ports, logger));
  if (unsure > 0) {
    logger.warn('the WAL has entries that may not be committed; they are not in the snapshot', {
      'last-index': index,
      entries: unsure,
    });
  }
  logger.info('saved snapshot', { path, 'last-index': index, size: sizeBytes });
  print(`Snapshot saved at ${path}\n`);
}
