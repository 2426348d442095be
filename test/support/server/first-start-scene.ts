/** An empty member `a` among the scripted peers `b` and `c`, in simulated time. */
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { RpcError } from '../../../src/grpc/index.ts';
import { clusterId, memberId } from '../../../src/member/cluster/ids.ts';
import { type ClusterMember, hexId } from '../../../src/member/cluster/member.ts';
import type { BootstrapPlan } from '../../../src/member/data-dir/bootstrap.ts';
import type { FoundCluster } from '../../../src/member/data-dir/remote-cluster.ts';
import type { Situation } from '../../../src/member/first-start/evidence.ts';
import {
  FirstStart,
  type FirstStartPorts,
  type LocalDisks,
} from '../../../src/member/first-start/first-start.ts';
import { sleep } from '../../../src/member/runtime/tasks/async-calls.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { SimScheduler } from '../../sim/sim-scheduler.ts';
import { load } from '../config-sources.ts';
import { FakeNames } from '../fakes/fake-names.ts';
import { RecordingLogger } from '../fakes/recording-logger.ts';
import { REPORT } from './member-reports.ts';

export const urlOf = (name: string): string => `http://10.0.0.${name.charCodeAt(0) - 96}:2380`;
export const idOf = (name: string): bigint => memberId([urlOf(name)], 'etcd-cluster');
/** The cluster ID that etcd derives from the flags. */
export const DERIVED = clusterId(['a', 'b', 'c'].map(idOf));
/** The ID that `member add` has given `a`, and the one that the leader gives it on request. */
export const [ADDED_ID, NEW_ID] = [0xadn, 0xabcn];

/**
 * - `forming`: it runs, and its cluster has never served.
 * - `unseen`, `met`, `seen`: it has served, and knows `a` not at all, from its introduction, or as published.
 * - `unlisted`, `foreign`: it has served, and `a` is not in its cluster, which has the same ID or another.
 */
export const PEERS = [
  'down',
  'empty',
  'forming',
  'unseen',
  'met',
  'seen',
  'unlisted',
  'foreign',
] as const;
export type Peer = (typeof PEERS)[number];

export interface Scene {
  /** `b`, `c` and so on. Only the first two are in `--initial-cluster`, unless `flags` says otherwise. */
  readonly peers: readonly Peer[];
  /** The peers from the fifth second on. */
  readonly later?: readonly Peer[];
  readonly flags?: readonly string[];
  readonly data?: Situation['data'];
  /** How the running peers list `a`. */
  readonly entry?: 'initial' | 'added' | 'learner';
  /** Whether the running peers have auto-rejoin, and so serve `report` and `rejoin`. */
  readonly peersRejoin?: boolean;
  readonly hasLeader?: boolean;
  /** The cluster ID at each running peer. */
  readonly clusters?: readonly bigint[];
  /** What the empty peers report as the proposal. By default they repeat that of `a`. */
  readonly proposal?: bigint;
  /** The volumes of `a`, as a peer that has met it remembers them. */
  readonly volumes?: readonly string[];
  /** The URL of `c` leads to `b`. */
  readonly isStale?: boolean;
  readonly responseMs?: readonly number[];
  readonly disks?: Partial<LocalDisks>;
  readonly ports?: (scheduler: SimScheduler) => Partial<FirstStartPorts>;
}

