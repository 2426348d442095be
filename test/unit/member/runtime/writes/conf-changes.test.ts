import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ServerError } from '../../../../../src/member/cluster/server-error.ts';
import { MemberEvents } from '../../../../../src/member/runtime/member-events.ts';
import { RequestIds } from '../../../../../src/member/runtime/node/request-ids.ts';
import {
  CONF_CHANGES_WAITING_MAX,
  Writes,
} from '../../../../../src/member/runtime/writes/writes.ts';
import { type ConfChange, ConfChangeType } from '../../../../../src/pb/index.ts';
import type { ProposeOutcome } from '../../../../../src/raft/index.ts';
import { failTest } from '../../../../support/contained-errors.ts';

const APPENDED: ProposeOutcome = { kind: 'appended', index: 5, term: 2 };
const PENDING: ProposeOutcome = { kind: 'dropped', reason: 'conf-change-pending' };

function setUp() {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs, pausedMsSince: () => 0, wallMs: () => 0 };
  const offered: ConfChange[] = [];
  const raft = {
    outcome: APPENDED,
    acceptsProposals: true,
    proposeConfChange(change: ConfChange): ProposeOutcome {
      offered.push(change);
      return raft.outcome;
    },
  };
  let wakes = 0;
  const events = new MemberEvents();
  const proposals = new Writes(
    { requestTimeoutMs: 7000, maxRequestBytes: 0, priorityRequest: false, queuedBytesMax: 0 },
    {
      raft: raft as never,
      fatal: failTest,
      ids: new RequestIds(1n, 0),
      clock,
      events,
      wake: () => {
        wakes++;
      },
      isCutOff: () => false,
      saveCommit: () => assert.fail('a membership change syncs its own commit'),
      supportsFailover: () => true,
      meters: Object.freeze({}) as never,
    },
  );
  const call = { cancelled: false };
  const outcomes: string[] = [];
  const invalid = new Set<bigint>();
  const validate = (nodeId: bigint) => () =>
    invalid.has(nodeId) ? new ServerError('SERVER_UNHEALTHY', 'not any more') : undefined;
  const propose = (nodeId: bigint): void =>
    proposals.proposeChange(
      {
        change: { type: ConfChangeType.ConfChangeRemoveNode, nodeId, context: undefined },
        validate: validate(nodeId),
        call,
      },
      (error) =>
        outcomes.push(`${nodeId} ${(error as { code?: string } | undefined)?.code ?? 'done'}`),
    );
  const offer = (): void => {
    const before = wakes;
    proposals.proposeQueued();
    if (wakes > before) offer();
  };
  const at = (ms: number): void => {
    nowMs = ms;
    proposals.sweep(() => new ServerError('SERVER_TIMEOUT', 'late'));
  };
  return {
    events,
    call,
    proposals,
    propose,
    invalid,
    offer,
    at,
    raft,
    offered,
    outcomes,
    wakes: () => wakes,
  };
}

describe('conf change proposals', () => {
  it('NODE-I10: concurrent changes -> each is proposed after the previous one is applied', () => {
    const { proposals, propose, offer, offered, outcomes, wakes } = setUp();
    for (const id of [1n, 2n, 3n]) propose(id);
    offer();
    offer();
    assert.deepEqual(
      offered.map(({ nodeId }) => nodeId),
      [1n],
    );
    const woken = wakes();
    proposals.settleChange(offered[0]?.id ?? 0n, undefined);
    assert.equal(wakes(), woken + 1);
    offer();
    proposals.settleChange(offered[1]?.id ?? 0n, new Error('refused'));
    offer();
    assert.deepEqual(
      offered.map(({ nodeId }) => nodeId),
      [1n, 2n, 3n],
    );
    assert.deepEqual(outcomes, ['1 done', '2 done']);
  });

  it('NODE-I10: raft drops a change because another is pending -> retried until it times out', () => {
    const { propose, offer, at, raft, offered, outcomes } = setUp();
    raft.outcome = PENDING;
    propose(1n);
    offer();
    at(3000);
    propose(2n);
    offer();
    assert.equal(offered.length, 2);
    at(7000);
    raft.outcome = APPENDED;
    offer();
    assert.deepEqual(outcomes, ['1 SERVER_NEVER_TAKEN']);
    assert.equal(offered.at(-1)?.nodeId, 2n);
  });

  it('NODE-I10: a change that is never applied -> the next is proposed once it has timed out', () => {
    const { propose, offer, at, offered } = setUp();
    propose(1n);
    offer();
    at(6000);
    propose(2n);
    offer();
    at(7000);
    offer();
    assert.deepEqual(
      offered.map(({ nodeId }) => nodeId),
      [1n, 2n],
    );
  });

  it('NODE-I10: the previous change makes a queued one invalid -> it is rejected, and the next is proposed', () => {
    const { proposals, propose, invalid, offer, offered, outcomes } = setUp();
    for (const id of [1n, 2n, 3n]) propose(id);
    offer();
    invalid.add(2n);
    proposals.settleChange(offered[0]?.id ?? 0n, undefined);
    offer();
    assert.deepEqual(outcomes, ['1 done', '2 SERVER_UNHEALTHY']);
    assert.deepEqual(
      offered.map(({ nodeId }) => nodeId),
      [1n, 3n],
    );
  });

  const LOST: Record<string, [(on: ReturnType<typeof setUp>) => unknown, number]> = {
    'still valid': [() => undefined, 2],
    'no longer valid': [({ invalid }) => invalid.add(1n), 1],
    cancelled: [({ call }) => (call.cancelled = true), 1],
    'perhaps in a snapshot': [({ events }) => events.stateReplaced.emit(), 1],
  };
  for (const [name, [act, count]] of Object.entries(LOST)) {
    it(`NODE-I34: a later term starts, and the change is ${name} -> ${count} proposals`, () => {
      const on = setUp();
      on.propose(1n);
      on.offer();
      act(on);
      on.events.termStarted.emit(3);
      on.offer();
      assert.equal(on.offered.length, count);
    });
  }

  it('removing the last voter -> rejected', () => {
    const { propose, offer, raft, outcomes } = setUp();
    raft.outcome = { kind: 'dropped', reason: 'last-voter' };
    propose(1n);
    offer();
    assert.deepEqual(outcomes, ['1 SERVER_NOT_ENOUGH_STARTED']);
  });

  it('more than CONF_CHANGES_WAITING_MAX changes -> rejected; a stop -> all pending ones fail', () => {
    const { proposals, propose, outcomes } = setUp();
    for (let at = 0; at < CONF_CHANGES_WAITING_MAX; at++) propose(BigInt(at));
    propose(5n);
    assert.deepEqual(outcomes, ['5 SERVER_TOO_MANY_REQUESTS']);
    proposals.stop();
    assert.equal(outcomes.length, CONF_CHANGES_WAITING_MAX + 1);
    assert.equal(outcomes.at(-1), `${CONF_CHANGES_WAITING_MAX - 1} SERVER_STOPPED`);
  });
});
