import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LocalUnaryCall } from '../../../../../src/member/api/local-call.ts';
import type { Outcome } from '../../../../../src/member/apply/requests.ts';
import { ServerError } from '../../../../../src/member/cluster/server-error.ts';
import { MemberEvents } from '../../../../../src/member/runtime/member-events.ts';
import { RequestIds } from '../../../../../src/member/runtime/node/request-ids.ts';
import { Write, type WriteState } from '../../../../../src/member/runtime/writes/write.ts';
import {
  FORWARD_BYTES_MAX,
  REQUESTS_IN_FLIGHT_MAX,
  type Requester,
  UNAPPLIED_ENTRIES_MAX,
  UNAPPLIED_REVOCATIONS_MAX,
  Writes,
  type WritesOptions,
} from '../../../../../src/member/runtime/writes/writes.ts';
import { InternalRaftRequest, PutRequest } from '../../../../../src/pb/index.ts';
import type { ProposeOutcome, RoleName } from '../../../../../src/raft/index.ts';
import { failTest } from '../../../../support/contained-errors.ts';
import { FakeUnaryCall } from '../../../../support/server/fake-calls.ts';

const FIRST_ID = 0xabcd_0000_0000_0101n;
const OPTIONS = {
  requestTimeoutMs: 7000,
  maxRequestBytes: 4 * FORWARD_BYTES_MAX,
  priorityRequest: false,
  queuedBytesMax: Infinity,
};

/** A follower in term 2. `batches` holds what raft has accepted. */
function setUp(options: Partial<WritesOptions> = {}, canBind = true) {
  const batches: InternalRaftRequest[][] = [];
  const raft = {
    role: 'follower' as RoleName,
    leader: 2n,
    term: 2,
    commitIndex: 0,
    appliedIndex: 0,
    acceptsProposals: true,
    isCutOff: false,
    proposeConfChange: () => assert.fail('no membership change'),
    propose(payloads: readonly Uint8Array[], isBound = false): ProposeOutcome {
      batches.push(payloads.map((data) => InternalRaftRequest.decode(data)));
      if (raft.role === 'leader') return { kind: 'appended', index: 1, term: raft.term };
      return { kind: 'forwarded', to: 2n, term: isBound ? raft.term : 0 };
    },
  };
  let nowMs = 0;
  const events = new MemberEvents();
  const meters = { failedProposals: 0, requests: { ended: () => undefined }, applies: {} };
  const writes = new Writes(
    { ...OPTIONS, ...options },
    {
      raft,
      fatal: failTest,
      events,
      wake: () => undefined,
      isCutOff: () => raft.isCutOff,
      supportsFailover: () => canBind,
      saveCommit: (_, done) => done?.(),
      ids: new RequestIds(0xabcdn, 1),
      clock: { monotonicMs: () => nowMs, pausedMsSince: () => 0, wallMs: () => 0 },
      meters: meters as never,
    },
  );
  const codes: unknown[] = [];
  const done = ({ error }: Outcome): void => void codes.push(error?.code ?? 'OK');
  const put = (bytes = 1, requester: Requester = { call: { cancelled: false } }): void =>
    writes.propose('put', PutRequest.create({ value: new Uint8Array(bytes) }), done, requester);
  /** Runs a turn, and returns how many entries raft has accepted so far. */
  const turn = (): number => {
    writes.proposeQueued();
    return batches.flat().length;
  };
  const startTerm = (term: number): number => {
    raft.term = Math.max(raft.term, term);
    events.termStarted.emit(term);
    return turn();
  };
  const sweepAt = (ms: number): void => {
    nowMs = ms;
    writes.sweep(() => new ServerError('SERVER_TIMEOUT', ''));
  };
  return { raft, events, writes, batches, codes, done, put, turn, startTerm, sweepAt };
}

/** A follower that has forwarded one put in term 2. */
function forwarded(requester?: Requester, canBind = true) {
  const on = setUp({}, canBind);
  on.put(1, requester);
  on.turn();
  return on;
}