export async function sceneOf(scene: Scene, ownReport: () => string | undefined) {
  const { entry = 'initial', peersRejoin = false, hasLeader = true } = scene;
  const scheduler = new SimScheduler(new SeededRandom(1));
  const names = scene.peers.map((_, at) => String.fromCharCode(98 + at));
  const ownId = entry === 'initial' ? idOf('a') : ADDED_ID;
  const requests = new Set<string>();
  const reach = async (url = ''): Promise<[Peer | undefined, number]> => {
    const at = scene.isStale === true ? 0 : names.findIndex((name) => urlOf(name) === url);
    const peers = scheduler.monotonicMs() >= 5000 ? (scene.later ?? scene.peers) : scene.peers;
    await sleep(scheduler, scene.responseMs?.[at] ?? 1);
    if (peers[at] === 'down') throw new RpcError('Unavailable', 'refused');
    return [peers[at], at];
  };
  const member = (name: string, isPublished: boolean): ClusterMember => ({
    id: idOf(name),
    name,
    peerURLs: [urlOf(name)],
    clientURLs: isPublished ? ['http://client:1'] : [],
    isLearner: false,
  });
  const cluster = async (url: string): Promise<FoundCluster> => {
    const [peer, at] = await reach(url);
    if (peer === 'empty') throw new RpcError('Unavailable', '503');
    const own = { ...member('a', peer === 'seen'), id: ownId, isLearner: entry === 'learner' };
    if (entry !== 'initial' && peer !== 'seen') own.name = '';
    const others = names.map((name) => member(name, peer !== 'forming'));
    return {
      id: scene.clusters?.[at] ?? (peer === 'foreign' ? 7n : DERIVED),
      members: peer === 'unlisted' || peer === 'foreign' ? others : [own, ...others],
    };
  };
  const callPeer = async (to: ClusterMember, rpc: string, text: string): Promise<string> => {
    const [peer, at] = await reach(to.peerURLs[0]);
    const id = hexId(idOf(names[at] ?? ''));
    if (rpc !== 'report') requests.add(`${rpc} ${text}`);
    if (peer === 'empty') {
      if (rpc !== 'report') throw new RpcError('Unavailable', '503');
      const echo: string = JSON.parse(ownReport() ?? '{}').cluster ?? '';
      return JSON.stringify({ member: id, cluster: scene.proposal?.toString(16) ?? echo });
    }
    if (!peersRejoin) throw new RpcError('Unimplemented', '404');
    const mountPoints =
      peer === 'met' || peer === 'seen' ? { [hexId(ownId)]: scene.volumes ?? [] } : {};
    if (rpc === 'report')
      return JSON.stringify({ ...REPORT, id, hasData: peer !== 'forming', mountPoints });
    if (!hasLeader) throw new RpcError('Unavailable', 'it has no leader');
    return hexId(NEW_ID);
  };
  const { config } = await load({
    argv: [
      '--name=a',
      `--initial-advertise-peer-urls=${urlOf('a')}`,
      `--initial-cluster=${['a', ...names.slice(0, 2)].map((name) => `${name}=${urlOf(name)}`).join()}`,
      ...(scene.flags ?? []),
    ],
  });
  const logger = new RecordingLogger();
  const ports: FirstStartPorts = {
    scheduler,
    logger,
    clock: scheduler,
    random: new SeededRandom(1),
    names: new FakeNames(),
    discover: () => assert.fail('no discovery'),
    onBootstrapNeeded: () => void requests.add('bootstrap needed'),
    senders: undefined,
    remote: { cluster, versions: async () => ({ server: '3.7.1', cluster: '3.7.0' }) },
    peerCallerFor: () => callPeer,
    disks: {
      hasWal: () => false,
      unmounted: () => [],
      rehearse: () => undefined,
      findMisplaced: () => undefined,
      confirmations: {
        has: () => false,
        remove: () => undefined,
        command: (id) => `confirm ${hexId(id)}`,
      },
      ...scene.disks,
    },
    ...scene.ports?.(scheduler),
  };
  return { config, ports, scheduler, logger, requests };
}

export type Outcome = 'creates' | 'joins' | 'replaces' | 'waits' | 'refuses';

/** Plays a scene for up to `durationMs`. A member `creates` if its log begins with the initial members. */
export async function play(scene: Scene, durationMs = 30_000) {
  let firstStart: FirstStart | undefined;
  const { config, ports, scheduler, logger, requests } = await sceneOf(scene, () =>
    firstStart?.report(),
  );
  const seen: {
    plan?: BootstrapPlan | undefined;
    error?: Error & { hint?: string };
    isOver?: true;
  } = {};
  void FirstStart.open(config, scene.data ?? 'none', ports)
    .then((opened) => (firstStart = opened).plan())
    .then(
      (plan) => Object.assign(seen, { plan, isOver: true }),
      (error: unknown) => Object.assign(seen, { error, isOver: true }),
    );
  scheduler.every(500, () => undefined);
  await setImmediate();
  while (seen.isOver !== true && scheduler.monotonicMs() < durationMs) await scheduler.step();
  return {
    ...seen,
    outcome: outcomeOf(seen, requests),
    atMs: scheduler.monotonicMs(),
    requests: [...requests],
    report: firstStart?.report(),
    log: logger.lines
      .map(({ message, fields }) => `${message} ${JSON.stringify(fields)}`)
      .join('\n'),
  };
}

export function outcomeOf(
  { plan, error }: { plan?: BootstrapPlan | undefined; error?: Error },
  requests: ReadonlySet<string>,
): Outcome {
  if (error !== undefined) return 'refuses';
  if ([...requests].some((request) => request.startsWith('rejoin'))) return 'replaces';
  if (plan === undefined) return 'waits';
  return plan.initialMembers === undefined ? 'joins' : 'creates';
}
