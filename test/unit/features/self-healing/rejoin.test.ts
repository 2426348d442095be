import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FileError } from '../../../../src/base/ports/file-system.ts';
import type { MemberReport } from '../../../../src/features/self-healing/member-report.ts';
import { type LocalDisks, Rejoin } from '../../../../src/features/self-healing/rejoin.ts';
import { RpcError } from '../../../../src/grpc/index.ts';
import { clusterId, memberId } from '../../../../src/member/cluster/ids.ts';
import { type ClusterMember, hexId } from '../../../../src/member/cluster/member.ts';
import { parseMemberUrl } from '../../../../src/member/config/member-url.ts';
import { sleep } from '../../../../src/member/runtime/tasks/async-calls.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../sim/sim-scheduler.ts';
import { load } from '../../../support/config-sources.ts';
import { failTest } from '../../../support/contained-errors.ts';
import { REPORT } from '../../../support/server/member-reports.ts';

const NAMES = ['a', 'b', 'c'];
const urlOf = (name: string): string => `http://10.0.0.${NAMES.indexOf(name) + 1}:2380`;
const idOf = (name: string): bigint => memberId([urlOf(name)], 'etcd-cluster');
const OLD_ID = idOf('c');
/** The cluster ID that etcd derives from the flags, and two random ones. */
const DERIVED = clusterId(NAMES.map(idOf));
const [DRAWN, EARLIER] = [DERIVED ^ (1n << 40n), DERIVED ^ (1n << 41n)];
const NEW_ID = 0xabcn;
const UNUSED = { term: 1, hasData: false };

/** A running peer has a report, or is etcd. */
type Peer = 'down' | 'empty' | 'etcd' | Partial<MemberReport>;

interface Scene {
  readonly a: Peer;
  readonly b: Peer;
  /** The state of the peers from the fifth second on. */
  readonly later?: Pick<Scene, 'a' | 'b'>;
  /** The cluster ID of the running peers; by default {@link DERIVED}. */
  readonly cluster?: bigint;
  /** The cluster ID that `a` proposes while it is empty. */
  readonly proposed?: bigint;
  /** The name of `b` resolves to the address of `a`. */
  readonly isStale?: boolean;
  /** Members with client URLs. */
  readonly published?: readonly string[];
  /** `c` was added with `member add`, and has no name yet. */
  readonly isAdded?: boolean;
  /** The running cluster consists of `a` and `b`. */
  readonly isUnlisted?: boolean;
  /** The running peers have joined with an empty log, and know no members yet. */
  readonly isJoining?: boolean;
  readonly autoJoinUrls?: readonly string[];
  readonly clusterOfB?: bigint;
  readonly hasLeader?: boolean;
  readonly disks?: Partial<LocalDisks>;
  /** How long `/members` takes; the test gives the member ten times as long. */
  readonly responseMs?: number;
}

