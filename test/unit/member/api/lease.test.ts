import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KEEP_ALIVES_WAITING_MAX, SLICE_LEASES } from '../../../../src/member/api/lease.ts';
import { LeaderConfirmation } from '../../../../src/member/runtime/leases/leader-confirmation.ts';
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesRequest,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  PutResponse,
} from '../../../../src/pb/index.ts';
import { memberServices } from '../../../../src/server/peer/serve/peer-services.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { usersMember } from '../../../support/core/auth/sim-users.ts';
import type { FakeUnaryCall } from '../../../support/server/fake-calls.ts';
import { answered, put, written } from '../../../support/server/requests.ts';

const grantCall = (sim: SimMember, ID: bigint, TTL: number): FakeUnaryCall =>
  sim.unary('/etcdserverpb.Lease/LeaseGrant', LeaseGrantRequest, { ID, TTL });
const grant = (sim: SimMember, ID: bigint, TTL: number): Promise<LeaseGrantResponse> =>
  answered(sim, grantCall(sim, ID, TTL), LeaseGrantResponse);
const timeToLive = (sim: SimMember, ID: bigint, keys = false): FakeUnaryCall =>
  sim.unary('/etcdserverpb.Lease/LeaseTimeToLive', LeaseTimeToLiveRequest, { ID, keys });
const keepAlive = (ID: bigint): Uint8Array => LeaseKeepAliveRequest.encode({ ID });

async function started(seed = 1, options: ConstructorParameters<typeof SimMember>[1] = {}) {
  const sim = new SimMember(seed, options);
  await sim.start();
  return sim;
}

/**
 * Stalls apply by filling both generations of the write buffer. Further entries are committed, but
 * not applied.
 */
async function stallApply(sim: SimMember): Promise<void> {
  sim.holdsCommits = true;
  const { raft } = sim.member;
  while (raft.appliedIndex === raft.committedIndex) {
    put(sim, 'a', 'x');
    await sim.pass(10);
  }
}

async function resumeApply(sim: SimMember): Promise<void> {
  sim.holdsCommits = false;
  const { raft } = sim.member;
  await sim.until(() => raft.appliedIndex === raft.committedIndex);
}

/** Proposes a request, and waits until it is committed. */
async function commit(
  sim: SimMember,
  kind: 'leaseGrant' | 'leaseRevoke',
  fields: { ID: bigint; TTL?: number },
) {
  const { raft } = sim.member;
  const { lastIndex } = raft;
  sim.member.propose(kind, fields, () => undefined);
  await sim.until(() => raft.committedIndex > lastIndex);
}

