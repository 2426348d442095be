/** `etcdutl-ts rebuild`: makes a stopped member the start of a new cluster, by its own settings. */
import { retry } from '../../base/retry.ts';
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { type ClusterMember, hexId } from '../../member/cluster/member.ts';
import { type Config, electionTimeoutMs } from '../../member/config/config.ts';
import type { InitialCluster } from '../../member/config/initial-cluster.ts';
import { loadConfig, type RunInvocation } from '../../member/config/load-config.ts';
import { urlTexts } from '../../member/config/member-url.ts';
import { PeerTls } from '../../server/net/tls/peer-tls.ts';
import { findDefaultHost } from '../../server/platform/dns/default-host.ts';
import type { Gift } from '../../server/platform/files/give-to-owner.ts';
import { SILENT } from '../offline/current-state.ts';
import type { DataDirPaths } from '../offline/open-data-dir.ts';
import { askPeers, objectToRebuild, peerText, type Survivor } from '../rebuild/ask-peers.ts';
import { readStaged } from '../rebuild/new-data.ts';
import {
  beginStaging,
  checkMovable,
  decidedReplacement,
  decideReplacement,
  discardStaging,
  finishReplacement,
  keptDirectories,
  keptName,
  memberPaths,
  type Replacement,
  stagedGift,
} from '../rebuild/replace-data.ts';
import { DEFAULT_BUMP, multipleAbove } from '../restore/revision-bump.ts';
import type { Command, CommandCall } from './command.ts';
import { type RebuildSource, sourceOf } from './rebuild-sources.ts';
import { POINT_FLAGS } from './restore.ts';
import { SKIP_HASH_CHECK_FLAG } from './snapshot-restore.ts';

const LOCK_RETRY_MS = 50;

export const rebuildCommand: Command = {
  name: 'rebuild',
  takes: " [the member's flags] [flags]",
  about:
    "Start a new cluster from a stopped member's data, a snapshot or a backup. Takes the member's own flags, ETCD_* variables or --config-file",
  flags: [
    { name: 'yes', type: 'bool', about: 'Do not ask for confirmation' },
    {
      name: 'force',
      type: 'bool',
      about: 'Rebuild even if a quorum still serves, or another survivor has more entries',
    },
    {
      name: 'snapshot',
      type: 'string',
      about: 'Restore this snapshot file, as one member of --initial-cluster',
    },
    SKIP_HASH_CHECK_FLAG,
    {
      name: 'from-backup',
      type: 'string',
      about: 'Restore the continuous backup at this URL, as one member of --initial-cluster',
    },
    ...POINT_FLAGS,
    {
      name: 'bump-revision',
      type: 'uint',
      about:
        'Add at least this to the revision, and mark all earlier ones as compacted, so that watchers resync',
      defaultText: String(DEFAULT_BUMP),
    },
  ],
  commands: [],
  takesMemberFlags: true,
  mustFinish: (flags) => flags.isSet('yes'),
  run,
};

async function run(call: CommandCall): Promise<void> {
  const { ports, print } = call;
  const { files } = ports;
  checkFlags(call);
  const settings = await settingsOf(call);
  const paths = memberPaths(settings.config);
  const unlock = await lockWal(call, paths);
  try {
    let plan = decidedReplacement(paths, files);
    if (plan !== undefined) print('Finishing the rebuild that was interrupted.\n');
    plan ??= await prepare(call, settings, paths);
    if (plan === undefined) return print('This member is already rebuilt. Start it.\n');
    finishReplacement(paths, plan, files);
    give(call, paths, { directories: keptDirectories(paths, plan.kept) });
    print(plan.summary);
  } finally {
    unlock?.();
  }
}

/** A failure is no reason to stop: a container's root may be unable to do this, and be the member's user. */
function give({ ports, logger }: CommandCall, { dataDir, member }: DataDirPaths, gift: Gift): void {
  const model = ports.files.stat(member) === undefined ? dataDir : member;
  try {
    ports.giveToOwner?.(model, gift);
  } catch (error) {
    const text = `failed to give the new files to the owner of ${model}; if the member runs as that user, chown its data directory and WAL`;
    logger.warn(text, { error });
  }
}

/** A flag that had no effect could make an operator restore something else than intended. */
function checkFlags({ flags }: CommandCall): void {
  const reject = (text: string): never => {
    throw new CommandError(text, ExitCode.badArguments);
  };
  if (flags.isGiven('snapshot') && flags.isGiven('from-backup'))
    reject('give --snapshot or --from-backup, not both');
  for (const { name } of POINT_FLAGS)
    if (flags.isGiven(name) && !flags.isGiven('from-backup'))
      reject(`--${name} requires --from-backup`);
  if (flags.isGiven('skip-hash-check') && !flags.isGiven('snapshot'))
    reject('--skip-hash-check requires --snapshot');
  if (flags.number('bump-revision') === 0)
    reject(
      '--bump-revision must be above 0; "snapshot restore" and "restore" can keep the revision',
    );
}

async function settingsOf({ args, environment, ports, logger }: CommandCall) {
  const settings = await loadConfig({
    argv: args,
    environment,
    readFile: (path) => ports.files.readFile(path),
    defaultHost: findDefaultHost,
  });
  if (settings.asks !== 'run')
    throw new CommandError(`--${settings.asks} is not a setting`, ExitCode.badArguments);
  for (const { level, message, fields } of settings.notices)
    if (level === 'warn' && 'ignored' in (fields ?? {})) logger.warn(message, fields);
  return settings;
}

