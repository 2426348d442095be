import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { onNewestStore } from '../../../../src/member/api/maintenance.ts';
import {
  AlarmRequest,
  AlarmResponse,
  AlarmType,
  DefragmentRequest,
  HashKVRequest,
  HashKVResponse,
  HashRequest,
  HashResponse,
  MoveLeaderRequest,
  StatusRequest,
  StatusResponse,
} from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { codeOf, ok } from '../../../support/core/mvcc/requests.ts';
import { StoreHarness } from '../../../support/core/mvcc/store-harness.ts';
import type { FakeUnaryCall } from '../../../support/server/fake-calls.ts';
import { answered, put, written } from '../../../support/server/requests.ts';

async function started(): Promise<SimMember> {
  const sim = new SimMember(1);
  await sim.start();
  return sim;
}

const hashKv = (sim: SimMember, revision: number): FakeUnaryCall =>
  sim.unary('/etcdserverpb.Maintenance/HashKV', HashKVRequest, { revision });
const defragment = (sim: SimMember): FakeUnaryCall =>
  sim.unary('/etcdserverpb.Maintenance/Defragment', DefragmentRequest, {});
const moveLeader = (sim: SimMember, targetID: bigint): FakeUnaryCall =>
  sim.unary('/etcdserverpb.Maintenance/MoveLeader', MoveLeaderRequest, { targetID });

const alarm = (sim: SimMember, action: number, type: number, memberID = 5n) =>
  answered(
    sim,
    sim.unary('/etcdserverpb.Maintenance/Alarm', AlarmRequest, { action, memberID, alarm: type }),
    AlarmResponse,
  );

const status = (sim: SimMember) =>
  answered(sim, sim.unary('/etcdserverpb.Maintenance/Status', StatusRequest, {}), StatusResponse);

async function waitFor(sim: SimMember, call: FakeUnaryCall): Promise<FakeUnaryCall> {
  await sim.until(() => call.isOver);
  return call;
}

describe('maintenance: status and alarms', () => {
  it('Status reports the versions, leader, raft indexes and database size', async () => {
    const sim = await started();
    await written(sim, 'a', '1');
    await sim.pass(1000);
    const found = await status(sim);
    const { raft } = sim.member;
    assert.deepEqual(
      [found.version, found.storageVersion, found.leader, found.raftTerm, found.errors],
      ['3.7.5', '3.7.0', sim.member.cluster.localId, 2, []],
    );
    assert.deepEqual([found.raftIndex, found.raftAppliedIndex], [raft.lastIndex, raft.lastIndex]);
    assert.deepEqual([found.header?.revision, found.dbSizeQuota], [2, 2 ** 31]);
    assert.ok(found.dbSize > 0);
    assert.deepEqual(found.downgradeInfo, { enabled: false, targetVersion: '' });
    assert.equal(found.isLearner, false);
  });

  it('a NOSPACE alarm is listed, blocks writes and survives a restart until it is cleared', async () => {
    const sim = await started();
    await alarm(sim, 1, AlarmType.NOSPACE);
    assert.deepEqual((await status(sim)).errors, ['memberID:5 alarm:NOSPACE']);
    const rejected = put(sim, 'a', '1');
    await sim.until(() => rejected.isOver);
    assert.deepEqual(rejected.failure, {
      code: 'ResourceExhausted',
      message: 'etcdserver: mvcc: database space exceeded',
    });
    assert.deepEqual((await alarm(sim, 0, AlarmType.CORRUPT)).alarms, []);
    await sim.stop();
    await sim.start();
    assert.deepEqual((await alarm(sim, 0, AlarmType.NONE)).alarms, [{ memberID: 5n, alarm: 1 }]);
    await alarm(sim, 2, AlarmType.NOSPACE);
    assert.equal(await written(sim, 'a', '1'), 2);
  });

  it('unknown alarm action -> an empty list, and no raft entry that would crash etcd', async () => {
    const sim = await started();
    const last = sim.member.raft.lastIndex;
    const { alarms } = await alarm(sim, 3, AlarmType.NOSPACE);
    assert.deepEqual(alarms, []);
    assert.equal(sim.member.raft.lastIndex, last);
  });
});

