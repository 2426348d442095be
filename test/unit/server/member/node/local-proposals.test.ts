import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { NOBODY } from '../../../../../src/auth/index.ts';
import { Entry, PutRequest } from '../../../../../src/pb/index.ts';
import {
  LocalProposals,
  LocalRequest,
} from '../../../../../src/server/member/node/local-proposals.ts';

const put = { kind: 'put', request: PutRequest.create() } as const;
let id = 0n;

function request(): LocalRequest {
  return new LocalRequest(put, { id: ++id, identity: NOBODY }, 0, () => undefined) as LocalRequest;
}

function take(proposals: LocalProposals, index: number, term: number): LocalRequest | undefined {
  proposals.checkInvariants();
  return proposals.take(Entry.create({ index, term }));
}

describe('local proposals', () => {
  it('take returns the request of a local entry, and undefined for other entries', () => {
    const proposals = new LocalProposals();
    const [a, b] = [request(), request()];
    proposals.appended(a, 5, 2);
    proposals.appended(b, 7, 2);
    assert.deepEqual(
      [4, 5, 6, 7, 8].map((index) => take(proposals, index, 2)),
      [undefined, a, undefined, b, undefined],
    );
  });

  it('a taken request can be garbage-collected while others are pending', async () => {
    const proposals = new LocalProposals();
    for (const index of [5, 6]) proposals.appended(request(), index, 2);
    const applied = new WeakRef(take(proposals, 5, 2) ?? assert.fail('the request is missing'));
    await setImmediate();
    setFlagsFromString('--expose-gc');
    (runInNewContext('gc') as () => void)();
    assert.equal(applied.deref(), undefined);
    assert.notEqual(take(proposals, 6, 2), undefined);
  });

  it('an entry with the same index but another term -> matches no request', () => {
    const proposals = new LocalProposals();
    proposals.appended(request(), 5, 2);
    proposals.appended(request(), 6, 2);
    assert.equal(take(proposals, 5, 3), undefined);
    const again = request();
    proposals.appended(again, 6, 4);
    assert.equal(take(proposals, 6, 4), again);
  });

  it('the queue never empties during 20,000 proposals -> its invariants hold', () => {
    const proposals = new LocalProposals();
    proposals.appended(request(), 1, 1);
    for (let index = 1; index < 20_000; index++) {
      proposals.appended(request(), index + 1, 1);
      assert.notEqual(proposals.take(Entry.create({ index, term: 1 })), undefined);
    }
    proposals.checkInvariants();
  });
});