/** Starts the empty member `c`, and gives it ten seconds. */
async function start(scene: Scene) {
  const { published = [], hasLeader = true, isAdded = false } = scene;
  const members = NAMES.slice(0, scene.isUnlisted === true ? 2 : 3).map(
    (name): ClusterMember => ({
      id: memberId([urlOf(name)], 'etcd-cluster'),
      name: isAdded && name === 'c' ? '' : name,
      peerURLs: [urlOf(name)],
      clientURLs: published.includes(name) ? ['http://client'] : [],
      isLearner: false,
    }),
  );
  const nameAt = (url = ''): 'a' | 'b' =>
    url === urlOf('a') || scene.isStale === true ? 'a' : 'b';
  const peerAt = (url?: string): Peer =>
    ((scheduler.monotonicMs() >= 5000 && scene.later) || scene)[nameAt(url)];
  const fail = (code: RpcError['code']) => Promise.reject(new RpcError(code, 'no'));
  const scheduler = new SimScheduler(new SeededRandom(1));
  const seen = {
    outcome: 'waits' as unknown,
    cluster: 0n,
    rejoins: 0,
    texts: new Set<string>(),
    log: '',
  };
  const log = (_: string, fields?: object): void => {
    seen.log += JSON.stringify(fields);
  };
  const defaults = (await load({})).config;
  const config = {
    ...defaults,
    selfHealing: { ...defaults.selfHealing, autoJoinUrls: scene.autoJoinUrls ?? [] },
    name: 'c',
    initialCluster: NAMES.map((name) => `${name}=${urlOf(name)}`).join(),
    initialAdvertisePeerUrls: [parseMemberUrl(urlOf('c'))],
  };
  const rejoin = new Rejoin(config, {
    scheduler,
    logger: { debug: log, info: log, warn: log, error: log, fatal: log, contained: failTest },
    clock: scheduler,
    onBootstrapNeeded: () => assert.fail('c is not the creator'),
    random: new SeededRandom(1),
    names: {
      address: (host) => Promise.resolve(host),
      services: () => Promise.resolve([]),
      pause: () => Promise.resolve(),
    },
    discover: () => fail('Unavailable'),
    disks: { hasWal: () => false, unmounted: () => [], rehearse: () => undefined, ...scene.disks },
    remote: {
      cluster: async (url, timeoutMs) => {
        const { responseMs = 0, cluster = DERIVED, clusterOfB = cluster } = scene;
        await sleep(scheduler, Math.min(timeoutMs, responseMs));
        if (peerAt(url) === 'down' || peerAt(url) === 'empty' || timeoutMs < responseMs)
          return fail('Unavailable');
        return {
          id: nameAt(url) === 'b' ? clusterOfB : cluster,
          members: scene.isJoining === true ? [] : members,
        };
      },
      versions: () => fail('Unavailable'),
    },
    peerCallerFor: () => (to, name, text) => {
      const peer = peerAt(to.peerURLs[0]);
      if (peer === 'down') return fail('Unavailable');
      if (name === 'rejoin') seen.texts.add(`${to.name} ${text}`);
      if (name === 'join') seen.texts.add(`join ${text}`);
      if (peer === 'etcd') return fail('Unimplemented');
      const id = hexId(idOf(nameAt(to.peerURLs[0])));
      const empty = { member: id, cluster: hexId(scene.proposed ?? DRAWN) };
      if (name === 'report')
        return Promise.resolve(
          JSON.stringify(peer === 'empty' ? empty : { ...REPORT, id, ...peer }),
        );
      seen.rejoins++;
      return hasLeader ? Promise.resolve(hexId(NEW_ID)) : fail('Unavailable');
    },
  });
  rejoin.planEmptyStart().then(
    (plan) => Object.assign(seen, { outcome: plan?.member, cluster: plan?.cluster }),
    (error: unknown) => (seen.outcome = error),
  );
  scheduler.every(500, () => undefined);
  while (scheduler.monotonicMs() < Math.max(10_000, 10 * (scene.responseMs ?? 0)))
    await scheduler.step();
  return { ...seen, rejoin };
}

