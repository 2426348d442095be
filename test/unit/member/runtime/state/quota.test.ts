import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import type { Outcome } from '../../../../../src/member/apply/requests.ts';
import { Quota } from '../../../../../src/member/runtime/state/quota.ts';
import {
  AlarmRequest,
  AlarmResponse,
  CompactionRequest,
  CompactionResponse,
  DefragmentRequest,
  DefragmentResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  InternalRaftRequest,
  LeaseGrantRequest,
  PutRequest,
  RangeResponse,
  RequestHeader,
  RequestOp,
  TxnRequest,
} from '../../../../../src/pb/index.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import type { FakeUnaryCall } from '../../../../support/server/fake-calls.ts';
import { answered, put, range, written } from '../../../../support/server/requests.ts';

const QUOTA = 100_000;
const NO_SPACE = {
  code: 'ResourceExhausted',
  message: 'etcdserver: mvcc: database space exceeded',
};
const LARGE = 'x'.repeat(10_000);

async function startMember(quotaBackendBytes = QUOTA): Promise<SimMember> {
  const sim = new SimMember(1, { quotaBackendBytes });
  await sim.start();
  return sim;
}

/** Writes until a put is rejected, and returns the number of successful puts. */
async function fillQuota(sim: SimMember): Promise<number> {
  for (let count = 0; ; count++) {
    const call = put(sim, 'k', LARGE);
    await sim.until(() => call.isOver);
    if (call.failure === undefined) continue;
    assert.deepEqual(call.failure, NO_SPACE);
    return count;
  }
}

async function failure(sim: SimMember, call: FakeUnaryCall): Promise<unknown> {
  await sim.until(() => call.isOver);
  return call.failure;
}

const alarms = (sim: SimMember): unknown[] =>
  sim.member.alarms.list(0).map(({ memberID, alarm }) => [memberID, alarm]);
const ownAlarm = (sim: SimMember): unknown[] => [[sim.member.cluster.localId, 1]];

const alarm = (sim: SimMember, action: number, memberID: bigint): Promise<AlarmResponse> =>
  answered(
    sim,
    sim.unary('/etcdserverpb.Maintenance/Alarm', AlarmRequest, { action, memberID, alarm: 1 }),
    AlarmResponse,
  );

describe('quota: writes that outrun a compaction', () => {
  function compacting() {
    const size = { totalBytes: 1.5 * QUOTA, inUseBytes: 1.5 * QUOTA };
    const state: typeof size & { remaining?: number | undefined } = {
      ...size,
      remaining: QUOTA / 2,
    };
    const quota = new Quota(QUOTA, {
      state: () => ({
        cluster: { localId: 1n, isLearner: false },
        size: state,
        alarms: { has: () => false },
      }),
      bytesAfterCompaction: () => state.remaining,
      writes: { propose: () => assert.fail('unexpected alarm') },
      logger: new RecordingLogger(),
    });
    assert.ok(quota.hasRoomFor(1));
    return { state, quota };
  }

  it('have room until the garbage is collected, and then the quota applies again', () => {
    const { state, quota } = compacting();
    Object.assign(state, { inUseBytes: QUOTA / 2, remaining: undefined });
    // Admission first tries an upper bound of the cost.
    assert.deepEqual([quota.hasRoomFor(QUOTA), quota.hasRoomFor(1)], [false, true]);
    state.totalBytes = QUOTA / 2;
    assert.ok(quota.hasRoomFor(1));
    state.totalBytes = 1.5 * QUOTA;
    assert.ok(!quota.hasRoomFor(1));
  });

  it('have none if the compaction frees too little, or at twice the quota', () => {
    for (const change of [
      { remaining: QUOTA },
      { remaining: undefined },
      { totalBytes: 2 * QUOTA },
    ]) {
      const { state, quota } = compacting();
      Object.assign(state, change);
      assert.ok(!quota.hasRoomFor(1));
    }
  });

  it('NODE-I8: a slow compaction of deleted keys -> new keys may fill the quota, and no more', async () => {
    const sim = new SimMember(1, {
      quotaBackendBytes: QUOTA,
      compactionBatchLimit: 1,
      compactionSleepIntervalMs: 60_000,
    });
    await sim.start();
    for (let n = 0; n < 7; n++) await written(sim, `old${n}`, LARGE);
    const all = { key: utf8Bytes('old'), rangeEnd: utf8Bytes('olf') };
    const deleting = sim.unary('/etcdserverpb.KV/DeleteRange', DeleteRangeRequest, all);
    await answered(sim, deleting, DeleteRangeResponse);
    const revision = await written(sim, 'done', '');
    const compaction = sim.unary('/etcdserverpb.KV/Compact', CompactionRequest, {
      revision,
      physical: false,
    });
    await answered(sim, compaction, CompactionResponse);
    assert.equal(await fillQuota(sim), 9);
    assert.equal(sim.member.store.tasks.length, 1);
    sim.crash('kill');
    await sim.start();
    // The resumed compaction leaves out the deleted keys too.
    const remaining = sim.member.store.compactor.bytesAfterCompaction ?? 0;
    assert.ok(remaining > LARGE.length && remaining < QUOTA, `${remaining} bytes`);
  });

  it('NODE-I8: keys that earlier compactions have removed leave nothing in the estimate', async () => {
    const sim = await startMember();
    const { store } = sim.member;
    for (let round = 0; round < 3; round++) {
      await written(sim, 'gone', 'v');
      const deletion = DeleteRangeRequest.create({ key: utf8Bytes('gone') });
      const deleted = sim.unary('/etcdserverpb.KV/DeleteRange', DeleteRangeRequest, deletion);
      await answered(sim, deleted, DeleteRangeResponse);
      const request = { revision: await written(sim, 'kept', 'v'), physical: true };
      const compaction = sim.unary('/etcdserverpb.KV/Compact', CompactionRequest, request);
      let estimate: number | undefined;
      await sim.until(() => (estimate = store.compactor.bytesAfterCompaction) !== undefined);
      await answered(sim, compaction, CompactionResponse);
      assert.equal(estimate, store.rowBytes);
    }
  });

  for (const history of ['written', 'restored'])
    it(`NODE-I8: a slow compaction keeps most of the ${history} history -> that counts against the quota`, async () => {
      const sim = new SimMember(1, {
        quotaBackendBytes: QUOTA,
        compactionBatchLimit: 1,
        compactionSleepIntervalMs: 60_000,
      });
      await sim.start();
      const revisions = [];
      for (let n = 0; n < 7; n++) revisions.push(await written(sim, 'same', LARGE));
      if (history === 'restored') {
        await sim.stop();
        await sim.start();
      }
      const request = { revision: revisions[2] as number, physical: false };
      const compaction = sim.unary('/etcdserverpb.KV/Compact', CompactionRequest, request);
      await answered(sim, compaction, CompactionResponse);
      // Nine values fit, and five of the seven stay.
      assert.equal(await fillQuota(sim), 4);
      assert.equal(sim.member.store.tasks.length, 1);
    });
});

