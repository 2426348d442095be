/** What a member keeps when all members crash, and a new cluster is forced from it. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import * as pb from '../../../../../src/pb/index.ts';
import { Appender } from '../../../../../src/wal/appender.ts';
import type { SimCluster } from '../../../../sim/cluster/sim-cluster.ts';
import type { SimMachine } from '../../../../sim/cluster/sim-machine.ts';
import { call } from '../../../../sim/planned/episodes.ts';
import { OPTIONS_DEFAULT } from '../../../../sim/sim-member.ts';
import { causeOf, key, put, start, unary } from '../../../../support/server/sick-member.ts';

/** Neither a backend commit nor a raft snapshot saves what the commit index misses. */
const LAZY = {
  backendBatchIntervalMs: 3_600_000,
  backendBatchLimit: 10_000,
  snapshots: { ...OPTIONS_DEFAULT.snapshots, snapshotCount: 100_000 },
};
const NO_PASSWORD = { options: pb.UserAddOptions.create({ noPassword: true }) };
const perm = pb.Permission.create({ key });

async function forceFrom(sim: SimCluster, survivor: SimMachine, how: 'kill' | 'power') {
  for (const machine of sim.machines) machine.crash(how);
  survivor.flags = { forceNewCluster: true };
  survivor.boot();
  await sim.run(() => survivor.isPublished, 10_000, 'the forced cluster');
  return survivor.process.member;
}

/** For `sim.settled`: no time may pass after the response, or a pending sync could finish. */
const EVERY_STEP = 0;

type Send = (at: SimMachine) => Promise<unknown>;

/** In an order in which each changes something. */
const CHANGES: Record<string, Send> = {
  'lease revoke': (at) => call(at, 'Lease/LeaseRevoke', pb.LeaseRevokeRequest, { ID: 7n }),
  compaction: (at) => call(at, 'KV/Compact', pb.CompactionRequest, { revision: 2 }),
  'alarm disarm': (at) =>
    call(at, 'Maintenance/Alarm', pb.AlarmRequest, { action: 2, memberID: 9n, alarm: 1 }),
  'user add': (at) =>
    call(at, 'Auth/UserAdd', pb.AuthUserAddRequest, { name: 'root', ...NO_PASSWORD }),
  'role add': (at) => call(at, 'Auth/RoleAdd', pb.AuthRoleAddRequest, { name: 'r' }),
  'role grant-permission': (at) =>
    call(at, 'Auth/RoleGrantPermission', pb.AuthRoleGrantPermissionRequest, { name: 'r', perm }),
  'role revoke-permission': (at) =>
    call(at, 'Auth/RoleRevokePermission', pb.AuthRoleRevokePermissionRequest, { role: 'r', key }),
  'user revoke-role': (at) =>
    call(at, 'Auth/UserRevokeRole', pb.AuthUserRevokeRoleRequest, { name: 'u', role: 'old' }),
  'role delete': (at) => call(at, 'Auth/RoleDelete', pb.AuthRoleDeleteRequest, { role: 'r' }),
  'user passwd': (at) =>
    call(at, 'Auth/UserChangePassword', pb.AuthUserChangePasswordRequest, { name: 'u' }),
  'user delete': (at) => call(at, 'Auth/UserDelete', pb.AuthUserDeleteRequest, { name: 'u' }),
  'user grant-role': (at) =>
    call(at, 'Auth/UserGrantRole', pb.AuthUserGrantRoleRequest, { user: 'root', role: 'root' }),
  'auth enable': (at) => call(at, 'Auth/AuthEnable', pb.AuthEnableRequest, {}),
  'auth disable': (at) => call(at, 'Auth/AuthDisable', pb.AuthDisableRequest, {}),
};

const grant = (at: SimMachine, ID: bigint, TTL = 600) =>
  call(at, 'Lease/LeaseGrant', pb.LeaseGrantRequest, { ID, TTL });

function factsOf({ auth, store, lessor, alarms }: SimMachine['process']['member']) {
  return [auth.isEnabled, auth.revision, store.compactRevision, lessor.exists(7n), alarms.list(0)];
}

for (const role of ['leader', 'sick'] as const)
  for (const [count, name] of Object.keys(CHANGES).entries())
    it(`NODE-I46: power is lost as a ${role === 'sick' ? 'follower' : role} acknowledges ${name} -> it is kept`, async () => {
      const { sim, [role]: at } = await start(LAZY);
      await sim.settled(grant(at, 7n));
      const alarm = { action: 1, memberID: 9n, alarm: 1 };
      await sim.settled(call(at, 'Maintenance/Alarm', pb.AlarmRequest, alarm));
      await sim.settled(call(at, 'Auth/UserAdd', pb.AuthUserAddRequest, { name: 'u' }));
      await sim.settled(call(at, 'Auth/RoleAdd', pb.AuthRoleAddRequest, { name: 'old' }));
      const granted = { user: 'u', role: 'old' };
      await sim.settled(call(at, 'Auth/UserGrantRole', pb.AuthUserGrantRoleRequest, granted));
      let before: unknown;
      for (const send of Object.values(CHANGES).slice(0, count + 1)) {
        before = factsOf(at.process.member);
        await sim.settled(send(at), EVERY_STEP);
      }
      const acknowledged = factsOf(at.process.member);
      assert.notDeepEqual(acknowledged, before);
      assert.deepEqual(factsOf(await forceFrom(sim, at, 'power')), acknowledged);
    });