describe('Rejoin: an empty member with auto-rejoin', () => {
  it('HEAL-I5: if all peers are empty, echoes the proposed cluster ID and waits for the first member to bootstrap', async () => {
    const { outcome, log, rejoin } = await start({ a: 'empty', b: 'empty' });
    const report = {
      member: hexId(OLD_ID),
      cluster: hexId(DRAWN),
      nonce: '',
      permitsBootstrap: false,
    };
    assert.deepEqual([outcome, rejoin.report()], ['waits', JSON.stringify(report)]);
    assert.match(log, /waiting for a to create the cluster/);
  });

  it('HEAL-I5: after a peer has seen an election, keeps its member ID only if it saw that cluster ID proposed', async () => {
    const scene = { a: 'empty', b: 'down', later: { a: {}, b: {} } } as const;
    const expected = await start({ ...scene, cluster: DRAWN });
    assert.deepEqual([expected.outcome, expected.cluster], [OLD_ID, DRAWN]);
    assert.equal(expected.rejoin.report(), undefined);
    assert.equal((await start({ ...scene, cluster: EARLIER })).outcome, NEW_ID);
    assert.equal((await start({ a: {}, b: 'empty', hasLeader: false })).outcome, 'waits');
  });

  it('HEAL-I5: adopts the cluster ID of a peer that has bootstrapped, if no peer has data', async () => {
    const { outcome, cluster } = await start({ a: 'empty', b: UNUSED, cluster: EARLIER });
    assert.deepEqual([outcome, cluster], [OLD_ID, EARLIER]);
    assert.equal((await start({ a: 'empty', b: 'etcd' })).cluster, DERIVED);
    assert.equal((await start({ a: UNUSED, b: UNUSED, clusterOfB: EARLIER })).outcome, 'waits');
  });

  it('HEAL-I5: does not bootstrap if the only running peer has joined a cluster but received nothing', async () => {
    const scene = { a: 'empty', b: UNUSED, cluster: EARLIER, isJoining: true } as const;
    assert.equal((await start(scene)).outcome, 'waits');
  });

  it('HEAL-I5: does not bootstrap if a restored peer has not yet seen an election', async () => {
    const a = { ...UNUSED, hasData: true };
    assert.equal((await start({ a, b: 'empty', hasLeader: false })).outcome, 'waits');
  });

  it('HEAL-I5: a peer is down, or another has its address -> waits, and logs it', async () => {
    for (const scene of [
      { a: UNUSED, b: 'down' },
      { a: UNUSED, b: UNUSED, isStale: true },
      { a: 'empty', b: 'empty', isStale: true },
    ] as const) {
      const { outcome, log } = await start(scene);
      assert.equal(outcome, 'waits');
      assert.match(
        log,
        scene.b === 'down' ? /no response from b; http:\S+: \w/ : /no response from b[;"]/,
      );
    }
  });

  it('peers from two different bootstraps -> requests no replacement', async () => {
    const { outcome, rejoins } = await start({ a: {}, b: {}, clusterOfB: EARLIER });
    assert.deepEqual([outcome, rejoins], ['waits', 0]);
  });

  it('slow responses -> timeouts grow until the member rejoins with a new ID', async () => {
    assert.equal((await start({ a: {}, b: {}, responseMs: 8000 })).outcome, NEW_ID);
  });

  it('etcd peers -> a late member starts if both respond and neither has seen it', async () => {
    assert.equal((await start({ a: 'etcd', b: 'etcd', published: ['a'] })).outcome, OLD_ID);
    assert.equal((await start({ a: 'etcd', b: 'down', published: ['a'] })).outcome, 'waits');
    assert.equal((await start({ a: 'etcd', b: 'etcd', published: ['c'] })).outcome, 'waits');
  });

  it('the rejoin request has the member ID, also for a peer that has sent no report', async () => {
    const { texts } = await start({ a: {}, b: 'etcd', published: ['c'] });
    const request = JSON.stringify({ urls: urlOf('c'), id: hexId(OLD_ID) });
    assert.deepEqual([...texts], [`a ${request}`, `b ${request}`]);
  });

  it('an added member keeps its ID, unless a peer has seen it start', async () => {
    assert.equal((await start({ a: {}, b: {}, isAdded: true })).outcome, OLD_ID);
    const a = { mountPoints: { [hexId(OLD_ID)]: [] } };
    assert.equal((await start({ a, b: {}, isAdded: true })).outcome, NEW_ID);
  });

  it('HEAL-I9: an unmounted or unwritable disk -> does not request its removal', async () => {
    const a = { mountPoints: { [hexId(OLD_ID)]: ['/mnt/etcd'] } };
    const late = await start({ a, b: {}, disks: { unmounted: (expected) => expected } });
    assert.deepEqual([late.outcome, late.rejoins], ['waits', 0]);
    assert.match(late.log, /no volume is mounted at \/mnt\/etcd.* member replace/);
    const error = new FileError('FILE_NO_PERMISSION', { path: '/data', message: 'denied' });
    const rehearse = (): void => {
      throw error;
    };
    const denied = await start({ a: {}, b: {}, disks: { rehearse } });
    assert.deepEqual([denied.outcome, denied.rejoins], [error, 0]);
  });

  it('does not report itself as empty while a volume in fstab is unmounted', async () => {
    const disks = { unmounted: () => ['/mnt/etcd'] };
    const { outcome, rejoin, log } = await start({ a: 'empty', b: 'empty', disks });
    assert.deepEqual([outcome, rejoin.report()], ['waits', undefined]);
    assert.match(log, /remove it from \/etc\/fstab/);
  });
});

describe('Rejoin: an empty member that the running cluster does not list', () => {
  const scene = { a: {}, b: {}, isUnlisted: true, autoJoinUrls: NAMES.map(urlOf) };

  it('HEAL-I12: asks to be added and starts with the assigned ID, if its URL is in --auto-join-urls', async () => {
    const { outcome, texts } = await start(scene);
    assert.deepEqual([outcome, [...texts]], [NEW_ID, [`join ${urlOf('c')}`]]);
    const waiting = await start({ ...scene, hasLeader: false });
    assert.equal(waiting.outcome, 'waits');
    assert.match(waiting.log, /no leader has agreed to add it as a learner/);
  });

  it('HEAL-I12: fails to start if its URL is not in --auto-join-urls', async () => {
    const { outcome, rejoins } = await start({ ...scene, autoJoinUrls: [urlOf('a')] });
    assert.match(String(outcome), /run etcdctl member add/);
    assert.equal(rejoins, 0);
  });

  it('HEAL-I12: a smaller cluster is still forming -> does not bootstrap another', async () => {
    const smaller = clusterId([idOf('a'), idOf('b')]);
    const changes = { ...scene, cluster: smaller, proposed: smaller, b: 'empty' } as const;
    const { outcome, log } = await start({ ...changes, a: UNUSED });
    assert.equal(outcome, 'waits');
    assert.match(log, /all members need the same --initial-cluster/);
    assert.equal((await start({ ...changes, a: 'empty', later: scene })).outcome, NEW_ID);
  });

  it('peers in different clusters, or an unwritable disk -> does not request to join', async () => {
    const split = await start({ ...scene, clusterOfB: 8n });
    assert.deepEqual([split.outcome, split.rejoins], ['waits', 0]);
    const error = new FileError('FILE_NO_PERMISSION', { path: '/data', message: 'denied' });
    const rehearse = (): void => {
      throw error;
    };
    const denied = await start({ ...scene, disks: { rehearse } });
    assert.deepEqual([denied.outcome, denied.rejoins], [error, 0]);
  });
});
