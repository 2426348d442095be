import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import {
  ConfState,
  HardState,
  InternalRaftRequest,
  PutRequest,
} from '../../../../../src/pb/index.ts';
import { RAFT_DEFAULTS, Raft } from '../../../../../src/raft/index.ts';
import type { Outcome } from '../../../../../src/server/apply/requests.ts';
import { MemberNode } from '../../../../../src/server/member/node/member-node.ts';
import {
  Proposals,
  QUEUED_BYTES_MAX,
  REQUESTS_IN_FLIGHT_MAX,
  UNAPPLIED_ENTRIES_MAX,
  UNAPPLIED_REVOCATIONS_MAX,
} from '../../../../../src/server/member/node/proposals.ts';
import { RequestIds } from '../../../../../src/server/member/node/request-ids.ts';
import { Waiters } from '../../../../../src/server/member/node/waiters.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../../sim/sim-scheduler.ts';
import { RecordingLogger } from '../../../../support/recording-logger.ts';

const PUT = PutRequest.create({ key: utf8Bytes('k'), value: utf8Bytes('v') });

function setUp({ priorityRequest = false } = {}) {
  const proposed: Uint8Array[] = [];
  const target = {
    isLeader: false,
    propose: (data: Uint8Array) => proposed.push(data),
    proposeAsLeader(data: Uint8Array): boolean {
      if (target.isLeader) proposed.push(data);
      return target.isLeader;
    },
    committedIndex: 0,
    appliedIndex: 0,
    queuedBytes: 0,
  };
  const clock = { monotonicMs: () => 0, wallMs: () => 0 };
  const waiters = new Waiters<Outcome>(1000);
  const ids = new RequestIds(0xabcdn, 1);
  const proposals = new Proposals(
    { maxRequestBytes: 100, priorityRequest },
    { target, waiters, ids, clock },
  );
  const outcomes: Outcome[] = [];
  const put = (request: PutRequest): void =>
    proposals.propose('put', request, (outcome) => outcomes.push(outcome));
  return { proposed, proposals, target, waiters, outcomes, put };
}

const codes = (outcomes: readonly Outcome[]): unknown[] =>
  outcomes.map((outcome) => outcome.error?.code);

describe('proposals', () => {
  it('each request gets a unique ID, and is settled once by that ID', () => {
    const { proposed, waiters, outcomes, put } = setUp();
    put(PUT);
    put(PUT);
    const requests = proposed.map((data) => InternalRaftRequest.decode(data));
    assert.deepEqual(
      requests.map(({ header }) => header?.ID),
      [0xabcd_0000_0000_0101n, 0xabcd_0000_0000_0102n],
    );
    assert.deepEqual(requests[0]?.put, PUT);
    waiters.settle(0xabcd_0000_0000_0102n, { response: undefined });
    waiters.settle(0xabcd_0000_0000_0102n, { response: undefined });
    assert.equal(outcomes.length, 1);
    assert.equal(waiters.size, 1);
  });

  it('NODE-I6: proposeAsLeader -> appends on a leader, and fails on a follower without forwarding', () => {
    const { proposed, proposals, target, waiters, outcomes } = setUp();
    const revoke = (): void =>
      proposals.proposeAsLeader('leaseRevoke', { ID: 7n }, (outcome) => outcomes.push(outcome));
    revoke();
    assert.deepEqual([proposed.length, waiters.size], [0, 0]);
    assert.deepEqual(codes(outcomes), ['SERVER_NOT_LEADER']);
    target.isLeader = true;
    revoke();
    assert.deepEqual([proposed.length, waiters.size, outcomes.length], [1, 1, 1]);
  });

  it('larger than the limit once encoded -> SERVER_REQUEST_TOO_LARGE', () => {
    const { proposed, outcomes, put } = setUp();
    put({ ...PUT, value: new Uint8Array(101) });
    assert.deepEqual(codes(outcomes), ['SERVER_REQUEST_TOO_LARGE']);
    assert.equal(proposed.length, 0);
  });

  it('apply lags by UNAPPLIED_ENTRIES_MAX -> accepted; by more -> SERVER_TOO_MANY_REQUESTS', () => {
    const { target, outcomes, put } = setUp();
    target.committedIndex = UNAPPLIED_ENTRIES_MAX;
    put(PUT);
    assert.deepEqual(outcomes, []);
    target.committedIndex += 1;
    put(PUT);
    assert.deepEqual(codes(outcomes), ['SERVER_TOO_MANY_REQUESTS']);
  });

  it('PriorityRequest -> doubles the apply lag limit for lease revocations only', () => {
    const revocationAt = (committedIndex: number, priorityRequest: boolean): unknown[] => {
      const { proposals, target, outcomes, put } = setUp({ priorityRequest });
      target.committedIndex = committedIndex;
      proposals.propose('leaseRevoke', { ID: 7n }, (outcome) => outcomes.push(outcome));
      const revoked = outcomes.length === 0;
      put(PUT);
      return [revoked, codes(outcomes).at(-1)];
    };
    const most = UNAPPLIED_REVOCATIONS_MAX;
    assert.deepEqual(revocationAt(most, true), [true, 'SERVER_TOO_MANY_REQUESTS']);
    assert.deepEqual(revocationAt(most + 1, true), [false, 'SERVER_TOO_MANY_REQUESTS']);
    assert.deepEqual(revocationAt(most, false), [false, 'SERVER_TOO_MANY_REQUESTS']);
  });

  it('QUEUED_BYTES_MAX bytes wait for raft -> SERVER_TOO_MANY_REQUESTS', () => {
    const { target, outcomes, put } = setUp();
    target.queuedBytes = QUEUED_BYTES_MAX;
    put(PUT);
    assert.deepEqual(codes(outcomes), ['SERVER_TOO_MANY_REQUESTS']);
  });

  it('REQUESTS_IN_FLIGHT_MAX requests wait -> SERVER_TOO_MANY_REQUESTS', () => {
    const { waiters, outcomes, put } = setUp();
    for (let id = 0; id < REQUESTS_IN_FLIGHT_MAX; id++) waiters.add(BigInt(id), 0, () => undefined);
    put(PUT);
    assert.deepEqual(codes(outcomes), ['SERVER_TOO_MANY_REQUESTS']);
  });
});

