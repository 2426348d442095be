import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EMPTY_BYTES } from '../../../../src/base/bytes.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import type { RpcFailure, ServiceMethod, ServiceTable } from '../../../../src/grpc/index.ts';
import { Admission, withAdmission } from '../../../../src/member/api/admission.ts';
import { CHECKS } from '../../../../src/member/api/admission-checks.ts';
import { CLIENT_VERSIONS_MAX, ClientRequests } from '../../../../src/member/api/client-requests.ts';
import { LeaderWatch, OpenCalls } from '../../../../src/member/api/open-calls.ts';
import { LeaderWait } from '../../../../src/member/runtime/peers/leader-wait.ts';
import { RangeRequest } from '../../../../src/pb/index.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../sim/sim-scheduler.ts';
import { FakeBidiCall, FakeUnaryCall } from '../../../support/server/fake-calls.ts';

const NO_LEADER: RpcFailure = { code: 'Unavailable', message: 'etcdserver: no leader' };
const LEARNER = {
  code: 'FailedPrecondition',
  message: 'etcdserver: rpc not supported for learner',
};

const PATHS = {
  range: '/etcdserverpb.KV/Range',
  put: '/etcdserverpb.KV/Put',
  status: '/etcdserverpb.Maintenance/Status',
  snapshot: '/etcdserverpb.Maintenance/Snapshot',
  watch: '/etcdserverpb.Watch/Watch',
};

type Headers = Record<string, string>;

/** Stub handlers wrapped in admission, with a member status that tests can change. */
function setUp() {
  const state = {
    isElecting: false,
    version: '3.6.0' as string | undefined,
    leader: 1n,
    isLearner: false,
  };
  const seen: string[] = [];
  const echo = (path: string): ServiceMethod => ({
    kind: 'unary',
    handler: (call, request) => {
      seen.push(path);
      call.reply(request);
    },
  });
  const table: ServiceTable = new Map<string, ServiceMethod>([
    ...[PATHS.range, PATHS.put, PATHS.status].map((path) => [path, echo(path)] as const),
    [PATHS.snapshot, { kind: 'server-stream', handler: () => void seen.push(PATHS.snapshot) }],
    [PATHS.watch, { kind: 'bidi', handler: () => void seen.push(PATHS.watch) }],
  ]);
  const status = {
    get hasClusterVersion() {
      return state.version !== undefined;
    },
    get hasLeader() {
      return state.leader !== 0n;
    },
    get isLearner() {
      return state.isLearner;
    },
    isRedirecting: false,
    isRepairing: false,
    isAuthEnabled: false,
    isStopped: false,
    limitsReads: false,
    limitsWrites: false,
    hasV2Auth: false,
    hasSpaceFor: () => true,
  };
  const waiting: (() => void)[] = [];
  const unused = () => assert.fail('this check passes by the status alone');
  const ports = {
    status,
    callers: { admitRoot: unused, admitUser: unused },
    quota: { hasRoomFor: unused, raiseAlarm: unused },
    limits: { enforce: unused },
    redirector: { reject: unused, isResumed: () => false },
    leaderWait: {
      isLeaderLost: true,
      add: (done: () => void) => (state.isElecting ? waiting.push(done) : done()),
    },
    verdict: { isDiverged: false, trust: 'trusted' as const },
    divergence: { firstComparison: { hold: unused } },
    calls: new OpenCalls(),
    requests: new ClientRequests(),
  };
  const guarded = withAdmission(table, CHECKS, {}, ports);
  return {
    ...ports,
    waiting,
    raft: state,
    state,
    seen,
    unary: (path: string, headers: Headers = {}, request: Uint8Array = EMPTY_BYTES) => {
      const method = guarded.get(path);
      const call = new FakeUnaryCall(headers);
      if (method?.kind === 'unary') method.handler(call, request);
      return call;
    },
    stream: (path: string, headers: Headers = {}) => {
      const method = guarded.get(path);
      const call = new FakeBidiCall(headers);
      if (method?.kind === 'bidi') method.handler(call);
      if (method?.kind === 'server-stream') method.handler(call, EMPTY_BYTES);
      return call;
    },
  };
}