describe('quota: before a request is proposed', () => {
  it('removed rows whose space is not freed yet -> they do not count, up to a quarter of the quota', () => {
    const hasRoom = (totalBytes: number, inUseBytes: number): boolean => {
      const state = () => ({ size: { totalBytes, inUseBytes } });
      const ports = { state, bytesAfterCompaction: () => undefined, logger: new RecordingLogger() };
      return new Quota(1000, ports as never).hasRoomFor(10);
    };
    assert.deepEqual([hasRoom(989, 989), hasRoom(990, 990)], [true, false]);
    assert.deepEqual([hasRoom(1100, 989), hasRoom(1100, 990)], [true, false]);
    assert.deepEqual([hasRoom(1239, 0), hasRoom(1240, 0)], [true, false]);
  });

  it('NODE-I8: a put would exceed the quota -> raises NOSPACE, fails, and writes nothing', async () => {
    const sim = await startMember();
    assert.ok((await fillQuota(sim)) >= 8);
    assert.deepEqual(alarms(sim), ownAlarm(sim));
    const { currentRevision } = sim.member.store;
    const lastIndex = sim.member.raft.appliedIndex;
    // The alarm is active now, and is not raised again.
    assert.deepEqual(await failure(sim, put(sim, 'k', LARGE)), NO_SPACE);
    assert.equal(sim.member.raft.appliedIndex, lastIndex);
    assert.equal(sim.member.store.currentRevision, currentRevision);
    await sim.stop();
  });

  it('NOSPACE at cluster version 3.6 -> a nested put is proposed only once the alarm is disarmed', async () => {
    const sim = await startMember();
    sim.member.propose('clusterVersionSet', { ver: '3.6.0' }, () => undefined);
    await alarm(sim, 1, 9n);
    const requestPut = PutRequest.create({ key: utf8Bytes('k') });
    const requestTxn = TxnRequest.create({ success: [RequestOp.create({ requestPut })] });
    const txn = TxnRequest.create({ success: [RequestOp.create({ requestTxn })] });
    const send = () => failure(sim, sim.unary('/etcdserverpb.KV/Txn', TxnRequest, txn));
    const { appliedIndex } = sim.member.raft;
    assert.deepEqual(await send(), NO_SPACE);
    assert.equal(sim.member.raft.appliedIndex, appliedIndex);
    await alarm(sim, 2, 9n);
    assert.equal(await send(), undefined);
    assert.deepEqual([sim.member.cluster.version, sim.member.store.currentRevision], ['3.6.0', 2]);
    await sim.stop();
  });

  it('over quota -> puts, txns with a put and lease grants fail; ranges and deletes succeed', async () => {
    const sim = await startMember(1);
    const unary = sim.unary.bind(sim);
    const requestPut = PutRequest.create({ key: utf8Bytes('k') });
    const txn = TxnRequest.create({ failure: [RequestOp.create({ requestPut })] });
    assert.deepEqual(await failure(sim, unary('/etcdserverpb.KV/Txn', TxnRequest, txn)), NO_SPACE);
    const lease = LeaseGrantRequest.create({ TTL: 10 });
    const granting = unary('/etcdserverpb.Lease/LeaseGrant', LeaseGrantRequest, lease);
    assert.deepEqual(await failure(sim, granting), NO_SPACE);
    // The quota is checked before the request itself, whose key is empty.
    assert.deepEqual(await failure(sim, put(sim, '', '')), NO_SPACE);
    await answered(sim, range(sim, 'k'), RangeResponse);
    const deletion = DeleteRangeRequest.create({ key: utf8Bytes('k') });
    const deleting = unary('/etcdserverpb.KV/DeleteRange', DeleteRangeRequest, deletion);
    await answered(sim, deleting, DeleteRangeResponse);
    await sim.stop();
  });

  it('a negative quota -> no limit', async () => {
    const sim = await startMember(-1);
    for (let i = 0; i < 20; i++) await written(sim, 'k', LARGE);
    assert.deepEqual(alarms(sim), []);
    await sim.stop();
  });

  it('after compaction, defragmentation and disarming the alarm -> writes succeed again', async () => {
    const sim = await startMember();
    await fillQuota(sim);
    // Waits for the next size measurement.
    await sim.pass(6000);
    const { currentRevision: revision } = sim.member.store;
    const compaction = CompactionRequest.create({ revision, physical: true });
    const compacting = sim.unary('/etcdserverpb.KV/Compact', CompactionRequest, compaction);
    await answered(sim, compacting, CompactionResponse);
    const { totalBytes, inUseBytes } = sim.member.size;
    assert.ok(totalBytes > 80_000 && inUseBytes < 30_000, `${inUseBytes} of ${totalBytes}`);
    const defragmenting = sim.unary('/etcdserverpb.Maintenance/Defragment', DefragmentRequest, {});
    await answered(sim, defragmenting, DefragmentResponse);
    assert.ok(sim.member.size.totalBytes < 30_000);
    // The alarm stays until someone disarms it.
    assert.deepEqual(await failure(sim, put(sim, 'k', '')), NO_SPACE);
    const { alarms: cleared } = await alarm(sim, 2, sim.member.cluster.localId);
    assert.equal(cleared.length, 1);
    assert.equal(await written(sim, 'k', ''), revision + 1);
    sim.member.size.checkInvariants();
    await sim.stop();
  });
});

