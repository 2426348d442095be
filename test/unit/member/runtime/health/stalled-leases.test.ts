/** Lease requests that a leader is slow to serve, in a simulated cluster. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { defined } from '../../../../../src/base/assert.ts';
import {
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  PutRequest,
} from '../../../../../src/pb/index.ts';
import { SimCluster } from '../../../../sim/cluster/sim-cluster.ts';
import type { SimMachine } from '../../../../sim/cluster/sim-machine.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { OPTIONS_DEFAULT } from '../../../../sim/sim-member.ts';
import { FakeBidiCall, FakeUnaryCall } from '../../../../support/server/fake-calls.ts';

const ID = 7n;
const TTL = 5;
const WAIT_MS = 20_000;

/** A cluster that has granted the lease {@link ID}. */
async function start(founders = 3, leaseCheckpoints?: 'scheduled') {
  const sim = new SimCluster(
    new SeededRandom(1),
    {
      founders,
      members: { ...OPTIONS_DEFAULT, leaseCheckpoints, replication: { aheadBytesMax: 1 } },
    },
    { events: { applied: () => {}, snapshotSaved: () => {}, ended: () => {} } },
  );
  sim.found(() => ({ rate: 1, wallOffsetMs: 0 }));
  await sim.run(() => sim.machines.every(({ isPublished }) => isPublished), WAIT_MS, 'a cluster');
  const leader = defined(sim.leaders[0], 'a member leads');
  const [follower, other] = sim.machines.filter((machine) => machine !== leader) as [
    SimMachine,
    SimMachine,
  ];
  await sim.settled(
    new Promise((done) => leader.process.member.propose('leaseGrant', { ID, TTL }, done)),
  );
  await sim.pass(500);
  return { sim, leader, follower, other };
}

/** Hangs the leader's WAL during a put, which the followers commit and the leader cannot apply. */
async function hangWal(sim: SimCluster, leader: SimMachine): Promise<void> {
  const { member } = leader.process;
  leader.hangDisk(true);
  member.propose('put', PutRequest.create({ key: Uint8Array.of(1), lease: ID }), () => {});
  await sim.run(() => member.raft.committedIndex > member.raft.appliedIndex, WAIT_MS, 'a commit');
}

/** Renews the lease through `machine`, and returns the new TTL or the failure. */
async function renew(sim: SimCluster, machine: SimMachine) {
  const method = machine.process.services.get('/etcdserverpb.Lease/LeaseKeepAlive');
  assert.ok(method?.kind === 'bidi');
  const call = new FakeBidiCall();
  method.handler(call);
  call.receive(LeaseKeepAliveRequest.encode({ ID }));
  call.halfClose();
  await sim.run(() => call.isOver, WAIT_MS, 'a renewal');
  return call.failure ?? LeaseKeepAliveResponse.decode(defined(call.sent[0], 'a response')).TTL;
}

for (const via of ['leader', 'follower'] as const) {
  describe(`lease requests through the ${via}`, () => {
    for (const size of [3, 5]) {
      it(`NODE-I33: the WAL of the leader of ${size} hangs beyond the TTL, then recovers -> the lease survives`, async () => {
        const { sim, leader, [via]: endpoint } = await start(size);
        const keepAlive = async (): Promise<void> => {
          for (let second = 0; second < 2 * TTL; second++) {
            assert.equal(await renew(sim, endpoint), TTL);
            await sim.pass(1000);
          }
        };
        await hangWal(sim, leader);
        await keepAlive();
        assert.notEqual(sim.leaders[0]?.name, leader.name);
        leader.hangDisk(false);
        await keepAlive();
        for (const { process } of sim.machines)
          assert.equal([...process.member.lessor.keys(ID)].length, 1);
      });
    }

    it("NODE-I30: a renewal waits neither for the leader's hung WAL nor for its successor", async () => {
      const { sim, leader, [via]: endpoint } = await start();
      const { raft } = leader.process.member;
      await hangWal(sim, leader);
      assert.equal(await renew(sim, endpoint), TTL);
      assert.ok(raft.isLeader && raft.appliedIndex < raft.committedIndex);
    });

    it('NODE-I30: the lease is revoked while a renewal resets its checkpoint -> TTL 0', async (t) => {
      const { sim, leader, [via]: endpoint } = await start(3, 'scheduled');
      const { member } = leader.process;
      const checkpoints = [{ ID, remainingTTL: TTL - 1 }];
      await sim.settled(
        new Promise((done) => member.propose('leaseCheckpoint', { checkpoints }, done)),
      );
      const propose = member.writes.proposeAsLeader.bind(member.writes);
      const revokeFirst: typeof propose = (kind, request, done) => {
        assert.equal(kind, 'leaseCheckpoint');
        propose('leaseRevoke', { ID }, () => {});
        propose(kind, request, done);
      };
      t.mock.method(member.writes, 'proposeAsLeader', revokeFirst, { times: 1 });
      assert.equal(await renew(sim, endpoint), 0);
    });

    it("LeaseTimeToLive returns the new leader's response if leadership moves while it waits for apply", async (t) => {
      const { sim, leader, other, [via]: endpoint } = await start();
      const { member } = leader.process;
      const lookups = t.mock.method(other.process.member.lessor, 'timeToLive').mock;
      await hangWal(sim, leader);
      const method = endpoint.process.services.get('/etcdserverpb.Lease/LeaseTimeToLive');
      assert.ok(method?.kind === 'unary');
      const call = new FakeUnaryCall();
      method.handler(call, LeaseTimeToLiveRequest.encode({ ID, keys: true }));
      await sim.pass(100);
      member.moveLeader(other.process.member.cluster.localId, () => {});
      await sim.run(() => !member.raft.isLeader, WAIT_MS, 'the transfer');
      assert.equal(call.isOver, false);
      leader.hangDisk(false);
      await sim.run(() => lookups.callCount() === 1 && call.isOver, WAIT_MS, 'the late lookup');

      assert.equal(call.failure, undefined);
      const lease = LeaseTimeToLiveResponse.decode(defined(call.response, 'a response'));
      assert.deepEqual([lease.TTL, lease.keys.length], [TTL, 1]);
    });
  });
}

describe('a leader that sends heartbeats, but serves no forwarded renewal', () => {
  it('the stream at the follower fails with a timeout', async (t) => {
    const { sim, leader, follower } = await start();
    assert.equal(await renew(sim, follower), TTL);
    const { leases } = defined(leader.host.services, 'the leader serves its peers');
    t.mock.method(leases, 'renew', () => new Promise(() => {}));
    assert.deepEqual(await renew(sim, follower), {
      code: 'Unavailable',
      message: 'etcdserver: request timed out',
    });
  });
});