describe('writes: admission', () => {
  it('each request gets a unique ID, and completes once by that ID', () => {
    const { writes, batches, codes, put, turn } = setUp();
    put();
    put();
    turn();
    assert.deepEqual(
      batches.flat().map(({ header }) => header?.ID),
      [FIRST_ID, FIRST_ID + 1n],
    );
    for (const id of [FIRST_ID, FIRST_ID, 5n]) writes.applied(id)?.({ response: undefined });
    assert.deepEqual([codes, writes.pending], [['OK'], 1]);
  });

  it('NODE-I6: proposeAsLeader -> appends at once on a leader, and is never queued or repeated', () => {
    const { raft, writes, batches, codes, done, startTerm } = setUp();
    const revoke = (): void => writes.proposeAsLeader('leaseRevoke', { ID: 7n }, done);
    revoke();
    Object.assign(raft, { role: 'leader', acceptsProposals: false });
    revoke();
    assert.deepEqual([codes, writes.pending], [['SERVER_NOT_LEADER', 'SERVER_NOT_LEADER'], 0]);
    raft.acceptsProposals = true;
    revoke();
    assert.deepEqual([batches.length, writes.pending, startTerm(3)], [1, 1, 1]);
  });

  it('larger than the limit once encoded -> SERVER_REQUEST_TOO_LARGE, unless it is internal', () => {
    const { codes, put, turn } = setUp({ maxRequestBytes: 100 });
    put(99);
    put(99, { isInternal: true });
    assert.deepEqual([codes, turn()], [['SERVER_REQUEST_TOO_LARGE'], 1]);
  });

  it('apply lags by UNAPPLIED_ENTRIES_MAX -> accepted; by more -> SERVER_TOO_MANY_REQUESTS', () => {
    const { raft, codes, put } = setUp();
    raft.commitIndex = UNAPPLIED_ENTRIES_MAX;
    put();
    assert.equal(codes.length, 0);
    raft.commitIndex++;
    put();
    assert.deepEqual(codes, ['SERVER_TOO_MANY_REQUESTS']);
  });

  it('PriorityRequest -> doubles the apply lag limit for lease revocations only', () => {
    const acceptedAt = (commitIndex: number, priorityRequest: boolean) => {
      const { raft, writes, batches, done, put, turn } = setUp({ priorityRequest });
      raft.commitIndex = commitIndex;
      writes.propose('leaseRevoke', { ID: 7n }, done);
      put();
      turn();
      return batches.flat().map(({ leaseRevoke }) => leaseRevoke?.ID);
    };
    const most = UNAPPLIED_REVOCATIONS_MAX;
    assert.deepEqual(
      [acceptedAt(most, true), acceptedAt(most + 1, true), acceptedAt(most, false)],
      [[7n], [], []],
    );
  });

  it('the queue is full -> SERVER_TOO_MANY_REQUESTS, until raft accepts it', () => {
    const { codes, put, turn } = setUp({ queuedBytesMax: 100 });
    put(100);
    put();
    turn();
    put();
    assert.deepEqual([codes, turn()], [['SERVER_TOO_MANY_REQUESTS'], 2]);
  });

  it('REQUESTS_IN_FLIGHT_MAX requests wait -> SERVER_TOO_MANY_REQUESTS', () => {
    const { codes, put } = setUp();
    for (let count = 0; count <= REQUESTS_IN_FLIGHT_MAX; count++) put();
    assert.deepEqual(codes, ['SERVER_TOO_MANY_REQUESTS']);
  });

  it('a stop -> queued, proposed and later writes fail, and none is proposed', () => {
    const { writes, codes, put, startTerm } = forwarded();
    put();
    writes.stop();
    put();
    assert.deepEqual([codes, startTerm(3)], [Array(3).fill('SERVER_STOPPED'), 1]);
  });
});

describe('writes: the queue', () => {
  const HALF = FORWARD_BYTES_MAX / 2 - 100;
  const sizes = (batches: InternalRaftRequest[][]) =>
    batches.map((batch) => batch.map(({ put }) => put?.value.length));

  it('on a leader -> all are proposed in one batch', () => {
    const { raft, batches, put, turn } = setUp();
    raft.role = 'leader';
    put(FORWARD_BYTES_MAX);
    put(5, {});
    turn();
    assert.deepEqual(sizes(batches), [[FORWARD_BYTES_MAX, 5]]);
  });

  it("on a follower -> batches of at most FORWARD_BYTES_MAX, without mixing in the member's own writes", () => {
    const { writes, batches, put, turn } = setUp();
    for (const bytes of [HALF, HALF, 300, 2, FORWARD_BYTES_MAX, 3]) put(bytes);
    put(4, {});
    turn();
    assert.deepEqual(sizes(batches), [[HALF, HALF], [300, 2], [FORWARD_BYTES_MAX], [3], [4]]);
    assert.equal(writes.queuedBytes, 0);
  });

  it('NODE-I5: raft accepts nothing -> each write is dropped after its own timeout', () => {
    const { raft, writes, batches, codes, put, turn, sweepAt } = setUp();
    raft.acceptsProposals = false;
    put(1000);
    turn();
    sweepAt(6000);
    put(20);
    sweepAt(7000);
    assert.deepEqual([codes, writes.queuedBytes < 100], [['SERVER_NEVER_TAKEN'], true]);
    raft.acceptsProposals = true;
    turn();
    sweepAt(13_000);
    assert.deepEqual([sizes(batches), codes.at(-1)], [[[20]], 'SERVER_TIMEOUT']);
  });

  it('API-I23: cut off -> writes stay queued, and only those that cannot commit are rejected', () => {
    const { raft, events, writes, codes, put, turn } = forwarded();
    events.termStarted.emit((raft.term = 3));
    raft.isCutOff = true;
    put();
    put(1, {});
    assert.equal(turn(), 1);
    const reject = () => writes.rejectUnsent(() => true, new ServerError('SERVER_REDIRECTED', ''));
    reject();
    raft.isCutOff = false;
    put();
    assert.equal(turn(), 3);
    reject();
    assert.deepEqual(codes, ['SERVER_REDIRECTED', 'SERVER_REDIRECTED']);
  });

  it("NODE-I5: held back while a leader is known -> times out with etcd's error for a forwarded write", () => {
    const { raft, codes, put, turn, sweepAt } = setUp();
    raft.isCutOff = true;
    put();
    turn();
    raft.acceptsProposals = false;
    sweepAt(1000);
    put();
    turn();
    sweepAt(8000);
    assert.deepEqual(codes, ['SERVER_TIMEOUT', 'SERVER_NEVER_TAKEN']);
  });

  it('API-I22: a sweep drops cancelled writes, but not the cleanup of a lock call', () => {
    const { codes, put, turn, sweepAt } = setUp();
    const lock = new FakeUnaryCall();
    lock.abort({ code: 'Canceled', message: '' });
    put(1, { call: lock });
    put(1, { call: new LocalUnaryCall(lock, () => undefined) });
    sweepAt(1);
    assert.deepEqual([codes, turn()], [['SERVER_NEVER_TAKEN'], 1]);
  });
});

