/** A running member replaces its state with a snapshot from the leader. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { Callers } from '../../../../src/member/api/callers.ts';
import { rangeStreamMethod } from '../../../../src/member/api/range-stream.ts';
import { MvccError } from '../../../../src/mvcc/index.ts';
import {
  AlarmRequest,
  AlarmType,
  CompactionRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  Message,
  MessageType,
  RangeRequest,
  RangeResponse,
  Snapshot,
  SnapshotMetadata,
  SnapshotRequest,
  WatchCreateRequest,
  WatchRequest,
} from '../../../../src/pb/index.ts';
import { mvccSeries } from '../../../../src/server/metrics-page/mvcc-series.ts';
import { FakeSink } from '../../../support/core/watch/fake-sink.ts';
import { FakeBidiCall, type FakeUnaryCall } from '../../../support/server/fake-calls.ts';
import {
  assertEqual,
  call,
  lagging,
  writeMany,
  writeTxn,
} from '../../../support/server/installs.ts';
import { MemberPair } from '../../../support/server/member-pair.ts';
import { merged, takeChunks } from '../../../support/server/range-streams.ts';
import { SERVICE_OPTIONS } from '../../../support/server/sim-services.ts';

const SNAP = '/data/member/snap';
const KV = '/data/member/kv';

/** `passed` stays pending until the test calls `open`. */
function gate(): { readonly passed: Promise<void>; open(): void } {
  let open = (): void => undefined;
  const passed = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { passed, open: () => open() };
}

