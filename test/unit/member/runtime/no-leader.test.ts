/**
 * The responses of a member without a quorum. Codes, messages and timing match etcd 3.5.30 and
 * 3.6.14; `test/live/failover/no-leader.live.test.ts` compares them.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import {
  AlarmRequest,
  CampaignRequest,
  CompactionRequest,
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseKeepAliveRequest,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
  LockRequest,
  MemberAddRequest,
  MemberAddResponse,
  MemberListRequest,
  MemberUpdateRequest,
  type MessageCodec,
  MoveLeaderRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../../../src/pb/index.ts';
import { Raft } from '../../../../src/raft/index.ts';
import { FOUNDER, SimMember } from '../../../sim/sim-member.ts';
import type { FakeUnaryCall } from '../../../support/server/fake-calls.ts';
import { answered, written } from '../../../support/server/requests.ts';

/**
 * Starts a member and adds a second voter that never starts, so the quorum is lost. With `leads`,
 * returns before the member steps down.
 */
async function startWithoutQuorum({ leads }: { readonly leads: boolean }): Promise<SimMember> {
  const sim = new SimMember(1);
  await sim.start();
  await sim.until(() => sim.member.cluster.version !== undefined);
  await written(sim, 'a', '1');
  const request = MemberAddRequest.create({ peerURLs: ['http://b:1'] });
  const add = sim.unary('/etcdserverpb.Cluster/MemberAdd', MemberAddRequest, request);
  await answered(sim, add, MemberAddResponse);
  if (!leads) await sim.until(() => sim.member.raft.leader === 0n);
  assert.equal(sim.member.raft.isLeader, leads);
  return sim;
}

interface CallResult {
  /** The gRPC status code and message. */
  readonly status: string;
  readonly ms: number;
}

interface Rpc {
  readonly path: string;
  readonly send: (sim: SimMember) => FakeUnaryCall;
}

function rpc<Request>(
  path: string,
  codec: MessageCodec<Request>,
  fields: Partial<Request> = {},
): Rpc {
  return { path, send: (sim) => sim.unary(`/${path}`, codec, codec.create(fields)) };
}

/** Makes one call, and returns its status and duration. */
async function timeCall(sim: SimMember, { send }: Rpc): Promise<CallResult> {
  const startMs = sim.scheduler.monotonicMs();
  const call = send(sim);
  await sim.until(() => call.isOver);
  const ms = sim.scheduler.monotonicMs() - startMs;
  const { code, message } = call.failure ?? { code: 'OK', message: '' };
  return { status: `${code}: ${message}`, ms };
}

const key = utf8Bytes('a');
const PUT = rpc('etcdserverpb.KV/Put', PutRequest, { key });
const RANGE = rpc('etcdserverpb.KV/Range', RangeRequest, { key });
const TIME_TO_LIVE = rpc('etcdserverpb.Lease/LeaseTimeToLive', LeaseTimeToLiveRequest, {
  ID: 9n,
});
const reading = RequestOp.create({ requestRange: RangeRequest.create({ key }) });
const UPDATE = { ID: FOUNDER.id, peerURLs: ['http://localhost:2380'] };

/** The status of a write that raft never accepted. etcd returns Go's context error for it. */
const NEVER_TAKEN = 'DeadlineExceeded: context deadline exceeded';
const TIMEOUT = 'Unavailable: etcdserver: request timed out';
const NO_LEADER = 'Unavailable: etcdserver: no leader';

const CALLS: readonly (readonly [Rpc, string])[] = [
  [PUT, NEVER_TAKEN],
  [rpc('etcdserverpb.KV/DeleteRange', DeleteRangeRequest, { key }), NEVER_TAKEN],
  [rpc('etcdserverpb.KV/Compact', CompactionRequest, { revision: 1 }), NEVER_TAKEN],
  [rpc('etcdserverpb.Lease/LeaseGrant', LeaseGrantRequest, { TTL: 9 }), NEVER_TAKEN],
  [rpc('etcdserverpb.Lease/LeaseRevoke', LeaseRevokeRequest, { ID: 9n }), NEVER_TAKEN],
  [rpc('etcdserverpb.Maintenance/Alarm', AlarmRequest), NEVER_TAKEN],
  [rpc('etcdserverpb.Cluster/MemberUpdate', MemberUpdateRequest, UPDATE), NEVER_TAKEN],
  [rpc('v3lockpb.Lock/Lock', LockRequest, { name: key }), NEVER_TAKEN],
  [rpc('v3electionpb.Election/Campaign', CampaignRequest, { name: key, lease: 5n }), NEVER_TAKEN],
  [RANGE, TIMEOUT],
  [rpc('etcdserverpb.KV/Txn', TxnRequest, { success: [reading] }), TIMEOUT],
  [rpc('etcdserverpb.Cluster/MemberList', MemberListRequest, { linearizable: true }), TIMEOUT],
  [TIME_TO_LIVE, NO_LEADER],
];

