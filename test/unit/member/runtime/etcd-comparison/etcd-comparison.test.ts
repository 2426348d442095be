import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { HashRequest } from '../../../../../src/member/runtime/corruption/peer-hashes.ts';
import type { Evidence } from '../../../../../src/member/runtime/divergence/judge.ts';
import { comparisonReport } from '../../../../../src/member/runtime/etcd-comparison/comparison-report.ts';
import {
  EtcdComparison,
  ROUND_INTERVAL_MS,
} from '../../../../../src/member/runtime/etcd-comparison/etcd-comparison.ts';
import type { HealthConditions } from '../../../../../src/member/runtime/health/conditions.ts';
import { MemberEvents } from '../../../../../src/member/runtime/member-events.ts';
import type { LocalHash } from '../../../../../src/mvcc/index.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { clusterOf } from '../../../../support/server/hash-comparison.ts';

/** Member 1 of three. Member 2 is a follower that runs etcd, and member 3 leads, and runs etcd-ts. */
function mixed(rowBytes = 1000) {
  let nowMs = 0;
  const etcd = {
    runsEtcd: true,
    activeSince: 0,
    servesReads: true,
    requests: [] as number[],
    response: { currentRevision: 10, hash: 7, compactRevision: -1, hashRevision: 0 },
    onRequest: (): void => undefined,
  };
  const store = {
    rowBytes,
    rowCount: 1,
    currentRevision: 10,
    compactRevision: -1,
    compactionHashes: [] as LocalHash[],
    isComparable: true,
    scanHashKv: async (revision: number) => ({ ...store, revision, hash: 7 }),
  };
  const raft = { leader: 3n, appliedIndex: 1 };
  const [events, logger] = [new MemberEvents(), new RecordingLogger()];
  const conditions: HealthConditions = {};
  const keeper = { trust: 'trusted', isDiverged: false };
  /** The evidence of each question to all voters. */
  const weighed: string[] = [];
  const weighHashes = (_: unknown, evidence: readonly Partial<Evidence>[]) =>
    weighed.push(evidence.map((one) => Object.values(one).join(' ')).join('; '));
  const member = {
    store,
    raft,
    cluster: clusterOf(3),
    health: { peers: new Map([[2n, etcd]]) },
    clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
    linearizable: ({ run }: { run: () => void }) => run(),
  };
  const comparison = new EtcdComparison(
    { compactionBatchLimit: 1000, compactionSleepIntervalMs: 10 },
    {
      member: member as never,
      divergence: { keeper, weighHashes } as never,
      events,
      conditions,
      logger,
      activeSince: () => etcd.activeSince,
      readAtPeer: async () => etcd.servesReads,
      fetchPeerVersions: (_, done) => done(['3.6.0']),
      remoteHashes: {
        hashAt: async (_: string, { revision }: HashRequest) => {
          etcd.requests.push(revision);
          etcd.onRequest();
          return etcd.response;
        },
      },
    },
  );
  comparison.start({ atFixedRate: () => undefined } as never);
  const next = async ({ applies = true, afterMs = ROUND_INTERVAL_MS } = {}): Promise<number[]> => {
    nowMs += afterMs;
    if (applies) raft.appliedIndex++;
    await comparison.run();
    return [comparison.counts.equal, comparison.counts.different];
  };
  const compact = (revision: number): void => {
    const { compactRevision } = store;
    const isAccepted = revision <= store.currentRevision;
    if (isAccepted) store.compactRevision = revision;
    events.requestApplied.emit({ kind: 'compaction', request: { revision } } as never);
    if (!isAccepted) return;
    store.compactionHashes.push({ revision, compactRevision, hash: 7, isComparable: true });
  };
  const errors = () => logger.lines.filter(({ level }) => level === 'error');
  const wait = (ms: number): void => void (nowMs += ms);
  return {
    wait,
    comparison,
    member,
    etcd,
    store,
    conditions,
    next,
    compact,
    errors,
    keeper,
    weighed,
  };
}