describe('install: a snapshot from the leader', () => {
  for (const format of ['bbolt', 'rows'] as const) {
    it(`INSTALL-I1: the entries that a follower needs are compacted -> it installs a snapshot (${format}), and catches up`, async () => {
      const pair = await lagging();
      const { follower } = pair;
      const staging = gate();
      follower.beforeStage = () => staging.passed;
      pair.format = format;
      pair.isCut = false;
      await pair.until(() => follower.member.meters.isInstalling);
      staging.open();
      await assertEqual(pair);
      assert.equal(pair.snapshotsSent, 1);
      const { isInstalling, receivedSnapshots, receivedSnapshotSyncs } = follower.member.meters;
      assert.equal(isInstalling, false);
      assert.deepEqual(
        [receivedSnapshots.seconds.count, receivedSnapshotSyncs.seconds.count],
        [1, 1],
      );
      // A learner does not slow the leader down, and must stay within its five catch-up entries.
      for (let round = 0; round < 10; round++) {
        await writeMany(pair, 3);
        await assertEqual(pair);
      }
      await pair.pass(1000);
      assert.deepEqual(follower.disks.files.list(KV), ['2', 'current']);
      const others = follower.disks.files.list(SNAP).filter((name) => !name.endsWith('.snap'));
      assert.deepEqual(others, []);
      await follower.stop();
      await follower.start();
      await assertEqual(pair);
      assert.equal(pair.snapshotsSent, 1);
    });
  }

  it('repeated installs, with local snapshots in between -> the follower matches the leader', async () => {
    const pair = await MemberPair.start(3);
    for (let round = 1; round <= 4; round++) {
      pair.isCut = true;
      await writeMany(pair, 50);
      await pair.pass(500);
      pair.isCut = false;
      await assertEqual(pair);
      assert.equal(pair.snapshotsSent, round);
      await writeMany(pair, round * 11);
    }
    await assertEqual(pair);
  });

  it('INSTALL-I2: reads during an install -> each response is complete, and revisions never decrease', async () => {
    const pair = await MemberPair.start(5);
    const keys = Array.from({ length: 1500 }, (_, n) => `wide/${n}`);
    await writeTxn(pair, keys, 'old');
    await pair.caughtUp();
    pair.isCut = true;
    await writeMany(pair, 40);
    await writeTxn(pair, keys.slice(0, 1400), 'new');
    await pair.pass(500);
    pair.isCut = false;
    const { member } = pair.follower;
    const before = member.store;
    const request = RangeRequest.create({
      key: utf8Bytes('wide/'),
      rangeEnd: utf8Bytes('wide0'),
      serializable: true,
    });
    const reads: FakeUnaryCall[] = [];
    const read = (): void => {
      reads.push(pair.follower.unary('/etcdserverpb.KV/Range', RangeRequest, request));
    };
    // One read each millisecond. Simulated time stands still while there is something to do.
    for (let readMs = 0; member.store === before; await pair.step()) {
      if (pair.time.monotonicMs() === readMs) continue;
      readMs = pair.time.monotonicMs();
      read();
    }
    read();
    await pair.until(() => reads.every(({ isOver }) => isOver));
    const seen = reads.map(({ failure, response = new Uint8Array() }) => {
      assert.equal(failure, undefined);
      const { kvs, header } = RangeResponse.decode(response);
      assert.equal(kvs.length, 1500);
      return header?.revision ?? 0;
    });
    assert.ok(new Set(seen).size >= 2, 'reads saw the old and the new state');
    assert.deepEqual(
      seen,
      seen.toSorted((a, b) => a - b),
    );
    await assertEqual(pair);
  });

  it('INSTALL-I2: an install during a RangeStream -> the stream continues at its original revision', async () => {
    const pair = await MemberPair.start();
    const { follower } = pair;
    const keys = Array.from({ length: 300 }, (_, n) => `wide/${n}`);
    await writeTxn(pair, keys, 'old');
    await pair.caughtUp();
    pair.isCut = true;
    const { store } = follower.member;
    const request = RangeRequest.create({
      key: utf8Bytes('wide/'),
      rangeEnd: utf8Bytes('wide0'),
      serializable: true,
    });
    const expected = await store.range(request);
    assert.ok(!(expected instanceof MvccError));
    // Calls the handler directly, since a learner rejects client streams.
    const callers = new Callers({ trustsCommonNames: false }, follower.member);
    const [, method] = rangeStreamMethod(SERVICE_OPTIONS, follower.member, callers);
    const stream = new FakeBidiCall();
    stream.sendMax = 1;
    if (method.kind === 'server-stream') method.handler(stream, RangeRequest.encode(request));
    await pair.until(() => stream.sent.length === 1);
    await writeTxn(pair, keys, 'new');
    await writeMany(pair, 60);
    pair.isCut = false;
    await assertEqual(pair);
    assert.notEqual(follower.member.store, store);
    const chunks = takeChunks(stream);
    while (!stream.isOver) {
      await pair.step();
      chunks.push(...takeChunks(stream));
    }
    assert.equal(stream.failure, undefined);
    assert.deepEqual(merged(chunks).kvs, expected.kvs);
  });

  it('INSTALL-I3: a snapshot restores leases, alarms, membership, peer URLs and the cluster version', async () => {
    const pair = await MemberPair.start(2);
    const { leader, follower } = pair;
    const grant = (ID: bigint): Promise<void> =>
      call(pair, '/etcdserverpb.Lease/LeaseGrant', LeaseGrantRequest, { ID, TTL: 60 });
    await grant(7n);
    await writeMany(pair, 3, { lease: 7n });
    await pair.caughtUp();
    pair.isCut = true;
    await call(pair, '/etcdserverpb.Lease/LeaseRevoke', LeaseRevokeRequest, { ID: 7n });
    await grant(8n);
    await writeMany(pair, 40, { lease: 8n });
    const alarm = { action: 1, memberID: 1n, alarm: AlarmType.CORRUPT };
    await call(pair, '/etcdserverpb.Maintenance/Alarm', AlarmRequest, alarm);
    const { reconfiguration } = leader.member;
    const moved = ['http://leader.moved:2380'];
    const changes: ((done: () => void) => void)[] = [
      (done) => reconfiguration.updatePeerURLs(1n, moved, done),
      (done) => reconfiguration.add({ ...OTHER, id: 3n, peerURLs: ['http://3:2380'] }, done),
      (done) => reconfiguration.add({ ...OTHER, id: 4n, peerURLs: ['http://4:2380'] }, done),
      (done) => reconfiguration.remove(4n, done),
    ];
    for (const change of changes) await pair.settled(new Promise<void>(change));
    await pair.pass(500);
    const oldLessor = follower.member.lessor;
    pair.isCut = false;
    await assertEqual(pair);
    assert.notEqual(follower.member.lessor, oldLessor);
    assert.deepEqual(follower.member.lessor.keys(8n), leader.member.lessor.keys(8n));
    assert.ok(follower.member.alarms.has(1n, AlarmType.CORRUPT));
    assert.deepEqual(
      [...follower.peers],
      [
        [1n, moved],
        [3n, ['http://3:2380']],
      ],
    );
    assert.ok(follower.member.cluster.isRemoved(4n));
    assert.equal(follower.ends?.isRemoved(4n), true);
    assert.equal(follower.member.cluster.version, leader.member.cluster.version);
  });

  it('INSTALL-I4: counters are not reset, and gauges report the new state', async () => {
    const pair = await MemberPair.start(4);
    const { member } = pair.follower;
    await writeMany(pair, 5);
    await pair.caughtUp();
    const { series } = mvccSeries(member);
    const value = (name: string): number => {
      const found = series.find((one) => one.name === name);
      if (found === undefined || found.type === 'histogram' || found.type === 'summary')
        return assert.fail(name);
      return found.read()[0]?.value ?? Number.NaN;
    };
    const puts = value('etcd_mvcc_put_total');
    assert.ok(puts >= 5);
    pair.isCut = true;
    await writeMany(pair, 60);
    await pair.pass(500);
    pair.isCut = false;
    await assertEqual(pair);
    assert.ok(value('etcd_mvcc_put_total') >= puts, 'a counter never falls');
    const revision = member.store.currentRevision;
    assert.equal(value('etcd_debugging_mvcc_current_revision'), revision);
    assert.equal(value('etcd_debugging_mvcc_keys_total'), 7);
    assert.equal(value('etcd_mvcc_db_total_size_in_bytes'), member.size.totalBytes);
    await writeMany(pair, 2);
    await pair.caughtUp();
    assert.ok(value('etcd_mvcc_put_total') > puts);
  });

  it('INSTALL-I5: an install during a snapshot download -> it fails with Unavailable, and a retry succeeds', async () => {
    const pair = await MemberPair.start();
    const { follower } = pair;
    const keys = Array.from({ length: 500 }, (_, n) => `large/${n}`);
    await writeTxn(pair, keys, 'v'.repeat(5000));
    await pair.caughtUp();
    pair.isCut = true;
    await writeMany(pair, 60);
    await pair.pass(500);
    const download = () =>
      follower.stream('/etcdserverpb.Maintenance/Snapshot', SnapshotRequest, {});
    const slow = download();
    slow.sendMax = 1;
    await pair.until(() => slow.sent.length > 0);
    pair.isCut = false;
    await assertEqual(pair);
    await pair.pass(1000);
    assert.deepEqual(follower.disks.files.list(KV), ['2', 'current']);
    slow.sendMax = Infinity;
    slow.take();
    await pair.until(() => slow.isOver);
    assert.deepEqual(slow.failure, {
      code: 'Unavailable',
      message: 'etcdserver: server stopped',
    });
    const next = download();
    await pair.until(() => next.isOver);
    assert.equal(next.failure, undefined);
    await assertEqual(pair);
  });

  it('INSTALL-I6: an install during a local snapshot -> the older, local snapshot is abandoned', async () => {
    const pair = await MemberPair.start(6);
    const { follower } = pair;
    await pair.pass(500);
    follower.isBackendStalled = true;
    await writeMany(pair, 30);
    await pair.caughtUp();
    const triggered = (): number =>
      follower.logger.lines.filter(({ message }) => message === 'triggering snapshot').length;
    assert.equal(triggered(), 1);
    pair.isCut = true;
    await writeMany(pair, 60);
    await pair.pass(500);
    pair.isCut = false;
    await pair.caughtUp();
    const names = (): string[] =>
      follower.disks.files.list(SNAP).filter((name) => name.endsWith('.snap'));
    const installed = names();
    assert.equal(installed.length, 1);
    follower.isBackendStalled = false;
    await pair.pass(1000);
    assert.deepEqual(names(), installed);
    await writeMany(pair, 40);
    await assertEqual(pair);
    await follower.stop();
    await follower.start();
    await assertEqual(pair);
  });

  it('INSTALL-I7: a MsgSnap without its database -> is dropped', async () => {
    const pair = await MemberPair.start();
    const { follower } = pair;
    const metadata = SnapshotMetadata.create({
      index: 1000,
      term: follower.member.raft.term,
      confState: {
        voters: [1n],
        learners: [2n],
        votersOutgoing: [],
        learnersNext: [],
        autoLeave: false,
      },
    });
    const snapshot = Snapshot.create({ metadata });
    const { term } = follower.member.raft;
    const type = MessageType.MsgSnap;
    follower.ends?.events.received([Message.create({ type, from: 1n, to: 2n, term, snapshot })]);
    await writeMany(pair, 5);
    await assertEqual(pair);
    assert.ok(follower.member.raft.lastIndex < 1000);
  });

  it('INSTALL-I12: while a snapshot is in flight -> the later entries follow it, from memory or the WAL', async () => {
    for (const isLarge of [false, true]) {
      const pair = await lagging();
      const sending = gate();
      pair.beforeArrival = () => sending.passed;
      pair.isCut = false;
      await pair.until(() => pair.isSending);
      const value = utf8Bytes('v'.repeat(isLarge ? 50_000 : 10));
      await writeMany(pair, 100, { value });
      await pair.pass(500);
      sending.open();
      await assertEqual(pair);
      assert.equal(pair.snapshotsSent, 1);
      const lines = pair.leader.logger.lines.map(({ message }) => message);
      assert.equal(lines.includes('sending entries from the WAL'), isLarge);
    }
  });

  it('during an install -> apply pauses, and replication continues', async () => {
    const pair = await lagging();
    const { follower, leader } = pair;
    const staging = gate();
    follower.beforeStage = () => staging.passed;
    const applied = follower.member.raft.appliedIndex;
    pair.isCut = false;
    await pair.until(() => follower.member.raft.committedIndex > applied);
    await writeMany(pair, 10);
    await pair.pass(5000);
    assert.equal(follower.member.raft.appliedIndex, applied);
    assert.equal(follower.member.raft.leader, leader.identity.id);
    const { store } = follower.member;
    assert.ok(store.currentRevision < leader.member.store.currentRevision);
    assert.equal(follower.member.raft.lastIndex, leader.member.raft.lastIndex);
    staging.open();
    await assertEqual(pair);
    assert.equal(pair.snapshotsSent, 1);
  });
});