describe('member node: proposals that raft does not accept', () => {
  it('NODE-I5: no leader -> each proposal is dropped after its own timeout, not that of the oldest', () => {
    const random = new SeededRandom(1);
    const scheduler = new SimScheduler(random);
    const raft = new Raft(
      { ...RAFT_DEFAULTS, id: 1n },
      {
        hardState: HardState.create({}),
        confState: ConfState.create({ voters: [1n, 2n] }),
        snapshot: { index: 0, term: 0 },
        entries: [],
        applied: 0,
      },
      { random },
    );
    let nowMs = 0;
    const node = new MemberNode(
      { requestTimeoutMs: 7000, electionTimeoutMs: 1000, heartbeatIntervalMs: 100 },
      {
        raft,
        log: { pending: 0 } as never,
        entries: () => ({
          apply: () => undefined,
          prefetch: (_all, _start, end) => end,
          hasRoom: true,
        }),
        coalesce: (apply) => apply(),
        states: undefined,
        transport: { send: () => undefined, supportsFailover: () => false },
        lost: { add: () => undefined, offerTo: () => undefined },
        ids: new RequestIds(1n, 0),
        confChanges: { offerTo: () => undefined },
        scheduler,
        clock: { monotonicMs: () => nowMs, wallMs: () => 0 },
        logger: new RecordingLogger(),
        onSoftState: () => undefined,
        fatal: (error) => assert.fail(String(error)),
      },
    );
    node.propose(new Uint8Array(10), { id: 1n, startMs: nowMs });
    nowMs = 6000;
    node.propose(new Uint8Array(20), { id: 2n, startMs: nowMs });
    assert.deepEqual(node.sweep(7000), [1n]);
    assert.equal(node.queuedBytes, 20);
    assert.deepEqual(node.sweep(13_000), [2n]);
    assert.equal(node.queuedBytes, 0);
  });
});

describe('waiters', () => {
  it('NODE-I5: expire settles the timed-out waiters, oldest first; settleAll settles the rest', () => {
    const waiters = new Waiters<string>(100);
    const seen: string[] = [];
    waiters.add(1n, 0, (outcome) => seen.push(`1 ${outcome}`));
    waiters.add(2n, 0, (outcome) => seen.push(`2 ${outcome}`));
    waiters.add(3n, 1, (outcome) => seen.push(`3 ${outcome}`));
    waiters.expire(99, () => 'late');
    assert.deepEqual(seen, []);
    waiters.expire(100, () => 'late');
    assert.deepEqual(seen, ['1 late', '2 late']);
    assert.equal(waiters.has(3n), true);
    waiters.settleAll(() => 'stopped');
    assert.deepEqual(seen, ['1 late', '2 late', '3 stopped']);
  });

  it('random add, settle and expire calls -> match a Map as the reference model', () => {
    const random = new SeededRandom(7);
    const waiters = new Waiters<string>(50);
    const model = new Map<bigint, number>();
    const settled: string[] = [];
    const expected: string[] = [];
    // IDs of two members, with gaps, so that some collide in the hash table.
    const ids = Array.from({ length: 6000 }, (_, at) => BigInt(at * 3) << BigInt(16 * (at % 2)));
    for (const [nowMs, id] of ids.entries()) {
      waiters.add(id, nowMs, (outcome) => settled.push(`${id} ${outcome}`));
      model.set(id, nowMs);
      const picked = ids[nowMs - random.below(60)] ?? 1n;
      assert.equal(waiters.has(picked), model.has(picked));
      if (model.delete(picked)) expected.push(`${picked} done`);
      waiters.settle(picked, 'done');
      if (random.below(10) > 0) continue;
      for (const [old, startMs] of model) {
        if (startMs + 50 <= nowMs && model.delete(old)) expected.push(`${old} late ${startMs}`);
      }
      waiters.expire(nowMs, ({ startMs }) => `late ${startMs}`);
      waiters.checkInvariants();
      assert.equal(waiters.size, model.size);
    }
    assert.deepEqual(settled, expected);
  });

  it('10,000 waiters -> settleAll settles them in insertion order', () => {
    const waiters = new Waiters<string>(100);
    const settled: number[] = [];
    for (let at = 0; at < 10_000; at++) waiters.add(BigInt(at), at, () => settled.push(at));
    waiters.checkInvariants();
    waiters.settleAll(() => 'stopped');
    waiters.checkInvariants();
    assert.deepEqual(
      settled,
      Array.from({ length: 10_000 }, (_, at) => at),
    );
  });

  it('a duplicate ID -> an assertion fails', () => {
    const waiters = new Waiters<string>(100);
    waiters.add(1n, 0, () => undefined);
    assert.throws(() => waiters.add(1n, 0, () => undefined), /unique/);
  });
});

describe('request ids', () => {
  it('an ID is the low 16 bits of the member ID, then a counter seeded with the start time', () => {
    const ids = new RequestIds(0x8e9e_05c5_2164_694dn, 0x0102_0304_05);
    assert.equal(ids.next(), 0x694d_0102_0304_0501n);
    assert.equal(ids.next(), 0x694d_0102_0304_0502n);
  });
});
