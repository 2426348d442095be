/**
 * Counts what three members do when idle, and for lone puts. Each message and each sync wakes a thread,
 * which is most of what a small cluster costs. `test/live/cluster/costs.clock.test.ts` counts the rest.
 */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { fromLatin1 } from '../../../../src/base/bytes.ts';
import { propose } from '../../../../src/member/runtime/tasks/async-calls.ts';
import { WriteBuffer } from '../../../../src/mvcc/index.ts';
import { MemberAddRequest, MemberRemoveRequest, PutRequest } from '../../../../src/pb/index.ts';
import { messageTypeName } from '../../../../src/server/peer/peer.ts';
import { Appender } from '../../../../src/wal/appender.ts';
import { GOOD_LINK } from '../../../sim/network/sim-network.ts';
import { call } from '../../../sim/planned/episodes.ts';
import { OPTIONS_DEFAULT } from '../../../sim/sim-member.ts';
import { start } from '../../../support/server/sick-member.ts';

async function counting(t: TestContext, founders = 3) {
  const { sim, leader } = await start(
    {
      backendBatchLimit: 10_000,
      snapshots: { ...OPTIONS_DEFAULT.snapshots, snapshotCount: 10_000, logBytesMax: 64 << 20 },
    },
    { founders },
  );
  await sim.pass(5000);
  const messages: Record<string, number> = {};
  const count = (name: string) => (messages[name] = (messages[name] ?? 0) + 1);
  sim.onSend = (_, sent) => sent.forEach(({ type }) => count(messageTypeName(type)));
  for (const { host } of sim.machines) {
    const { services } = host;
    assert.ok(services !== undefined);
    const respond = (rpc: string, text: string) => {
      count(rpc);
      return services.respond(rpc, text);
    };
    host.services = { ...services, respond };
  }
  const mocks = [
    t.mock.method(Appender.prototype, 'sync'),
    t.mock.method(WriteBuffer.prototype, 'flush'),
  ];
  return {
    sim,
    leader,
    messages,
    /** WAL syncs and backend commits, for each member. */
    disk: () => mocks.map(({ mock }) => mock.callCount() / founders),
    put: (bytes = 1000) =>
      propose(
        leader.process.member,
        'put',
        PutRequest.create({ key: fromLatin1('k'), value: new Uint8Array(bytes) }),
      ),
  };
}

/** A follower that is slower than the other gets the commit index at another time, which changes the counts. */
function removeJitter({ machines, network }: Awaited<ReturnType<typeof start>>['sim']): void {
  for (const { host, process } of machines) {
    process.log.drawSyncMs = () => 1;
    for (const to of machines) network.setQuality(host, to.host, { ...GOOD_LINK, jitterMs: 0 });
  }
}

it('an idle second: ten heartbeats, a ping of each member, a health request for each peer, and no sync', async (t) => {
  const { sim, messages, disk } = await counting(t);
  await sim.pass(1000);
  assert.deepEqual(messages, {
    MsgHeartbeat: 22,
    MsgHeartbeatResp: 22,
    MsgReadIndex: 2,
    MsgReadIndexResp: 2,
    health: 6,
  });
  assert.deepEqual(disk(), [0, 0]);
});

it('a lone put: three messages for each follower, one WAL sync, and a prompt backend commit', async (t) => {
  const { sim, messages, disk, put } = await counting(t);
  removeJitter(sim);
  await sim.settled(put());
  await sim.pass(120);
  assert.deepEqual(disk(), [1, 1]);
  await sim.pass(2000);
  assert.deepEqual([messages['MsgApp'], messages['MsgAppResp'], ...disk()], [4, 2, 1, 1]);
});

for (const [bytes, commits] of [
  [1000, 2],
  [600_000, 20],
] as const)
  it(`two seconds of 20 puts of ${bytes} bytes per second: one WAL sync each, and ${commits} backend commits`, async (t) => {
    const { sim, disk, put } = await counting(t);
    const timer = sim.control.every(50, () => void put(bytes));
    await sim.pass(2040);
    timer.cancel();
    const [syncs = 0, committed = 0] = disk();
    assert.ok(Math.abs(committed - commits) <= commits / 10, `${committed} commits`);
    assert.equal(syncs, 40);
  });

it('NODE-I21: power is lost before the backend has a put -> a member without a quorum still has it', async (t) => {
  const { sim, disk, put, leader } = await counting(t);
  removeJitter(sim);
  for (let count = 0; count < 2; count++) {
    await sim.settled(put());
    await sim.pass(200);
  }
  assert.deepEqual(disk(), [3, 1]);
  const { currentRevision } = leader.process.member.store;
  for (const machine of sim.machines) machine.crash('power');
  for (const machine of sim.machines) {
    machine.boot();
    await sim.pass(2000);
    assert.equal(machine.member?.store.currentRevision, currentRevision);
    machine.crash('kill');
  }
});

for (const change of ['added', 'removed'])
  it(`NODE-I21: a sole voter has just ${change} a learner, and loses power -> --force-new-cluster keeps the last put`, async (t) => {
    const { sim, put, leader } = await counting(t, 1);
    const learner = { peerURLs: ['http://learner:2380'], isLearner: true };
    await sim.settled(call(leader, 'Cluster/MemberAdd', MemberAddRequest, learner));
    await sim.pass(200);
    const ID = leader.process.member.cluster.members.find(({ isLearner }) => isLearner)?.id ?? 0n;
    if (change === 'removed')
      await sim.settled(call(leader, 'Cluster/MemberRemove', MemberRemoveRequest, { ID }));
    await sim.settled(put());
    await sim.pass(500);
    const { currentRevision } = leader.process.member.store;
    leader.crash('power');
    leader.flags = { forceNewCluster: true };
    leader.boot();
    await sim.pass(2000);
    assert.equal(leader.member?.store.currentRevision, currentRevision);
  });