describe('EtcdComparison', () => {
  it('equal data -> counted, and an idle member requests nothing more', async () => {
    const { etcd, next } = mixed();
    assert.deepEqual(await next(), [1, 0]);
    await next({ applies: false });
    await next({ afterMs: 0, applies: false });
    assert.deepEqual(etcd.requests, [0]);
  });

  it('a slow scan -> the report shows the pause, and later writes are overdue until it ends', async () => {
    const { comparison, etcd, store, next, wait } = mixed();
    const report = () => comparisonReport(comparison, { isLearner: true, difference: undefined });
    etcd.onRequest = () => wait(3000);
    await next();
    etcd.onRequest = () => undefined;
    assert.match(report(), /^comparing: +paused/m);
    assert.match(
      report(),
      /^last result: +equal, .* at revision 10\npaused until: +1970-01-01T00:10:18Z/m,
    );
    store.currentRevision = etcd.response.currentRevision = 11;
    await next();
    assert.deepEqual([await next(), comparison.overdueMs], [[1, 0], ROUND_INTERVAL_MS]);
    assert.deepEqual([await next({ afterMs: 600_000 }), comparison.overdueMs], [[2, 0], 0]);
    assert.doesNotMatch(report(), /paus/);
    etcd.activeSince = 1;
    assert.match(report(), /^compared: +nothing: it is not connected/m);
  });

  for (const change of [{ hash: 8 }, { currentRevision: 9 }, { currentRevision: 11 }]) {
    it(`COMPARE-I3: ${JSON.stringify(change)} -> logged once, until a later hash is equal`, async () => {
      const { etcd, store, conditions, next, errors } = mixed();
      Object.assign(etcd.response, change);
      await next();
      assert.deepEqual(await next(), [0, 2]);
      assert.deepEqual(
        errors().map(({ fields }) => fields['revision']),
        [10],
      );
      assert.match(conditions.comparison ?? '', /: m at revision 10$/);
      store.currentRevision = 12;
      Object.assign(etcd.response, { hash: 7, currentRevision: 12 });
      assert.deepEqual(await next(), [1, 2]);
      assert.equal(conditions.comparison, undefined);
    });
  }

  it('COMPARE-I2: a peer that cannot catch up is not asked', async () => {
    const { etcd, next } = mixed();
    etcd.servesReads = false;
    await next();
    assert.deepEqual(etcd.requests, []);
  });

  it('COMPARE-I2: writes during the request, or hashes of other rows, are no difference', async () => {
    const { etcd, store, next } = mixed();
    etcd.onRequest = () => void (store.currentRevision = 20);
    etcd.response.currentRevision = 15;
    assert.deepEqual(await next(), [1, 0]);
    Object.assign(etcd.response, { currentRevision: 20, hash: 8, compactRevision: 3 });
    assert.deepEqual(await next(), [1, 0]);
    Object.assign(store, { compactRevision: 3, isComparable: false });
    assert.deepEqual(await next(), [1, 0]);
  });

  it("a large database -> a compaction's hash is compared, and then brings the peer's revision", async () => {
    const { comparison, etcd, store, next, compact } = mixed(1e9);
    await next();
    const report = comparisonReport(comparison, { isLearner: true, difference: undefined });
    assert.match(report, /^comparing: +nothing: .* no compaction/m);
    compact(5);
    assert.deepEqual(await next({ afterMs: 180_000 }), [1, 0]);
    assert.deepEqual(await next(), [1, 0]);
    store.currentRevision++;
    assert.deepEqual(await next(), [1, 1]);
    etcd.response.currentRevision++;
    await next();
    assert.deepEqual([...comparison.differing], [[2n, 11]], 'the old hash proves nothing');
    assert.deepEqual(etcd.requests, [5, 5, 5, 5]);
  });

  it("the leader is asked for the last compaction's hash only if the follower had stored it", async () => {
    for (const [compactRevision, requests] of [
      [-1, [5, 5]],
      [5, [5]],
    ] as const) {
      const { member, etcd, next, compact } = mixed(1e9);
      member.health.peers.set(3n, etcd);
      await next();
      compact(5);
      etcd.response.compactRevision = compactRevision;
      await next({ afterMs: 180_000 });
      assert.deepEqual(etcd.requests, requests);
    }
  });

  it('etcd compacts at a revision that this member lacks -> found, unless the request could start a scan', async () => {
    for (const [ownRevision, counts] of [
      [10, [0, 1]],
      [11, [0, 0]],
    ] as const) {
      const { etcd, store, next, compact } = mixed(1e9);
      await next();
      compact(11);
      etcd.response.currentRevision = ownRevision + 1;
      await next();
      assert.deepEqual(etcd.requests, []);
      store.currentRevision = ownRevision;
      assert.deepEqual(await next({ afterMs: 180_000 }), counts);
    }
  });

  it('a peer that has reconnected is not asked for the last compaction', async () => {
    const { etcd, next, compact } = mixed(1e9);
    await next();
    compact(5);
    etcd.activeSince++;
    await next({ afterMs: 180_000 });
    await next({ afterMs: 180_000 });
    assert.deepEqual(etcd.requests, []);
  });

  it('COMPARE-I3: after a reconnection, the equal hash of an older compaction ends no finding', async () => {
    const { comparison, etcd, store, next, compact } = mixed(1e9);
    await next();
    compact(3);
    await next({ afterMs: 60_000 });
    compact(5);
    Object.assign(etcd.response, { hash: 8, compactRevision: 3 });
    assert.deepEqual(await next({ afterMs: 60_000 }), [1, 1]);
    etcd.activeSince++;
    Object.assign(etcd.response, { hash: 7, compactRevision: -1 });
    await next({ afterMs: 60_000 });
    assert.deepEqual([etcd.requests, store.compactRevision], [[3, 5, 3], 5]);
    assert.deepEqual([...comparison.differing], [[2n, 5]]);
  });

  it('a peer that differed, and now runs etcd-ts, is left to the divergence check', async () => {
    const { comparison, etcd, next } = mixed();
    etcd.response.hash = 8;
    await next();
    etcd.runsEtcd = false;
    await next();
    assert.equal(comparison.differing.size, 0);
  });
});