describe('lease service', () => {
  it('grant with ID 0 and TTL 0 -> a generated positive ID and the minimum TTL', async () => {
    const sim = await started();
    const { ID, TTL, header } = await grant(sim, 0n, 0);
    assert.ok(ID > 0n && ID < 2n ** 63n);
    assert.equal(TTL, 2);
    assert.equal(header?.revision, 1);
    assert.equal(header.memberId, sim.member.cluster.localId);
  });

  it("grant with a duplicate ID or too large a TTL -> etcd's error texts", async () => {
    const sim = await started();
    await grant(sim, 7n, 10);
    for (const [call, message] of [
      [grantCall(sim, 7n, 10), 'etcdserver: lease already exists'],
      [grantCall(sim, 8n, 9_000_000_001), 'etcdserver: too large lease TTL'],
    ] as const) {
      await sim.until(() => call.isOver);
      assert.equal(call.failure?.message, message);
    }
  });

  it('expired leases are revoked with their keys, in one revision per lease', async () => {
    const sim = await started();
    for (let id = 1n; id <= 40n; id++) await grant(sim, id, 3);
    for (let id = 1n; id <= 40n; id++) {
      put(sim, `a${id}`, 'x', { lease: id });
      put(sim, `b${id}`, 'x', { lease: id });
    }
    const revision = await written(sim, 'stays', 'x');
    assert.equal(sim.member.lessor.size, 40);
    await sim.pass(5000);
    assert.equal(sim.member.lessor.size, 0);
    assert.equal(sim.member.store.currentRevision, revision + 40);
    const { leases } = await answered(
      sim,
      sim.unary('/etcdserverpb.Lease/LeaseLeases', LeaseLeasesRequest, {}),
      LeaseLeasesResponse,
    );
    assert.deepEqual(leases, []);
  });

  it('LeaseLeases with more than SLICE_LEASES leases -> all of them, in order of expiry', async () => {
    const sim = await started();
    const ids = Array.from({ length: SLICE_LEASES + 1 }, (_, at) => BigInt(at + 1));
    for (const id of ids)
      sim.member.lessor.grant(id, 9000 - Number(id), sim.member.clock.monotonicMs());
    const call = sim.unary('/etcdserverpb.Lease/LeaseLeases', LeaseLeasesRequest, {});
    const { header, leases } = await answered(sim, call, LeaseLeasesResponse);
    assert.deepEqual([header?.revision, leases.map(({ ID }) => ID)], [1, ids.toReversed()]);
  });

  it('after a restart, a lease gets its full TTL again before it expires', async () => {
    const sim = await started();
    await grant(sim, 7n, 10);
    await sim.pass(8000);
    sim.crash('power');
    await sim.start();
    await sim.pass(9000);
    assert.equal(sim.member.lessor.size, 1);
    await sim.pass(4000);
    assert.equal(sim.member.lessor.size, 0);
  });

  it('revoke, then time to live -> TTL -1 without an error', async () => {
    const sim = await started();
    await grant(sim, 7n, 10);
    await answered(sim, put(sim, 'k', 'v', { lease: 7n }), PutResponse);
    const alive = await answered(sim, timeToLive(sim, 7n, true), LeaseTimeToLiveResponse);
    assert.deepEqual([alive.grantedTTL, alive.keys], [10, [Uint8Array.of(0x6b)]]);
    assert.ok(alive.TTL >= 8 && alive.TTL <= 10);
    const revoke = sim.unary('/etcdserverpb.Lease/LeaseRevoke', LeaseRevokeRequest, { ID: 7n });
    const { header } = await answered(sim, revoke, LeaseRevokeResponse);
    assert.equal(header?.revision, 3);
    const gone = await answered(sim, timeToLive(sim, 7n), LeaseTimeToLiveResponse);
    assert.deepEqual([gone.TTL, gone.grantedTTL], [-1, 0]);
    const again = sim.unary('/etcdserverpb.Lease/LeaseRevoke', LeaseRevokeRequest, { ID: 7n });
    await sim.until(() => again.isOver);
    assert.equal(again.failure?.code, 'NotFound');
  });

  it("the leader's response has a key that the user may not read -> denied", async (t) => {
    const users = await usersMember();
    const { sim } = users.as('u');
    // As on a follower that has not applied the lease yet.
    const value = { remainingTtlS: 5, grantedTtlS: 10, keys: [Buffer.from('u')] };
    t.mock.method(
      sim.member.peers.atLeader,
      'ask',
      (_: unknown, done: (response: object) => void) => done({ value }),
    );
    assert.equal(await users.told(timeToLive(sim, 7n, true)), 'OK');
    value.keys.push(Buffer.from('x'));
    assert.equal(await users.told(timeToLive(sim, 7n, true)), 'permission denied');
  });

  it('a paused leader -> confirms that it leads before it serves a forwarded request', async (t) => {
    const sim = await started();
    t.mock.method(
      LeaderConfirmation.prototype,
      'confirm',
      (_: unknown, done: (leads: boolean) => void) => done(false),
    );
    const version = { clusterVersion: undefined, storageVersion: undefined };
    await assert.rejects(memberServices(sim.member, version).leases.renew(7n), {
      code: 'LEASE_NOT_PRIMARY',
    });
  });

  it('LEASE-I9: a restart with more leases than one turn handles -> all get an expiry time', async () => {
    const sim = await started();
    for (let id = 1n; id < 5000n; id++) sim.member.lessor.grant(id, 100, 0);
    await grant(sim, 5000n, 100);
    await sim.stop();
    await sim.start();
    await sim.pass(100);
    const { TTL } = await answered(sim, timeToLive(sim, 5000n), LeaseTimeToLiveResponse);
    assert.equal(TTL, 106);
  });

  it("the leader's lessor is not primary yet -> lease requests wait for its promotion", async () => {
    const sim = await started();
    await grant(sim, 7n, 10);
    sim.member.lessor.demote();
    const call = timeToLive(sim, 7n);
    const stream = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    stream.receive(keepAlive(7n));
    await sim.pass(200);
    assert.deepEqual([call.failure, stream.failure, stream.sent.length], [undefined, undefined, 0]);
    sim.member.lessor.promote(sim.scheduler.monotonicMs(), 0);
    const { TTL } = await answered(sim, call, LeaseTimeToLiveResponse);
    assert.ok(TTL >= 9);
    await sim.until(() => stream.sent.length === 1);
  });

  it('no primary lessor -> the request times out, and the member keeps running', async () => {
    const sim = await started();
    sim.member.lessor.demote();
    const call = timeToLive(sim, 7n);
    await sim.pass(7100);
    const message = 'etcdserver: request timed out';
    assert.deepEqual(call.failure, { code: 'Unavailable', message });
    assert.deepEqual(sim.fatals, []);
  });
});