describe('maintenance: hashes', () => {
  it('HashKV -> the hash at the requested revision, with the current revision in the header', async () => {
    const sim = await started();
    await written(sim, 'a', '1');
    await written(sim, 'b', '2');
    const found = await answered(sim, hashKv(sim, 2), HashKVResponse);
    assert.deepEqual(
      [found.hash, found.compactRevision, found.hashRevision, found.header?.revision],
      [2587454935, -1, 2, 3],
    );
    assert.equal(found.header?.memberId, sim.member.cluster.localId);
    const { failure } = await waitFor(sim, hashKv(sim, 4));
    assert.deepEqual(failure, {
      code: 'OutOfRange',
      message: 'etcdserver: mvcc: required revision is a future revision',
    });
    await sim.stop();
  });

  it('a snapshot replaces the store during a hash -> the hash of the new store', async () => {
    const [old, installed] = [await StoreHarness.open({}), await StoreHarness.open({})];
    installed.put('a', '1');
    const member = { store: old.store };
    const hash = () => onNewestStore(member, (store) => store.hashKv(0));
    const interrupted = hash();
    member.store = installed.store;
    await old.store.close();
    assert.equal(ok(await interrupted).revision, 2);
    await installed.store.close();
    assert.equal(codeOf(await hash()), 'MVCC_CLOSED');
  });

  it('Hash changes with a write, and stays the same across a restart', async () => {
    const sim = await started();
    const hash = async (): Promise<number> => {
      const call = sim.unary('/etcdserverpb.Maintenance/Hash', HashRequest, {});
      return (await answered(sim, call, HashResponse)).hash;
    };
    await written(sim, 'a', '1');
    const before = await hash();
    await written(sim, 'a', '1');
    const after = await hash();
    assert.notEqual(after, before);
    await sim.stop();
    await sim.start();
    assert.equal(await hash(), after);
    await sim.stop();
  });

  it('the member stops during HashKV -> "server stopped"', async () => {
    const sim = await started();
    await written(sim, 'a', '1');
    sim.holdsCommits = true;
    await written(sim, 'a', '2');
    const call = hashKv(sim, 0);
    sim.holdsCommits = false;
    await sim.stop();
    assert.deepEqual(call.failure, {
      code: 'Unavailable',
      message: 'etcdserver: server stopped',
    });
  });

  it('the disk fails during HashKV -> Internal, and the member exits', async () => {
    const sim = await started();
    await written(sim, 'a', '1');
    sim.backend.failCommit(1);
    const { failure } = await waitFor(sim, hashKv(sim, 0));
    assert.equal(failure?.code, 'Internal');
    assert.equal(sim.fatals.length, 1);
    sim.crash('kill');
  });
});

describe('maintenance: defragment', () => {
  it('does not block writes, and responds without a header when it completes', async () => {
    const sim = await started();
    await written(sim, 'a', '1');
    sim.holdsCommits = true;
    const call = defragment(sim);
    assert.equal(await written(sim, 'a', '2'), 3);
    assert.ok(!call.isOver);
    sim.holdsCommits = false;
    const { response } = await waitFor(sim, call);
    assert.deepEqual(response, new Uint8Array(0));
    await sim.stop();
  });
});

describe('maintenance: move leader', () => {
  it('to the leader itself -> succeeds; to an unknown member -> "bad leader transferee"', async () => {
    const sim = await started();
    const { response } = await waitFor(sim, moveLeader(sim, sim.member.cluster.localId));
    assert.deepEqual(response, new Uint8Array(0));
    const { failure } = await waitFor(sim, moveLeader(sim, 5n));
    assert.deepEqual(failure, {
      code: 'FailedPrecondition',
      message: 'etcdserver: bad leader transferee',
    });
    await sim.stop();
  });
});