describe('writes: a leader change', () => {
  it('NODE-I34: a lost write is proposed again once per new term, with the same ID and identity', () => {
    const identity = { username: 'u', revision: 4 };
    const { batches, startTerm } = forwarded({ identity, call: { cancelled: false } });
    assert.deepEqual([1, 2, 3, 3, 5].map(startTerm), [1, 1, 2, 2, 3]);
    assert.deepEqual(batches[1], batches[0]);
    assert.deepEqual(batches[1]?.[0]?.header, { ID: FIRST_ID, username: 'u', authRevision: 4 });
  });

  it('NODE-I34: two terms start before the retry is sent -> it is sent once, before newer writes', () => {
    const { events, batches, put, startTerm } = forwarded();
    put(2);
    events.termStarted.emit(3);
    startTerm(4);
    assert.deepEqual(
      batches[1]?.map(({ header }) => header?.ID),
      [FIRST_ID, FIRST_ID + 1n],
    );
  });

  it('NODE-I34: no retry of a proposal that is not bound to a term, or has no client call', () => {
    assert.deepEqual(
      [forwarded(undefined, false).startTerm(3), forwarded({}).startTerm(3)],
      [1, 1],
    );
  });

  it('NODE-I34: no retry of a write that is applied but not answered, or that a snapshot may include', () => {
    const [applied, skipped] = [forwarded(), forwarded()];
    applied.writes.applied(FIRST_ID);
    skipped.events.stateReplaced.emit();
    assert.deepEqual([applied.startTerm(3), skipped.startTerm(3)], [1, 1]);
  });

  for (const how of [{ cancelled: true }, { timeoutMs: 0 }, { forbidsRetry: true }]) {
    it(`NODE-I34: no retry with ${JSON.stringify(how)}, even if the retry is queued`, () => {
      const call = { cancelled: false };
      const { events, codes, turn } = forwarded({ call });
      events.termStarted.emit(3);
      Object.assign(call, how);
      assert.deepEqual([turn(), codes], [1, ['SERVER_WRITE_LOST']]);
    });
  }

  it('NODE-I34: a local call forbids retries once the call of its client is over', () => {
    const outer = new FakeUnaryCall();
    const local = new LocalUnaryCall(new LocalUnaryCall(outer, () => {}), () => {});
    assert.equal(local.forbidsRetry, false);
    outer.abort({ code: 'Canceled', message: '' });
    assert.equal(local.forbidsRetry, true);
  });

  it('NODE-I34: no retry after the request timeout', () => {
    const { events, codes, turn, sweepAt } = forwarded();
    events.termStarted.emit(3);
    sweepAt(7000);
    assert.deepEqual([turn(), codes], [1, ['SERVER_TIMEOUT']]);
  });

  const ILLEGAL: WriteState[][] = [
    ['lost'],
    ['proposed', 'proposed'],
    ['unprovable', 'lost'],
    ['done', 'done'],
  ];
  for (const path of ILLEGAL) {
    it(`NODE-I34: queued -> ${path.join(' -> ')} fails an assertion`, () => {
      const write = new Write({} as Write);
      for (const state of path.slice(0, -1)) write.enter(state);
      assert.throws(() => write.enter(path.at(-1) as WriteState), /a write must not go from/);
    });
  }
});