it('NODE-I46: power is lost as a write of --backend-batch-limit operations is acknowledged -> it is kept', async () => {
  const { sim, sick } = await start({ ...LAZY, backendBatchLimit: 3 });
  sick.process.holdsCommits = true;
  const success = ['a', 'b', 'c'].map((name) =>
    pb.RequestOp.create({ requestPut: pb.PutRequest.create({ key: utf8Bytes(name) }) }),
  );
  await sim.settled(call(sick, 'KV/Txn', pb.TxnRequest, { success }), EVERY_STEP);
  assert.equal((await forceFrom(sim, sick, 'power')).store.keyCount, 4);
});

const sendRevoke = (at: SimMachine, ID: bigint) =>
  unary(at, '/etcdserverpb.Lease/LeaseRevoke', [pb.LeaseRevokeRequest, { ID }]);

for (const moment of ['entry', 'commit index'])
  it(`NODE-I46: the WAL hangs at a revocation's ${moment} -> the response waits until the member is stalled`, async () => {
    const { sim, sick, redirects } = await start(LAZY);
    await sim.settled(grant(sick, 7n));
    await sim.pass(500);
    const { log, member } = sick.process;
    const { lastIndex } = member.raft;
    const revoke = sendRevoke(sick, 7n);
    const hasEntry = () => member.health.report.syncedIndex > lastIndex;
    if (moment !== 'entry') await sim.run(hasEntry, 1000, 'the sync of the entry', EVERY_STEP);
    log.isStalled = true;
    await redirects(sick);
    assert.equal(revoke.isOver, false);
    await sim.run(() => revoke.isOver, 2000, 'the response', EVERY_STEP);
    assert.deepEqual([revoke.failure, member.health.disk.stall?.stage], [undefined, 'WAL']);
    log.isStalled = false;
    await sim.run(() => causeOf(sick) === undefined, 2000, 'the end of the redirection');
  });

it('NODE-I32: the WAL hangs at a commit index, and then an entry arrives -> the member stays stalled', async () => {
  const { sim, sick } = await start(LAZY);
  const { log, member } = sick.process;
  await sim.pass(500);
  const { lastIndex } = member.raft;
  void grant(sick, 7n);
  await sim.run(() => member.health.report.syncedIndex > lastIndex, 1000, 'the sync', EVERY_STEP);
  log.isStalled = true;
  await sim.run(() => member.health.disk.stall !== undefined, 2000, 'the stall');
  await sim.settled(grant(sick, 8n));
  await sim.pass(300);
  assert.equal(member.health.disk.stall?.stage, 'WAL');
});

it('NODE-I46: a stalled member acknowledges each change at once, and waits again when it has recovered', async () => {
  const { sim, sick } = await start(LAZY);
  const { log, member } = sick.process;
  log.isStalled = true;
  await sim.settled(grant(sick, 7n));
  await sim.run(() => member.health.disk.stall !== undefined, 2000, 'the stall');
  for (const name of ['lease revoke', 'compaction', 'user add', 'role add', 'role delete']) {
    let isAcknowledged = false;
    void CHANGES[name]?.(sick).then(() => (isAcknowledged = true));
    await sim.run(() => isAcknowledged, 50, name, EVERY_STEP);
  }
  log.isStalled = false;
  await sim.run(() => member.health.disk.stall === undefined, 2000, 'the recovery');
  await sim.settled(grant(sick, 8n));
  const revoke = sendRevoke(sick, 8n);
  await sim.run(() => revoke.isOver, 1000, 'the response', EVERY_STEP);
  assert.equal((await forceFrom(sim, sick, 'power')).lessor.exists(8n), false);
});

it('NODE-I21: all members are killed 100 ms after a put, wherever the timer stands -> it is kept', async () => {
  for (let phaseMs = 0; phaseMs < 100; phaseMs += 10) {
    const { sim, sick } = await start(LAZY);
    await sim.pass(phaseMs);
    const write = put(sick, 'last');
    await sim.run(() => write.response !== undefined, 1000, 'a put', 0);
    // The write of the index takes a moment, as etcd's backend commit does.
    await sim.pass(105);
    assert.equal((await forceFrom(sim, sick, 'kill')).store.currentRevision, 3, `${phaseMs} ms`);
  }
});

it('NODE-I21: all members are killed just after a lease has expired -> it stays revoked at a follower', async () => {
  const { sim, sick } = await start(LAZY);
  await sim.settled(grant(sick, 7n, 2));
  await sim.run(() => !sick.process.member.lessor.exists(7n), 5000, 'the expiry', 0);
  await sim.pass(5);
  assert.equal((await forceFrom(sim, sick, 'kill')).lessor.exists(7n), false);
});

for (const how of ['expire', 'are revoked'])
  it(`NODE-I46: 480 leases ${how} together -> they share their syncs`, async (t) => {
    const { sim, leader } = await start(LAZY);
    const ids = Array.from({ length: 480 }, (_, at) => BigInt(at + 1));
    await sim.settled(Promise.all(ids.map((ID) => grant(leader, ID, how === 'expire' ? 2 : 600))));
    await sim.pass(500);
    const { mock } = t.mock.method(Appender.prototype, 'sync');
    const revoke = (ID: bigint) => call(leader, 'Lease/LeaseRevoke', pb.LeaseRevokeRequest, { ID });
    if (how !== 'expire') await sim.settled(Promise.all(ids.map(revoke)));
    const { lessor } = leader.process.member;
    await sim.run(() => !ids.some((ID) => lessor.exists(ID)), 5000, 'the revocations');
    await sim.pass(500);
    // Expiries are proposed 16 at a time. The commit index is synced alone only in a pause.
    const syncsMax = how === 'expire' ? ids.length / 16 + 2 : 2;
    assert.ok(mock.callCount() <= 3 * syncsMax, `${mock.callCount()} syncs at three members`);
  });