describe('COMPARE-I4: the evidence for a verdict', () => {
  /** The leader runs etcd too, and has the follower's data. */
  function besideEtcd(rowBytes?: number) {
    const world = mixed(rowBytes);
    world.member.health.peers.set(3n, world.etcd);
    return world;
  }

  it('a follower differs -> the leader is asked for the same revision, until the member is outvoted', async () => {
    const { etcd, next, keeper, weighed } = besideEtcd();
    await next();
    assert.deepEqual([etcd.requests.splice(0), weighed], [[0], []]);
    etcd.response.currentRevision = 11;
    await next();
    assert.deepEqual(etcd.requests.splice(0), [0, 11]);
    assert.deepEqual(weighed, ['2 differs 11,-1,7; 3 differs 11,-1,7']);
    await next({ applies: false });
    assert.deepEqual(etcd.requests.splice(0), [0, 11]);
    Object.assign(keeper, { trust: 'outvoted', isDiverged: true });
    await next();
    assert.deepEqual([etcd.requests, weighed.length], [[0], 2]);
  });

  it('a learner asks no leader to scan, and weighs nothing', async () => {
    const { etcd, member, next, weighed } = besideEtcd();
    Object.defineProperty(member.cluster, 'isLearner', { value: true });
    etcd.response.hash = 8;
    assert.deepEqual([await next(), etcd.requests, weighed], [[0, 1], [0], []]);
  });

  it('a large database -> only stored hashes, and only a later one ends the verdict', async () => {
    const { etcd, store, next, compact, keeper, weighed } = besideEtcd(1e9);
    Object.assign(keeper, { trust: 'outvoted', isDiverged: true });
    await next();
    compact(5);
    await next({ afterMs: 600_000 });
    assert.deepEqual([etcd.requests.splice(0), weighed], [[5, 5], []]);
    store.currentRevision = 12;
    Object.assign(etcd.response, { currentRevision: 12, compactRevision: 5 });
    compact(11);
    await next({ afterMs: 600_000 });
    assert.deepEqual([...new Set(etcd.requests)], [11]);
    assert.equal(weighed[0], '2 same; 3 same');
  });

  it('a tie, and only the leader runs etcd -> it is asked for a short scan', async () => {
    const { etcd, member, next, keeper, weighed } = mixed();
    member.raft.leader = 2n;
    await next();
    assert.deepEqual(etcd.requests, []);
    keeper.trust = 'tied';
    await next();
    assert.deepEqual([etcd.requests, weighed], [[0], ['2 same']]);
  });
});
