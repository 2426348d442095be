/** All commands of `etcdutl-ts`, as a tree. */

import type { CommandFlag } from '../../cli/cobra/flag.ts';
import { CLUSTER_VERSION, ETCD_VERSION } from '../../member/cluster/release.ts';
import { backupCommand } from './backup.ts';
import { bootstrapCommand } from './bootstrap.ts';
import { checkCommand } from './check.ts';
import { clientsCommand } from './clients.ts';
import type { Command } from './command.ts';
import { completionCommand } from './completion.ts';
import { defragCommand } from './defrag.ts';
import { diffCommand } from './diff.ts';
import { downgradeCommand } from './downgrade.ts';
import { hashkvCommand } from './hashkv.ts';
import { historyCommand } from './history.ts';
import { limitsCommand } from './limits.ts';
import { memberReplaceCommand } from './member-replace.ts';
import { migrateCommand } from './migrate.ts';
import { mirrorCommand } from './mirror.ts';
import { FORMATS } from './printer.ts';
import { rebuildCommand } from './rebuild.ts';
import { restoreCommand } from './restore.ts';
import { snapshotRestoreCommand } from './snapshot-restore.ts';
import { snapshotSaveCommand } from './snapshot-save.ts';
import { snapshotStatusCommand } from './snapshot-status.ts';
import { undoCommand } from './undo.ts';
import { usageCommand } from './usage.ts';

export const GLOBAL_FLAGS: readonly CommandFlag[] = [
  {
    name: 'timeout',
    type: 'duration',
    about: 'How long to wait for files that another process has locked. 0 waits forever',
    defaultText: '10s',
  },
  {
    name: 'write-out',
    shorthand: 'w',
    type: 'string',
    about: `Output format: ${FORMATS.join(', ')}`,
    defaultText: 'simple',
  },
];

const snapshot: Command = {
  name: 'snapshot',
  takes: '',
  about: 'Save, inspect and restore snapshot files',
  flags: [],
  commands: [snapshotRestoreCommand, snapshotSaveCommand, snapshotStatusCommand],
};

const member: Command = {
  name: 'member',
  takes: '',
  about: 'Manage the members of a running cluster',
  flags: [],
  commands: [memberReplaceCommand],
};

const help: Command = {
  name: 'help',
  takes: ' [command] [flags]',
  about: 'Show the help of a command',
  flags: [],
  commands: [],
  run: async ({ args, describe }) => describe(args),
};

const version: Command = {
  name: 'version',
  takes: ' [flags]',
  about: 'Print the etcdutl version that this program is compatible with',
  flags: [],
  commands: [],
  run: async ({ print }) =>
    print(`etcdutl version: ${ETCD_VERSION}\nAPI version: ${CLUSTER_VERSION.slice(0, -2)}\n`),
};

const completion = completionCommand(() => ROOT, GLOBAL_FLAGS);

export const ROOT: Command = {
  name: 'etcdutl-ts',
  takes: '',
  about: '',
  flags: [],
  commands: [
    backupCommand,
    bootstrapCommand,
    checkCommand,
    clientsCommand,
    completion,
    defragCommand,
    diffCommand,
    downgradeCommand,
    hashkvCommand,
    help,
    historyCommand,
    limitsCommand,
    member,
    migrateCommand,
    mirrorCommand,
    rebuildCommand,
    restoreCommand,
    snapshot,
    undoCommand,
    usageCommand,
    version,
  ],
};