/** Calls that complete immediately without a leader. */
const AT_ONCE: readonly (readonly [Rpc, string])[] = [
  [rpc('etcdserverpb.KV/Range', RangeRequest, { key, serializable: true }), 'OK: '],
  [rpc('etcdserverpb.Cluster/MemberList', MemberListRequest), 'OK: '],
  [
    rpc('etcdserverpb.Cluster/MemberAdd', MemberAddRequest, {
      peerURLs: ['http://c:1'],
      isLearner: true,
    }),
    'Unavailable: etcdserver: unhealthy cluster',
  ],
  [
    rpc('etcdserverpb.Maintenance/MoveLeader', MoveLeaderRequest, { targetID: 9n }),
    'FailedPrecondition: etcdserver: not leader',
  ],
];

/** The interval at which the member checks for timed-out requests. */
const SWEEP_MS = 250;
const REQUEST_TIMEOUT_MS = 7000;

describe('without a leader', () => {
  for (const [method, expected] of CALLS) {
    it(`NODE-I5: ${method.path} -> ${expected}, after the request timeout`, async () => {
      const sim = await startWithoutQuorum({ leads: false });
      const { status, ms } = await timeCall(sim, method);
      assert.equal(status, expected);
      assert.ok(ms >= REQUEST_TIMEOUT_MS && ms <= REQUEST_TIMEOUT_MS + SWEEP_MS, String(ms));
      await sim.stop();
    });
  }

  for (const [method, expected] of AT_ONCE) {
    it(`${method.path} -> ${expected}, at once`, async () => {
      const sim = await startWithoutQuorum({ leads: false });
      const { status, ms } = await timeCall(sim, method);
      assert.equal(status, expected);
      assert.ok(ms < 1000, String(ms));
      await sim.stop();
    });
  }

  it('a keep-alive -> no leader, after the request timeout', async () => {
    const sim = await startWithoutQuorum({ leads: false });
    const startMs = sim.scheduler.monotonicMs();
    const stream = sim.bidi('/etcdserverpb.Lease/LeaseKeepAlive');
    stream.receive(LeaseKeepAliveRequest.encode({ ID: 9n }));
    await sim.until(() => stream.isOver);
    assert.equal(stream.failure?.message, 'etcdserver: no leader');
    const ms = sim.scheduler.monotonicMs() - startMs;
    assert.ok(ms >= REQUEST_TIMEOUT_MS && ms <= REQUEST_TIMEOUT_MS + SWEEP_MS, String(ms));
    await sim.stop();
  });

  it('a write times out in the queue -> counted as a failed proposal, and discarded', async () => {
    const sim = await startWithoutQuorum({ leads: false });
    await timeCall(sim, PUT);
    assert.equal(sim.member.meters.failedProposals, 1);
    assert.equal(sim.member.writes.queuedBytes, 0);
    await sim.stop();
  });
});

describe('a leader that has lost its quorum, but has not stepped down yet', () => {
  it('NODE-I5: an appended write -> "request timed out", since it may still commit', async () => {
    const sim = await startWithoutQuorum({ leads: true });
    assert.equal((await timeCall(sim, PUT)).status, TIMEOUT);
    await sim.stop();
  });

  it('a read -> request timed out; a stopping member -> server stopped', async () => {
    const sim = await startWithoutQuorum({ leads: true });
    assert.equal((await timeCall(sim, RANGE)).status, TIMEOUT);
    const call = RANGE.send(sim);
    await sim.stop();
    assert.equal(call.failure?.message, 'etcdserver: server stopped');
  });

  it('NODE-I26: a read -> retried until it times out, with a new context each time', async (t) => {
    const sim = await startWithoutQuorum({ leads: true });
    const readIndex = t.mock.method(Raft.prototype, 'readIndex');
    await timeCall(sim, RANGE);
    const contexts = readIndex.mock.calls.map(({ arguments: [context] }) => context.join());
    assert.ok(contexts.length >= 10, String(contexts.length));
    assert.equal(new Set(contexts).size, contexts.length);
    await sim.stop();
  });

  it('LeaseTimeToLive with unconfirmed leadership -> "no leader", not a stale TTL', async () => {
    const sim = await startWithoutQuorum({ leads: true });
    assert.ok(sim.member.raft.isLeader);
    assert.equal((await timeCall(sim, TIME_TO_LIVE)).status, NO_LEADER);
    await sim.stop();
  });
});
