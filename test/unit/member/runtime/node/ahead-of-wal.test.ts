/** A member of three whose WAL hangs, under the simulator's safety and promise monitors. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { defined } from '../../../../../src/base/assert.ts';
import { MEMORY_PLAN_DEFAULT } from '../../../../../src/member/config/memory-plan.ts';
import type { MemberOptions } from '../../../../../src/member/runtime/member-options.ts';
import { PutRequest } from '../../../../../src/pb/index.ts';
import { LOG_COMMANDS_MAX } from '../../../../../src/wal/index.ts';
import { SimCluster } from '../../../../sim/cluster/sim-cluster.ts';
import type { SimMachine } from '../../../../sim/cluster/sim-machine.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { OPTIONS_DEFAULT } from '../../../../sim/sim-member.ts';

const WAIT_MS = 20_000;
const KEY = Uint8Array.of(1);

async function start(options: Partial<MemberOptions> = {}) {
  const members = { ...OPTIONS_DEFAULT, backendBatchLimit: 10_000, ...options };
  const sim = new SimCluster(
    new SeededRandom(1),
    { founders: 3, members, invariantsMs: 1000 },
    { events: { applied: () => {}, snapshotSaved: () => {}, ended: () => {} } },
  );
  sim.found(() => ({ rate: 1, wallOffsetMs: 0 }));
  await sim.run(() => sim.machines.every(({ isPublished }) => isPublished), WAIT_MS, 'a cluster');
  await sim.pass(500);
  const leader = defined(sim.leaders[0], 'a member leads');
  const follower = defined(
    sim.machines.find((machine) => machine !== leader),
    'a member follows',
  );
  return { sim, leader, follower };
}

/** Sequential puts through `machine`, each of which must succeed within half a second. */
async function write(sim: SimCluster, machine: SimMachine, count: number, bytes = 1) {
  for (let n = 0; n < count; n++) {
    let isDone = false;
    const request = PutRequest.create({ key: KEY, value: new Uint8Array(bytes) });
    machine.process.member.propose('put', request, ({ error }) => {
      isDone = error === undefined;
    });
    await sim.run(() => isDone, 500, `the response to put ${n}`, 0);
  }
}

function leadOf({ process }: SimMachine): number {
  const { appliedIndex, persistedIndex } = process.member.raft.status;
  return appliedIndex - persistedIndex;
}

async function untilRecovered(sim: SimCluster, machine: SimMachine): Promise<void> {
  const applied = () => new Set(sim.machines.map(({ member }) => member?.raft.appliedIndex));
  await sim.run(() => applied().size === 1 && leadOf(machine) === 0, WAIT_MS, 'a recovery');
}

describe('a member whose WAL hangs', () => {
  for (const role of ['follower', 'leader'] as const) {
    it(`NODE-I1: a ${role} serves more writes than any queue has slots, and restarts after a power loss`, async () => {
      const { sim, [role]: sick } = await start();
      const { member, log } = sick.process;
      sick.hangDisk(true);
      await write(sim, sick, 1500);
      assert.ok(leadOf(sick) >= 1500);
      assert.ok(log.pending <= LOG_COMMANDS_MAX / 2 + 1);
      assert.deepEqual([member.raft.isLeader, member.health.disk.stall?.stage], [false, 'WAL']);
      assert.equal(member.health.disk.blocksApply, false);
      sick.crash('power');
      sick.boot();
      await sim.run(() => sick.isPublished, WAIT_MS, 'a restart');
      await untilRecovered(sim, sick);
    });
  }

  it('NODE-I1: a new leader overwrites synced entries -> the backend waits for the new ones', async (t) => {
    const { sim, leader } = await start();
    const { member } = leader.process;
    const { mock } = t.mock.method(defined(leader.host.transport, 'a transport'), 'send', () => {});
    for (let n = 0; n < 20; n++) member.propose('put', PutRequest.create({ key: KEY }), () => {});
    await sim.pass(100);
    const { persistedIndex } = member.raft.status;
    leader.hangDisk(true);
    await sim.run(() => sim.leaders.some((other) => other !== leader), WAIT_MS, 'an election');
    mock.restore();
    await sim.run(() => leadOf(leader) > 0, WAIT_MS, "the new leader's entry");
    assert.ok(member.raft.appliedIndex < persistedIndex);
    await sim.pass(1000);
    leader.hangDisk(false);
    await untilRecovered(sim, leader);
  });

  it('MEMBER-I4: a stop with a full WAL queue -> all applied entries reach the WAL and the backend', async () => {
    const { sim, follower } = await start();
    const { member, log } = follower.process;
    follower.hangDisk(true);
    await write(sim, follower, 600);
    const { appliedIndex } = member.raft;
    let isStopped = false;
    follower.stop(() => (isStopped = true));
    await sim.pass(1000);
    assert.equal(isStopped, false);
    log.isStalled = false;
    await sim.run(() => isStopped, WAIT_MS, 'the stop');
    follower.boot();
    await sim.stepUntil(() => follower.member !== undefined, WAIT_MS);
    assert.equal(follower.member?.raft.appliedIndex, appliedIndex);
  });

  it('NODE-I35: under endless load, its raft log stops growing; it recovers afterwards', async () => {
    const shares = { ...MEMORY_PLAN_DEFAULT.shares, raftLog: 400_000, requestQueue: 200_000 };
    const { sim, leader, follower } = await start({ memory: { ...MEMORY_PLAN_DEFAULT, shares } });
    const { raft, health } = follower.process.member;
    follower.hangDisk(true);
    await write(sim, follower, 10, 1000);
    assert.equal(raft.isNearAheadLimit, false);
    await write(sim, follower, 50, 1000);
    assert.equal(raft.isNearAheadLimit, true);
    await write(sim, leader, 600, 1000);
    assert.equal(health.disk.blocksApply, true);
    const { logBytes } = raft;
    await write(sim, leader, 300, 1000);
    assert.equal(raft.logBytes, logBytes);
    follower.hangDisk(false);
    await untilRecovered(sim, follower);
  });

  it('NODE-I32: a commit that waits for a slow WAL is no stall of the backend', async () => {
    const { sim, follower } = await start();
    follower.process.setSyncLatency(800, 800);
    for (const endMs = sim.time.nowMs + 8000; sim.time.nowMs < endMs;) {
      await write(sim, follower, 1);
      assert.equal(follower.process.member.health.disk.stall, undefined);
    }
  });
});