/** Waits up to `--timeout` for the member to stop, and keeps it from starting. */
function lockWal({ flags, ports, logger }: CommandCall, { wal }: DataDirPaths) {
  const timeoutMs = flags.ms('timeout') || Infinity;
  return retry(async () => ports.lockWal?.(wal, logger), {
    pause: ports.pause,
    delayMs: (_, failures) => (failures * LOCK_RETRY_MS < timeoutMs ? LOCK_RETRY_MS : undefined),
  });
}

/** Stages the new data, and decides the replacement. If it rejects, the old data is as it was. */
async function prepare(
  call: CommandCall,
  settings: RunInvocation,
  paths: DataDirPaths,
): Promise<Replacement | undefined> {
  const { flags, ports, print } = call;
  const { files } = ports;
  const { config } = settings;
  if (ports.isMountOrLink !== undefined) checkMovable(paths, ports.isMountOrLink);
  const source = await sourceOf(call, settings, paths);
  const { old, cluster } = source;
  try {
    if (source.isDone) return undefined;
    const staging = beginStaging(paths, files);
    const [token, bump] = [config.initialClusterToken, flags.number('bump-revision')];
    const survivor = await source.stage({ staging, cluster, token, bump, old });
    const made = await readStaged(staging, { ...ports, logger: SILENT });
    if (old?.hasRun === true && old.revision >= made.revision)
      throw new CommandError(
        `the revision would go back from ${old.revision} to ${made.revision}; nothing was changed`,
        ExitCode.error,
        `to restore the whole cluster again, give every member --bump-revision ${bump + multipleAbove(old.revision - made.revision, DEFAULT_BUMP)}; to bring back one member, use etcdutl-ts member replace`,
      );
    await checkPeers(call, config, { source, survivor, newCluster: made.cluster });
    const kept = keptName(paths, files);
    const keeping =
      files.stat(paths.member) === undefined
        ? `${paths.dataDir} has no old data.`
        : `The old data is kept in ${keptDirectories(paths, kept).join(' and ')}.`;
    print(`New cluster ${hexId(made.cluster)}: revision ${made.revision}, ${listText(cluster)}\n`);
    print(`${keeping}\n`);
    await confirm(call);
    const plan = { wal: paths.wal, kept, summary: nextSteps(cluster, hexId(made.cluster), config) };
    give(call, paths, stagedGift(paths, files));
    decideReplacement(paths, plan, files);
    return plan;
  } finally {
    discardStaging(paths, files);
  }
}

async function checkPeers(
  { flags, print, logger }: CommandCall,
  config: Config,
  found: { source: RebuildSource; survivor: Survivor | undefined; newCluster: bigint },
): Promise<void> {
  const { connect } = await PeerTls.open(config.peerTls, SILENT);
  const timeoutMs = 3 * electionTimeoutMs(config);
  const states = await askPeers(peersOf(config, found.source), { tls: connect, timeoutMs });
  for (const state of states) print(`Peer ${peerText(state)}\n`);
  const objection = objectToRebuild(states, found.newCluster, found.survivor);
  if (objection === undefined) return;
  if (flags.isSet('force')) return logger.warn(`ignored because of --force: ${objection}`);
  throw new CommandError(objection, ExitCode.error, 'nothing was changed; --force overrides this');
}

/** The other members of the old cluster and of the new one. */
function peersOf(config: Config, { old, cluster }: RebuildSource): ClusterMember[] {
  const known = [...(old?.others ?? [])];
  const others = cluster.members.filter(({ name }) => name !== config.name);
  for (const { name, peerUrls } of others) {
    const peerURLs = urlTexts(peerUrls);
    if (!known.some((one) => one.peerURLs.some((url) => peerURLs.includes(url))))
      known.push({ id: 0n, name, peerURLs, clientURLs: [], isLearner: false });
  }
  return known.sort((a, b) => a.name.localeCompare(b.name));
}

async function confirm({ flags, ports }: CommandCall): Promise<void> {
  if (flags.isSet('yes')) return;
  if (ports.confirm === undefined)
    throw new CommandError('nothing was changed; add --yes to rebuild');
  if (!(await ports.confirm('Rebuild this member?')))
    throw new CommandError('canceled; nothing was changed');
}

function listText({ members }: InitialCluster): string {
  return members
    .flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url.text}`))
    .join();
}

function nextSteps(cluster: InitialCluster, id: string, config: Config): string {
  const others = cluster.members.filter(({ name }) => name !== cluster.own.name);
  const steps =
    others.length > 0
      ? [
          `Rebuild ${others.map(({ name }) => name).join(', ')} from the same source, unless you have. Each must print cluster ${id}.`,
          'Start the members with their settings unchanged.',
        ]
      : [
          'Start this member with its settings unchanged, and keep the old members stopped.',
          'Add members one at a time, each with an empty data directory: etcdctl member add NAME --learner --peer-urls URL',
        ];
  if (config.forceNewCluster) steps.unshift('Remove force-new-cluster from the settings.');
  return `Rebuilt. Next:\n${steps.map((step, at) => `${at + 1}. ${step}\n`).join('')}`;
}
