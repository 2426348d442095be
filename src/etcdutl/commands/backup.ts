import { resolve } from 'node:path';
import { backup } from '../offline/export/backup.ts';
import { type Command, type CommandCall, migratePorts } from './command.ts';
import { DATA_DIR_FLAG, pathsOf, WAL_DIR_FLAG } from './data-dir-flags.ts';

export const backupCommand: Command = {
  name: 'backup',
  takes: ' [flags]',
  about: 'Copy the data directory of a stopped member, to start with --force-new-cluster (legacy)',
  flags: [
    {
      name: 'backup-dir',
      type: 'string',
      about: 'Path to the data directory to create',
      isRequired: true,
    },
    {
      name: 'backup-wal-dir',
      type: 'string',
      about: 'Path to a separate WAL directory for the copy',
    },
    DATA_DIR_FLAG,
    WAL_DIR_FLAG,
    {
      name: 'with-v3',
      type: 'bool',
      about: 'Copy the v3 keyspace, which in etcd-ts also holds the v2 keys',
      defaultText: 'true',
    },
  ],
  commands: [],
  run,
};

async function run({ flags, ports, logger }: CommandCall): Promise<void> {
  const walDir = flags.text('backup-wal-dir');
  const options = {
    paths: pathsOf(flags),
    backupDir: resolve(flags.text('backup-dir')),
    backupWalDir: walDir === '' ? undefined : resolve(walDir),
    withV3: flags.isSet('with-v3'),
    wallMs: ports.clock.wallMs(),
  };
  await backup(options, migratePorts(ports, logger));
}
