import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PutRequest } from '../../../../../src/pb/index.ts';
import { LocalUnaryCall } from '../../../../../src/server/api/local-call.ts';
import { decodeEntry } from '../../../../../src/server/apply/entry-data.ts';
import type { Outcome } from '../../../../../src/server/apply/requests.ts';
import { ServerError } from '../../../../../src/server/cluster/server-error.ts';
import {
  isCallOver,
  LocalProposals,
  LocalRequest,
} from '../../../../../src/server/member/node/local-proposals.ts';
import { LostProposals } from '../../../../../src/server/member/node/lost-proposals.ts';
import {
  type EntryTaker,
  PendingProposals,
} from '../../../../../src/server/member/node/pending-proposals.ts';
import { Waiters } from '../../../../../src/server/member/node/waiters.ts';
import { FakeUnaryCall } from '../../../../support/server/fake-calls.ts';

const identity = { username: 'u', revision: 4 };

/** A follower that has forwarded one put in term 2. */
function setUp({ canBind = true, hasCall = true } = {}) {
  const waiters = new Waiters<Outcome>(7000);
  const lost = new LostProposals(waiters);
  const call = { cancelled: false };
  const errors: unknown[] = [];
  const put = { kind: 'put', request: PutRequest.create({ lease: 5n }) } as const;
  const write = new LocalRequest(put, { id: 9n, identity }, 0, ({ error }) =>
    errors.push(error?.code),
  );
  write.call = hasCall ? call : undefined;
  waiters.join(write);
  const sent: Uint8Array[] = [];
  const follower = (term: number): EntryTaker => ({
    role: 'follower',
    propose: (payloads, isBound) => {
      sent.push(...payloads);
      return { kind: 'forwarded', to: 2n, term: isBound ? term : 0 };
    },
  });
  const pending = new PendingProposals();
  pending.add(Uint8Array.of(1), write);
  pending.offerTo(follower(2), new LocalProposals(), canBind);
  /** Applies the first entry of `term`, and returns how often the put has been sent. */
  const start = (term: number) => {
    lost.termStarted(term);
    lost.offerTo(follower(term), new LocalProposals(), true);
    return sent.length;
  };
  return { waiters, lost, call, errors, sent, start };
}

describe('lost proposals', () => {
  it('NODE-I34: a lost write is proposed again once per new term, with the same ID and identity', () => {
    const { sent, start } = setUp();
    assert.deepEqual([1, 2, 3, 3, 5].map(start), [1, 1, 2, 2, 3]);
    const again = decodeEntry(sent[1] as Uint8Array);
    assert.ok(again?.kind === 'put');
    assert.deepEqual([again.id, again.identity, again.request.lease], [9n, identity, 5n]);
  });

  it('NODE-I34: two terms start before the retry is sent -> it is queued once', () => {
    const { lost, start } = setUp();
    lost.termStarted(3);
    assert.equal(start(4), 2);
  });

  it('NODE-I34: no retry of a proposal that is not bound to a term, or has no client call', () => {
    assert.equal(setUp({ canBind: false }).start(3), 1);
    assert.equal(setUp({ hasCall: false }).start(3), 1);
  });

  it('NODE-I34: no retry of a proposal that was applied, or that a snapshot may include', () => {
    const [applied, skipped] = [setUp(), setUp()];
    applied.lost.applied(9n);
    skipped.lost.entriesSkipped();
    assert.deepEqual([applied.start(3), skipped.start(3)], [1, 1]);
  });

  for (const how of [{ cancelled: true }, { timeoutMs: 0 }, { isAbandoned: true }]) {
    it(`NODE-I34: no retry once the call has ended (${JSON.stringify(how)}), even if the retry is queued`, () => {
      const { lost, call, errors, start } = setUp();
      lost.termStarted(3);
      Object.assign(call, how);
      assert.deepEqual([start(3), errors], [1, ['SERVER_LEADER_CHANGED']]);
    });
  }

  it('NODE-I34: isCallOver is true for the cleanup call of a cancelled lock call', () => {
    const outer = new FakeUnaryCall();
    assert.equal(isCallOver(new LocalUnaryCall(outer, () => undefined)), false);
    outer.abort({ code: 'Canceled', message: '' });
    assert.equal(isCallOver(new LocalUnaryCall(outer, () => undefined)), true);
  });

  it('NODE-I34: no retry after the request timeout', () => {
    const { lost, waiters, errors, start } = setUp();
    lost.termStarted(3);
    waiters.expire(7000, () => ({ error: new ServerError('SERVER_TIMEOUT', '') }));
    assert.deepEqual([start(3), errors], [1, ['SERVER_TIMEOUT']]);
  });
});
