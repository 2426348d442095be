import { join } from 'node:path';
import { CommandError, type CommandFlag, ExitCode } from '../../cli/cobra/flag.ts';
import { hintOnError } from '../../member/config/errors.ts';
import { checkedCluster, parseInitialCluster } from '../../member/config/initial-cluster.ts';
import { parseMemberUrl } from '../../member/config/member-url.ts';
import { INITIAL_CLUSTER_HINT, urlsHint } from '../../member/config/value-hints.ts';
import { type RestoreOptions, restoreSnapshot } from '../offline/restore-snapshot.ts';
import type { Command, CommandCall } from './command.ts';

/** Flags that describe the restored member and its new cluster. */
export const NEW_MEMBER_FLAGS: readonly CommandFlag[] = [
  { name: 'data-dir', type: 'string', about: 'Path to the data directory to create' },
  {
    name: 'wal-dir',
    type: 'string',
    about: 'Path to a separate WAL directory to create. If empty, member/wal in the data directory',
  },
  {
    name: 'initial-cluster',
    type: 'string',
    about: 'All members of the new cluster, as comma-separated name=peer-URL pairs',
    defaultText: 'default=http://localhost:2380',
  },
  {
    name: 'initial-cluster-token',
    type: 'string',
    about:
      'String from which the new cluster and member IDs are derived. Use one that the old cluster did not have',
    defaultText: 'etcd-cluster',
  },
  {
    name: 'initial-advertise-peer-urls',
    type: 'string',
    about: 'URLs at which the other members reach the restored member',
    defaultText: 'http://localhost:2380',
  },
  {
    name: 'name',
    type: 'string',
    about: 'Name of the restored member, as in --initial-cluster',
    defaultText: 'default',
  },
];

export const SKIP_HASH_CHECK_FLAG: CommandFlag = {
  name: 'skip-hash-check',
  type: 'bool',
  about:
    "Do not verify the snapshot's SHA-256 checksum. Needed for a copy of member/snap/db, which has none",
};

export const snapshotRestoreCommand: Command = {
  name: 'restore',
  takes: ' <filename> --data-dir {output dir} [options] [flags]',
  about: 'Create the data directory for a member of a new cluster from a snapshot file',
  flags: [
    ...NEW_MEMBER_FLAGS,
    {
      name: 'bump-revision',
      type: 'uint',
      about:
        'Add this to the restored revision, so that clients do not see the revision go back. Requires --mark-compacted',
    },
    {
      name: 'mark-compacted',
      type: 'bool',
      about:
        'Mark all revisions before the bumped one as compacted, so that watchers must resync. Requires --bump-revision',
    },
    SKIP_HASH_CHECK_FLAG,
    {
      name: 'initial-memory-map-size',
      type: 'uint',
      about: 'No effect: etcd-ts does not map the database into memory',
      defaultText: '10737418240',
    },
  ],
  commands: [],
  run,
};

async function run({ args, flags, ports, logger }: CommandCall): Promise<void> {
  const [path] = args;
  if (path === undefined || args.length !== 1) {
    const text = 'snapshot restore requires exactly one argument';
    throw new CommandError(text, ExitCode.badArguments);
  }
  const bumpsRevision = flags.number('bump-revision');
  if (bumpsRevision > 0 !== flags.isSet('mark-compacted')) {
    const text = '--mark-compacted required if --revision-bump > 0';
    throw new CommandError(text, ExitCode.badArguments);
  }
  const options = await restoreOptions({ flags, ports }, path, bumpsRevision);
  const logFields = {
    ...options.logFields,
    'initial-memory-map-size': flags.number('initial-memory-map-size'),
  };
  await restoreSnapshot(
    { ...options, logFields, skipsDigest: flags.isSet('skip-hash-check') },
    { ...ports, logger },
  );
}

export async function restoreOptions(
  { flags, ports }: Pick<CommandCall, 'flags' | 'ports'>,
  path: string,
  bumpsRevision: number,
): Promise<RestoreOptions> {
  const name = flags.text('name');
  const dataDir = flags.text('data-dir') || `${name}.etcd`;
  const walDir = flags.text('wal-dir') || undefined;
  return {
    path,
    dataDir,
    walDir,
    cluster: await clusterOf({ flags, ports }),
    token: flags.text('initial-cluster-token'),
    skipsDigest: false,
    bumpsRevision,
    logFields: {
      path,
      'wal-dir': walDir ?? join(dataDir, 'member', 'wal'),
      'data-dir': dataDir,
      'snap-dir': join(dataDir, 'member', 'snap'),
    },
  };
}

function clusterOf({ flags, ports }: Pick<CommandCall, 'flags' | 'ports'>) {
  const urls = flags.text('initial-advertise-peer-urls');
  const own = {
    name: flags.text('name'),
    initialClusterState: 'new' as const,
    initialAdvertisePeerUrls: hintOnError(urlsHint(urls), () =>
      urls.split(',').map((url) => parseMemberUrl(url.trim())),
    ),
  };
  const members = hintOnError(INITIAL_CLUSTER_HINT, () =>
    parseInitialCluster(flags.text('initial-cluster')),
  );
  return checkedCluster(members, own, ports.names);
}