const OTHER = { isLearner: true, name: '', clientURLs: [] };

describe('install: watchers', () => {
  /** Watches all keys on the follower, from `startRevision`. */
  function watchAll(pair: MemberPair, startRevision: number, capacity?: number) {
    const sink = new FakeSink(capacity);
    const stream = pair.follower.member.hub.openStream(sink);
    const key = Uint8Array.of(0);
    const create = WatchCreateRequest.create({ key, rangeEnd: key, startRevision });
    stream.handle(WatchRequest.create({ createRequest: create }));
    pair.follower.member.catchUp.kick();
    const revisions: number[] = [];
    let compacted = 0;
    const take = (): void => {
      for (const response of sink.take()) {
        for (const text of response.events ?? []) revisions.push(Number(/@(\d+)/.exec(text)?.[1]));
        compacted = Math.max(compacted, response.compactRevision ?? 0);
      }
      stream.drained();
      pair.follower.member.catchUp.kick();
    };
    return { revisions, take, compacted: () => compacted };
  }

  const upTo = (first: number, last: number): number[] =>
    Array.from({ length: last - first + 1 }, (_, at) => first + at);

  it('INSTALL-I8: synced, unsynced, slow and future watchers -> get every event once, in order', async () => {
    for (let seed = 1; seed <= 4; seed++) {
      const pair = await MemberPair.start(seed);
      await writeMany(pair, 12);
      await pair.caughtUp();
      const inSync = watchAll(pair, 0);
      const since = pair.follower.member.store.currentRevision + 1;
      const slow = watchAll(pair, since, 1);
      const ahead = watchAll(pair, since + 30);
      await writeMany(pair, 5);
      await pair.caughtUp();
      pair.isCut = true;
      await writeMany(pair, 60);
      await pair.pass(500);
      const behind = watchAll(pair, 2);
      pair.isCut = false;
      const installed = pair.follower.member.store;
      await pair.until(() => {
        if (pair.random.below(5) === 0) inSync.take();
        return pair.follower.member.store !== installed;
      });
      await writeMany(pair, 15);
      await assertEqual(pair);
      const last = pair.follower.member.store.currentRevision;
      const all = [inSync, slow, ahead, behind];
      await pair.until(() => {
        for (const one of all) one.take();
        return all.every(({ revisions }) => revisions.at(-1) === last);
      });
      assert.deepEqual(inSync.revisions, upTo(since, last));
      assert.deepEqual(slow.revisions, upTo(since, last));
      assert.deepEqual(ahead.revisions, upTo(since + 30, last));
      assert.deepEqual(behind.revisions, upTo(2, last));
    }
  });

  it('INSTALL-I8: the snapshot is compacted -> only watchers below its compact revision are cancelled', async () => {
    const pair = await MemberPair.start(7);
    await writeMany(pair, 12);
    await pair.caughtUp();
    const inSync = watchAll(pair, 0);
    pair.isCut = true;
    await writeMany(pair, 60);
    const compactAt = pair.leader.member.store.currentRevision - 20;
    const ahead = watchAll(pair, compactAt);
    const revision = compactAt;
    await call(pair, '/etcdserverpb.KV/Compact', CompactionRequest, { revision, physical: true });
    await pair.pass(500);
    pair.isCut = false;
    await assertEqual(pair);
    const last = pair.follower.member.store.currentRevision;
    await pair.until(() => {
      inSync.take();
      ahead.take();
      return inSync.compacted() > 0 && ahead.revisions.at(-1) === last;
    });
    assert.deepEqual([inSync.revisions, inSync.compacted()], [[], compactAt]);
    assert.deepEqual(ahead.revisions, upTo(compactAt, last));
  });
});

