import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FileError } from '../../../../src/base/ports/file-system.ts';
import { RpcError } from '../../../../src/grpc/index.ts';
import { memberId } from '../../../../src/server/cluster/ids.ts';
import { type ClusterMember, hexId } from '../../../../src/server/cluster/member.ts';
import { parseMemberUrl } from '../../../../src/server/config/member-url.ts';
import type { MemberReport } from '../../../../src/server/self-healing/member-report.ts';
import { type LocalDisks, Rejoin } from '../../../../src/server/self-healing/rejoin.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../sim/sim-scheduler.ts';
import { load } from '../../../support/config-sources.ts';
import { REPORT } from '../../../support/server/member-reports.ts';

const NAMES = ['a', 'b', 'c'];
const urlOf = (name: string): string => `http://10.0.0.${NAMES.indexOf(name) + 1}:2380`;
const OLD_ID = memberId([urlOf('c')], 'etcd-cluster');
const NEW_ID = 0xabcn;

/** A running peer has a report, or is etcd. */
type Peer = 'down' | 'empty' | 'etcd' | Partial<MemberReport>;

interface Scene {
  readonly a: Peer;
  readonly b: Peer;
  /** Members with client URLs. */
  readonly published?: readonly string[];
  /** `c` was added with `member add`, and has no name yet. */
  readonly isAdded?: boolean;
  /** The running cluster consists of `a` and `b`. */
  readonly isUnlisted?: boolean;
  readonly autoJoinUrls?: readonly string[];
  /** Of `b`; that of `a` is 7. */
  readonly clusterOfB?: bigint;
  /** The size that empty peers report. */
  readonly emptySize?: number;
  readonly hasLeader?: boolean;
  readonly disks?: Partial<LocalDisks>;
  readonly electionTicks?: number;
  /** How long `/members` takes. */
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
  const peerAt = (url: string | undefined): Peer => (url === urlOf('a') ? scene.a : scene.b);
  const fail = (code: RpcError['code']) => Promise.reject(new RpcError(code, 'no'));
  const scheduler = new SimScheduler(new SeededRandom(1));
  const seen = { outcome: 'waits' as unknown, rejoins: 0, texts: new Set<string>(), log: '' };
  const log = (_: string, fields?: object): void => {
    seen.log += JSON.stringify(fields);
  };
  const defaults = (await load({})).config;
  const config = {
    ...defaults,
    selfHealing: { ...defaults.selfHealing, autoJoinUrls: scene.autoJoinUrls ?? [] },
    name: 'c',
    electionTicks: scene.electionTicks ?? defaults.electionTicks,
    initialCluster: NAMES.map((name) => `${name}=${urlOf(name)}`).join(),
    initialAdvertisePeerUrls: [parseMemberUrl(urlOf('c'))],
  };
  const rejoin = new Rejoin(config, {
    scheduler,
    logger: { debug: log, info: log, warn: log, error: log, fatal: log },
    nonce: 'own',
    names: {
      address: (host) => Promise.resolve(host),
      services: () => Promise.resolve([]),
      pause: () => Promise.resolve(),
    },
    discover: () => fail('Unavailable'),
    disks: { hasWal: () => false, unmounted: () => [], rehearse: () => undefined, ...scene.disks },
    remote: {
      cluster: (url, timeoutMs) =>
        peerAt(url) === 'down' || peerAt(url) === 'empty' || timeoutMs < (scene.responseMs ?? 0)
          ? fail('Unavailable')
          : Promise.resolve({ id: url === urlOf('b') ? (scene.clusterOfB ?? 7n) : 7n, members }),
      versions: () => fail('Unavailable'),
    },
    askIn: () => (to, name, text) => {
      const peer = peerAt(to.peerURLs[0]);
      if (peer === 'down') return fail('Unavailable');
      if (name === 'rejoin') seen.texts.add(`${to.name} ${text}`);
      if (name === 'join') seen.texts.add(`join ${text}`);
      if (peer === 'etcd') return fail('Unimplemented');
      if (name === 'report')
        return Promise.resolve(
          JSON.stringify(
            peer === 'empty' ? { nonce: to.name, size: scene.emptySize } : { ...REPORT, ...peer },
          ),
        );
      seen.rejoins++;
      return hasLeader ? Promise.resolve(hexId(NEW_ID)) : fail('Unavailable');
    },
  });
  rejoin.planEmptyStart().then(
    (plan) => (seen.outcome = plan?.member),
    (error: unknown) => (seen.outcome = error),
  );
  scheduler.every(500, () => undefined);
  while (scheduler.monotonicMs() < 10_000) await scheduler.step();
  return { ...seen, rejoin };
}