describe('quota: when an entry is applied', () => {
  const large = PutRequest.create({ key: utf8Bytes('k'), value: utf8Bytes(LARGE) });

  it('APPLY-I7: over quota -> the put is applied, but fails with NoSpace once the alarm is raised', async () => {
    const sim = await startMember(5000);
    let outcome: Outcome<'put'> | undefined;
    let alarmsThen: unknown[] = [];
    sim.member.propose('put', large, (found) => {
      outcome = found;
      alarmsThen = alarms(sim);
    });
    await sim.until(() => outcome !== undefined);
    assert.equal(outcome?.error?.code, 'SERVER_NO_SPACE');
    assert.deepEqual(alarmsThen, ownAlarm(sim));
    assert.equal(sim.member.store.currentRevision, 2);
    assert.ok(sim.logLines.some(({ message }) => message.includes('raising alarm')));
    await sim.stop();
  });

  it("APPLY-I7: another member's proposal exceeds the local quota -> this member raises its alarm", async () => {
    const sim = await startMember(5000);
    const header = RequestHeader.create({ ID: 1n });
    const entry = InternalRaftRequest.create({ header, put: large });
    sim.appendEntry(InternalRaftRequest.encode(entry));
    await sim.until(() => alarms(sim).length > 0);
    assert.deepEqual(alarms(sim), ownAlarm(sim));
    assert.equal(sim.member.store.currentRevision, 2);
    await sim.stop();
  });

  it('APPLY-I7: a request that fails anyway -> its own error, and no alarm', async () => {
    const sim = await startMember(5000);
    let outcome: Outcome<'put'> | undefined;
    sim.member.propose('put', { ...large, lease: 9n }, (found) => {
      outcome = found;
    });
    await sim.until(() => outcome !== undefined);
    assert.equal(outcome?.error?.code, 'MVCC_LEASE_NOT_FOUND');
    await sim.pass(1000);
    assert.deepEqual(alarms(sim), []);
    await sim.stop();
  });
});

describe('quota: log messages at the start', () => {
  const TABLE: [number, string[]][] = [
    [-1, ['disabled backend quota']],
    [2 * 1024 ** 3, ['enabled backend quota']],
    [9 * 1024 ** 3, ['quota exceeds the maximum value', 'enabled backend quota']],
  ];
  for (const [bytes, expected] of TABLE) {
    it(`${bytes} -> ${expected.join(', ')}`, async () => {
      const sim = await startMember(bytes);
      const messages = sim.logLines.map(({ message }) => message);
      assert.deepEqual(
        messages.filter((message) => message.includes('quota')),
        expected,
      );
      await sim.stop();
    });
  }
});