describe('install: stops and failures', () => {
  it('INSTALL-I9: a stop at any step of an install -> the member restarts and catches up', async () => {
    const pair = await lagging();
    const { follower } = pair;
    for (let steps = 0; steps < 400; steps += 13) {
      pair.isCut = false;
      for (let step = 0; step < steps; step++) await pair.step();
      pair.isCut = true;
      await follower.stop();
      assert.deepEqual(follower.fatals, [], `after ${steps} steps`);
      await writeMany(pair, 30);
      await follower.start();
    }
    pair.isCut = false;
    await assertEqual(pair);
  });

  it('INSTALL-I10: a corrupt row in the snapshot -> fatal before the store is replaced; restarts fail too', async () => {
    const pair = await lagging();
    const { leader, follower } = pair;
    const batch = leader.backend.batch();
    batch.put(Bucket.lease, utf8Bytes('12345678'), Uint8Array.of(0xff));
    void batch.commit();
    pair.isCut = false;
    const { store } = follower.member;
    await pair.until(() => follower.fatals.length > 0);
    assert.equal(follower.member.store, store);
    await follower.stop();
    assert.deepEqual(follower.fatals.length, 1);
    const corruption = {
      code: 'BACKEND_CORRUPT',
      message: /a row of bucket lease cannot be decoded/,
    };
    await assert.rejects(Promise.reject(follower.fatals[0]), corruption);
    follower.fatals.length = 0;
    for (let tries = 0; tries < 2; tries++) await assert.rejects(follower.start(), corruption);
    assert.deepEqual(follower.fatals, []);
  });
});