describe('keep-alive stream', () => {
  it('API-I4: one response per request, in order; after a half-close the stream ends', async () => {
    const sim = await started();
    await grant(sim, 7n, 10);
    const stream = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    for (const id of [7n, 9n, 7n]) stream.receive(keepAlive(id));
    stream.halfClose();
    const responses = stream.take().map((bytes) => LeaseKeepAliveResponse.decode(bytes));
    assert.deepEqual(
      responses.map(({ ID, TTL }) => [ID, TTL]),
      [
        [7n, 10],
        [9n, 0],
        [7n, 10],
      ],
    );
    assert.equal(stream.hasEnded, true);
  });

  it('a lease that is kept alive -> does not expire', async () => {
    const sim = await started();
    await grant(sim, 7n, 3);
    const stream = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    for (let i = 0; i < 5; i++) {
      await sim.pass(2000);
      stream.receive(keepAlive(7n));
    }
    assert.equal(sim.member.lessor.size, 1);
  });

  it('API-I4: KEEP_ALIVES_WAITING_MAX pending -> the stream pauses, then responds in order', async () => {
    const sim = await started(1, { backendBatchLimit: 5 });
    await stallApply(sim);
    await commit(sim, 'leaseGrant', { ID: 1000n, TTL: 100 });
    const stream = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    for (let i = 0; i < KEEP_ALIVES_WAITING_MAX + 10; i++)
      stream.receive(keepAlive(BigInt(1000 + i)));
    assert.equal(stream.isPaused, true);
    assert.equal(stream.waiting, 10);
    assert.equal(stream.sent.length, 0);
    await resumeApply(sim);
    await sim.until(() => stream.sent.length === KEEP_ALIVES_WAITING_MAX + 10);
    const ids = stream.take().map((bytes) => Number(LeaseKeepAliveResponse.decode(bytes).ID));
    assert.deepEqual(
      ids,
      [...ids].sort((a, b) => a - b),
    );
    assert.equal(stream.isPaused, false);
  });

  it('API-I4: the client does not read responses -> its requests are paused until it does', async () => {
    const sim = await started();
    const stream = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    stream.sendMax = 3;
    for (let i = 0; i < 5; i++) stream.receive(keepAlive(7n));
    assert.deepEqual([stream.sent.length, stream.isPaused, stream.waiting], [3, true, 2]);
    stream.take();
    assert.deepEqual([stream.sent.length, stream.isPaused, stream.waiting], [2, false, 0]);
  });

  it("the grant is not applied within a second -> fails with etcd's applied index timeout", async () => {
    const sim = await started(1, { backendBatchLimit: 5 });
    await stallApply(sim);
    await commit(sim, 'leaseGrant', { ID: 7n, TTL: 10 });
    const stream = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    stream.receive(keepAlive(7n));
    await sim.pass(1500);
    assert.deepEqual(stream.failure, {
      code: 'Unavailable',
      message: 'etcdserver: request timed out, waiting for the applied index took too long',
    });
  });

  it('with FastLeaseKeepAlive, a renewal does not wait for unrelated unapplied entries', async () => {
    const sim = await started(1, { backendBatchLimit: 5 });
    await grant(sim, 7n, 10);
    await stallApply(sim);
    const fast = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    fast.receive(keepAlive(7n));
    const [response] = fast.take().map((bytes) => LeaseKeepAliveResponse.decode(bytes));
    assert.deepEqual([response?.ID, response?.TTL], [7n, 10]);
    await commit(sim, 'leaseGrant', { ID: 8n, TTL: 20 });
    fast.receive(keepAlive(8n));
    fast.receive(keepAlive(7n));
    assert.deepEqual(fast.sent, []);
    await resumeApply(sim);
    await sim.until(() => fast.sent.length === 2);
    const ttls = fast.take().map((bytes) => LeaseKeepAliveResponse.decode(bytes).TTL);
    assert.deepEqual(ttls, [20, 10]);
  });

  it('without FastLeaseKeepAlive, direct and forwarded renewals wait for all committed entries', async () => {
    const sim = await started(1, { backendBatchLimit: 5, fastLeaseKeepAlive: false });
    await grant(sim, 7n, 10);
    await stallApply(sim);
    const stream = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    stream.receive(keepAlive(7n));
    const forwarded: number[] = [];
    const { leases } = memberServices(sim.member, { clusterVersion: '', storageVersion: '' });
    void leases.renew(7n).then((ttlS) => forwarded.push(ttlS));
    await sim.pass(100);
    assert.deepEqual([stream.sent.length, forwarded.length], [0, 0]);
    await resumeApply(sim);
    await sim.until(() => stream.sent.length === 1 && forwarded[0] === 10);
  });

  it('NODE-I30: a committed, unapplied revocation -> only renewals of that lease wait, and fail', async () => {
    const sim = await started(1, { backendBatchLimit: 5 });
    for (const id of [7n, 8n]) await grant(sim, id, 10);
    await stallApply(sim);
    await commit(sim, 'leaseRevoke', { ID: 7n });
    const { leases } = memberServices(sim.member, { clusterVersion: '', storageVersion: '' });
    const stream = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    stream.receive(keepAlive(7n));
    const forwarded = leases.renew(7n);
    assert.deepEqual([await leases.renew(8n), await leases.renew(9n), stream.sent], [10, 0, []]);
    await resumeApply(sim);
    await sim.until(() => stream.sent.length === 1);
    const ttls = stream.take().map((bytes) => LeaseKeepAliveResponse.decode(bytes).TTL);
    assert.deepEqual([...ttls, await forwarded], [0, 0]);
  });

  it('NODE-I31: a renewal that has to wait, direct or forwarded -> extends its lease on arrival', async (t) => {
    const sim = await started();
    for (const id of [7n, 8n, 9n]) await grant(sim, id, 10);
    await sim.pass(8000);
    t.mock.method(LeaderConfirmation.prototype, 'confirm', () => undefined);
    sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive').receive(keepAlive(7n));
    void memberServices(sim.member, { clusterVersion: '', storageVersion: '' }).leases.renew(8n);
    await sim.pass(5000);
    assert.deepEqual(
      [7n, 8n, 9n].map((id) => sim.member.lessor.exists(id)),
      [true, true, false],
    );
  });

  it('NODE-I31: apply stalls for longer than the TTL -> the lease keeps its time, then expires', async () => {
    const sim = await started(1, { backendBatchLimit: 5 });
    await grant(sim, 7n, 10);
    await stallApply(sim);
    await sim.pass(15_000);
    assert.match(sim.member.conditions.stall ?? '', /^apply has made no progress for 1/);
    await resumeApply(sim);
    await sim.pass(7000);
    assert.deepEqual(
      [sim.member.lessor.exists(7n), sim.member.conditions.stall],
      [true, undefined],
    );
    await sim.pass(3500);
    assert.equal(sim.member.lessor.exists(7n), false);
  });

  it("malformed request -> Internal, with grpc-go's error text", async () => {
    const sim = await started();
    const stream = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    stream.receive(Uint8Array.of(0xff));
    assert.equal(stream.failure?.code, 'Internal');
    assert.match(stream.failure.message, /^grpc: failed to unmarshal the received message: /);
  });

  it('API-I5: the server stops -> the stream ends as Unavailable', async () => {
    const sim = await started();
    const stream = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    await sim.stop();
    assert.deepEqual(stream.failure, {
      code: 'Unavailable',
      message: 'etcdserver: server stopped',
    });
  });
});
