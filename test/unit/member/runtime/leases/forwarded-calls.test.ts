/** Lease calls that carry a follower's `TermProof`, in a simulated cluster. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { defined } from '../../../../../src/base/assert.ts';
import type { Member } from '../../../../../src/member/runtime/member.ts';
import {
  type LeaderDone,
  LeaderRequestHandler,
  type LeaderResult,
} from '../../../../../src/member/runtime/peers/leader-requests.ts';
import { Raft, type TermProof } from '../../../../../src/raft/index.ts';
import { SimCluster } from '../../../../sim/cluster/sim-cluster.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { OPTIONS_DEFAULT } from '../../../../sim/sim-member.ts';

const ID = 7n;
const TTL = 60;
const WAIT_MS = 20_000;
const CALLER = { cancelled: false };

async function start(founders = 3, fastLeaderConfirmation = true) {
  const sim = new SimCluster(
    new SeededRandom(1),
    { founders, members: { ...OPTIONS_DEFAULT, fastLeaderConfirmation } },
    { events: { applied: () => {}, snapshotSaved: () => {}, ended: () => {} } },
  );
  sim.found(() => ({ rate: 1, wallOffsetMs: 0 }));
  await sim.run(() => sim.machines.every(({ isPublished }) => isPublished), WAIT_MS, 'a cluster');
  const leader = defined(sim.leaders[0], 'a member leads').process.member;
  const others = sim.machines.map(({ process }) => process.member).filter((one) => one !== leader);
  const [follower, other] = others as [Member, Member];
  await sim.settled(new Promise((done) => leader.propose('leaseGrant', { ID, TTL }, done)));
  const renew = () =>
    new Promise<LeaderResult<number>>((done) => follower.leases.renew(ID, CALLER, done));
  return { sim, leader, follower, other, renew };
}

describe('forwarded lease calls', () => {
  for (const [voters, isOn, rounds] of [
    [3, true, 0],
    [3, false, 2],
    [5, true, 2],
  ] as const) {
    it(`NODE-I13: ${voters} voters, FastLeaderConfirmation=${isOn} -> two calls take ${rounds} rounds of heartbeats`, async (t) => {
      const { sim, follower, renew } = await start(voters, isOn);
      const { mock } = t.mock.method(Raft.prototype, 'sendHeartbeats');
      assert.deepEqual(await sim.settled(renew()), { value: TTL });
      await sim.settled(new Promise((done) => follower.leases.timeToLive(ID, false, CALLER, done)));
      assert.equal(mock.callCount(), rounds);
    });
  }

  it('NODE-I13: a proof of another term, of a non-voter or of the leader itself -> waits for heartbeats', async () => {
    const { sim, leader, follower } = await start();
    const { id: from, term } = follower.raft;
    const served: (number | undefined)[] = [];
    for (const proof of [
      { from, term: term - 1 },
      { from, term: term + 1 },
      { from: 5n, term },
      { from: leader.raft.id, term },
    ])
      leader.leases.renewAsLeader(ID, ({ value }) => served.push(value), proof);
    assert.equal(served.length, 0);
    await sim.pass(100);
    assert.deepEqual(served, [TTL, TTL, TTL, TTL]);
  });

  it("NODE-I30: the follower's term rises before the response arrives -> it asks the new leader", async (t) => {
    const { sim, leader, follower, other, renew } = await start();
    // As if the follower had voted, but did not know the winner yet.
    t.mock.method(LeaderRequestHandler.prototype, 'leaderIs', () => undefined);
    const serve = leader.leases.renewAsLeader.bind(leader.leases);
    const held: (() => void)[] = [];
    t.mock.method(
      leader.leases,
      'renewAsLeader',
      (id: bigint, done: LeaderDone<number>, proof?: TermProof) =>
        serve(id, (result) => held.push(() => done(result)), proof),
    );
    const renewal = renew();
    await sim.run(() => held.length > 0, WAIT_MS, 'a response');
    leader.raft.transferLeadership(other.raft.id);
    await sim.run(() => follower.raft.leader === other.raft.id, WAIT_MS, 'a new leader');
    await sim.settled(new Promise((done) => other.propose('leaseRevoke', { ID }, done)));
    held[0]?.();
    assert.equal((await sim.settled(renewal)).value ?? 0, 0);
  });
});