describe('Rejoin: an empty member with auto-repair', () => {
  it('CARE-I5: every peer is empty or has seen no election -> it bootstraps, and keeps their nonces', async () => {
    const { outcome, rejoin } = await start({ a: 'empty', b: { term: 1 } });
    assert.deepEqual([outcome, rejoin.nonces, rejoin.report()], [OLD_ID, ['a'], undefined]);
    assert.equal((await start({ a: 'empty', b: 'etcd' })).outcome, OLD_ID);
  });

  it('peers are 1 s away, over TLS -> it is replaced if the election timeout allows for that', async () => {
    const scene = { a: {}, b: {}, responseMs: 4000 };
    assert.equal((await start({ ...scene, electionTicks: 50 })).outcome, NEW_ID);
    assert.equal((await start(scene)).outcome, 'waits');
  });

  it('CARE-I5: a peer is silent -> it waits, reports that it is empty, and logs for whom and the override', async () => {
    const { outcome, log, rejoin } = await start({ a: 'empty', b: 'down' });
    assert.deepEqual([outcome, rejoin.report()], ['waits', '{"nonce":"own"}']);
    assert.match(log, /no response from b; .*without --auto-repair-interval/);
  });

  it('CARE-I5: a peer has seen an election -> only its own nonce lets it keep its ID, published or not', async () => {
    assert.equal((await start({ a: { nonces: ['own'] }, b: 'down' })).outcome, OLD_ID);
    assert.equal((await start({ a: { nonces: ['earlier'] }, b: {} })).outcome, NEW_ID);
    assert.equal((await start({ a: {}, b: 'empty', hasLeader: false })).outcome, 'waits');
  });

  it('peers of etcd -> a late initial member starts if both respond and neither has seen it', async () => {
    assert.equal((await start({ a: 'etcd', b: 'etcd', published: ['a'] })).outcome, OLD_ID);
    assert.equal((await start({ a: 'etcd', b: 'down', published: ['a'] })).outcome, 'waits');
    assert.equal((await start({ a: 'etcd', b: 'etcd', published: ['c'] })).outcome, 'waits');
  });

  it('its request names its ID, but only the URLs for a peer of an earlier version', async () => {
    const { texts } = await start({ a: {}, b: 'etcd', published: ['c'] });
    const request = JSON.stringify({ urls: urlOf('c'), id: hexId(OLD_ID) });
    assert.deepEqual([...texts], [`a ${request}`, `b ${urlOf('c')}`]);
  });

  it('an added member keeps its ID, unless a peer has seen it start', async () => {
    assert.equal((await start({ a: {}, b: {}, isAdded: true })).outcome, OLD_ID);
    const a = { mountPoints: { [hexId(OLD_ID)]: [] } };
    assert.equal((await start({ a, b: {}, isAdded: true })).outcome, NEW_ID);
  });

  it('CARE-I9: its volume is not mounted, or its disk cannot be written -> nobody is asked to remove it', async () => {
    const a = { mountPoints: { [hexId(OLD_ID)]: ['/mnt/etcd'] } };
    const late = await start({ a, b: {}, disks: { unmounted: (expected) => expected } });
    assert.deepEqual([late.outcome, late.rejoins], ['waits', 0]);
    assert.match(late.log, /no volume is mounted at \/mnt\/etcd/);
    const error = new FileError('FILE_NO_PERMISSION', { path: '/data', message: 'denied' });
    const rehearse = (): void => {
      throw error;
    };
    const denied = await start({ a: {}, b: {}, disks: { rehearse } });
    assert.deepEqual([denied.outcome, denied.rejoins], [error, 0]);
  });

  it('fstab names a volume that is not mounted -> it does not report that it is empty', async () => {
    const disks = { unmounted: () => ['/mnt/etcd'] };
    const { outcome, rejoin } = await start({ a: 'empty', b: 'empty', disks });
    assert.deepEqual([outcome, rejoin.report()], ['waits', undefined]);
  });
});

describe('Rejoin: an empty member that the running cluster does not list', () => {
  const scene = { a: {}, b: {}, isUnlisted: true, autoJoinUrls: NAMES.map(urlOf) };

  it('CARE-I12: --auto-join-urls lists it -> it asks to be added, and starts with that ID', async () => {
    const { outcome, texts } = await start(scene);
    assert.deepEqual([outcome, [...texts]], [NEW_ID, [`join ${urlOf('c')}`]]);
    const waiting = await start({ ...scene, hasLeader: false });
    assert.equal(waiting.outcome, 'waits');
    assert.match(waiting.log, /no leader has agreed to add it as a learner/);
  });

  it('CARE-I12: the flag does not list it -> it fails to start', async () => {
    const { outcome, rejoins } = await start({ ...scene, autoJoinUrls: [urlOf('a')] });
    assert.match(String(outcome), /run etcdctl member add/);
    assert.equal(rejoins, 0);
  });

  it('CARE-I12: the smaller cluster has seen no election yet -> it does not bootstrap a second one', async () => {
    const { outcome } = await start({ ...scene, a: { term: 1 }, b: 'empty', hasLeader: false });
    assert.equal(outcome, 'waits');
  });

  it('CARE-I12: its peers wait with, or have bootstrapped, a smaller cluster -> no second one', async () => {
    const waiting = await start({ ...scene, a: 'empty', b: 'empty', emptySize: 2 });
    assert.deepEqual(
      [waiting.outcome, waiting.rejoin.report()],
      ['waits', '{"nonce":"own","size":3}'],
    );
    assert.match(waiting.log, /a, b started with another --initial-cluster/);
    assert.equal((await start({ ...scene, a: { nonces: ['own'] } })).outcome, NEW_ID);
  });

  it('no peer runs -> it bootstraps or waits, as without the flag', async () => {
    assert.equal((await start({ ...scene, a: 'empty', b: 'empty' })).outcome, OLD_ID);
    assert.equal((await start({ ...scene, a: 'down', b: 'empty' })).outcome, 'waits');
  });

  it('its peers are in different clusters, or its disk cannot be written -> it asks nobody', async () => {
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