describe('admission', () => {
  for (const hasLeader of [true, false]) {
    it(`calls that require a leader wait for an election, and ${hasLeader ? 'run if it succeeds' : 'fail if it fails'}`, () => {
      const { state, waiting, seen, unary, stream } = setUp();
      state.leader = 0n;
      state.isElecting = true;
      const calls = [
        unary(PATHS.put, { hasleader: 'true' }),
        stream(PATHS.watch, { hasleader: 'true' }),
      ];
      assert.equal(seen.length, 0);
      if (hasLeader) state.leader = 7n;
      for (const done of waiting) done();
      assert.equal(seen.length, hasLeader ? 2 : 0);
      for (const call of calls)
        assert.equal(call.failure?.message, hasLeader ? undefined : 'etcdserver: no leader');
    });
  }

  it('the leader has exited, and etcd would not have noticed yet -> a stream that requires one is admitted', () => {
    const { state, leaderWait, seen, stream } = setUp();
    state.leader = 0n;
    leaderWait.isLeaderLost = false;
    assert.equal(stream(PATHS.watch, { hasleader: 'true' }).isOver, false);
    assert.deepEqual(seen, [PATHS.watch]);
  });

  it('without an enforcer, a failing check returns false and leaves the call open', () => {
    const { status } = setUp();
    const admission = new Admission(PATHS.put, {});
    const call = new FakeUnaryCall({ hasleader: 'true' });
    assert.equal(admission.admits(call, EMPTY_BYTES, status), true);
    for (const obstacle of [
      { limitsWrites: true },
      { hasClusterVersion: false },
      { isRepairing: true },
      { isLearner: true },
      { hasLeader: false },
      { hasSpaceFor: () => false },
    ]) {
      assert.equal(admission.admits(call, EMPTY_BYTES, { ...status, ...obstacle }), false);
    }
    assert.equal(call.isOver, false);
  });

  it('healthy member -> admits unary and streaming calls', () => {
    const { unary, stream, seen } = setUp();
    assert.ok(unary(PATHS.put).response !== undefined);
    assert.equal(stream(PATHS.watch).isOver, false);
    assert.equal(stream(PATHS.snapshot).isOver, false);
    assert.deepEqual(seen, [PATHS.put, PATHS.watch, PATHS.snapshot]);
  });

  it('API-I9: several checks fail -> the error of the first, and no handler runs', () => {
    const { unary, stream, seen, state, requests } = setUp();
    const headers = { hasleader: 'true', 'client-api-version': '3\xff' };
    Object.assign(state, { version: undefined, isLearner: true, leader: 0n });
    const errors = (): unknown[] => [
      unary(PATHS.put, headers).failure?.message,
      stream(PATHS.watch, headers).failure?.message,
    ];
    assert.deepEqual(errors(), Array(2).fill('etcdserver: not capable'));
    state.version = '3.6.0';
    assert.deepEqual(errors(), Array(2).fill('etcdserver: rpc not supported for learner'));
    state.isLearner = false;
    assert.deepEqual(errors(), Array(2).fill('etcdserver: invalid client api version'));
    assert.equal(requests.counts.unary.size, 0);
    headers['client-api-version'] = '3.6';
    assert.deepEqual(errors(), Array(2).fill('etcdserver: no leader'));
    assert.equal(requests.counts.unary.get('3.6'), 1);
    assert.deepEqual(seen, []);
  });

  it('member under repair -> serves Status; reads, writes and streams get Unavailable', () => {
    const { unary, stream, status, seen } = setUp();
    status.isRepairing = true;
    const calls = [
      unary(PATHS.range),
      unary(PATHS.put),
      stream(PATHS.watch),
      stream(PATHS.snapshot),
    ];
    assert.deepEqual(
      calls.map(({ failure }) => failure?.code),
      Array(4).fill('Unavailable'),
    );
    unary(PATHS.status);
    assert.deepEqual(seen, [PATHS.status]);
  });

  it('no leader -> only calls with hasleader=true are rejected', () => {
    const { unary, stream, state } = setUp();
    state.leader = 0n;
    assert.deepEqual(unary(PATHS.put, { hasleader: 'true' }).failure, NO_LEADER);
    assert.deepEqual(stream(PATHS.watch, { hasleader: 'true' }).failure, NO_LEADER);
    assert.ok(unary(PATHS.put).response !== undefined);
    assert.ok(unary(PATHS.put, { hasleader: 'false' }).response !== undefined);
    assert.equal(stream(PATHS.watch).isOver, false);
  });

  it('learner -> serves only Status, serializable reads and Snapshot', () => {
    const { unary, stream, state } = setUp();
    state.isLearner = true;
    const range = (serializable: boolean): Uint8Array =>
      RangeRequest.encode(RangeRequest.create({ key: utf8Bytes('a'), serializable }));
    assert.deepEqual(unary(PATHS.put).failure, LEARNER);
    assert.deepEqual(unary(PATHS.range, {}, range(false)).failure, LEARNER);
    assert.deepEqual(stream(PATHS.watch).failure, LEARNER);
    assert.ok(unary(PATHS.range, {}, range(true)).response !== undefined);
    assert.ok(unary(PATHS.range, {}, Uint8Array.of(0xff)).response !== undefined);
    assert.ok(unary(PATHS.status).response !== undefined);
    assert.equal(stream(PATHS.snapshot).isOver, false);
  });
});

describe('client requests', () => {
  it('calls -> counted by kind and version', () => {
    const { unary, stream, requests } = setUp();
    unary(PATHS.put);
    unary(PATHS.put, { 'client-api-version': '3.6' });
    unary(PATHS.put, { 'client-api-version': '3.6' });
    stream(PATHS.watch, { 'client-api-version': '\xc3\xa9' });
    assert.deepEqual(
      [...requests.counts.unary],
      [
        ['unknown', 1],
        ['3.6', 2],
      ],
    );
    assert.deepEqual([...requests.counts.stream], [['é', 1]]);
  });

  it('API-I14: CLIENT_VERSIONS_MAX versions -> further ones are counted together', () => {
    const requests = new ClientRequests();
    for (let i = 0; i < CLIENT_VERSIONS_MAX + 5; i++) requests.count('unary', `v${i}`);
    requests.count('unary', 'v0');
    assert.equal(requests.counts.unary.size, CLIENT_VERSIONS_MAX + 1);
    assert.equal(requests.counts.unary.get('other'), 5);
    assert.equal(requests.counts.unary.get('v0'), 2);
  });
});

describe('open calls', () => {
  it('a completed, failed or cancelled call is no longer tracked', () => {
    const { stream, calls } = setUp();
    const [ended, failed, cancelled] = [0, 1, 2].map(() => stream(PATHS.watch));
    assert.equal(calls.size, 3);
    ended?.end();
    failed?.fail(NO_LEADER);
    cancelled?.cancel();
    assert.equal(calls.size, 0);
  });

  it('the server stops -> all are aborted, which their handlers see as cancelled', () => {
    const { stream, calls } = setUp();
    const call = stream(PATHS.watch);
    let isCancelled = false;
    call.onCancel(() => {
      isCancelled = true;
    });
    calls.endAll();
    assert.equal(isCancelled, true);
    assert.equal(call.failure?.message, 'etcdserver: server stopped');
    assert.equal(calls.size, 0);
  });
});

describe('leader watch', () => {
  it('API-I10: three consecutive election timeouts without a leader -> streams that require one are closed', async () => {
    const { stream, state, raft, calls } = setUp();
    const scheduler = new SimScheduler(new SeededRandom(1));
    // The scheduler has nothing else to run, so each step is one election timeout.
    const pass = async (timeouts: number): Promise<void> => {
      for (let i = 0; i < timeouts; i++) await scheduler.step();
    };
    const requiringLeader = stream(PATHS.watch, { hasleader: 'true' });
    const other = stream(PATHS.watch);
    const time = {
      nowMs: 0,
      monotonicMs: () => time.nowMs,
      pausedMsSince: () => 0,
      wallMs: () => 0,
    };
    const options = { electionTimeoutMs: 1000 };
    const leaderWait = new LeaderWait(options, {
      node: Object.assign(raft, { leaderExpectedUntilMs: 1500 }),
      clock: time,
      scheduler,
    });
    const redirector = { sweep: () => undefined };
    const watch = new LeaderWatch(options, { scheduler, leaderWait, calls, redirector });
    state.leader = 0n;
    await pass(1);
    time.nowMs = 1000;
    await pass(2);
    state.leader = 7n;
    await pass(1);
    state.leader = 0n;
    await pass(2);
    assert.equal(requiringLeader.isOver, false);
    await pass(1);
    assert.deepEqual(requiringLeader.failure, NO_LEADER);
    assert.equal(other.isOver, false);
    watch.stop();
    assert.equal(scheduler.size, 0);
  });
});
