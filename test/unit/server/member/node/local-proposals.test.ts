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

function taken(own: LocalProposals, index: number, term: number): LocalRequest | undefined {
  own.checkInvariants();
  return own.take(Entry.create({ index, term }));
}

describe('own entries', () => {
  it('entries of this member and of others -> each with its request, or none', () => {
    const own = new LocalProposals();
    const [a, b] = [request(), request()];
    own.appended(a, 5, 2);
    own.appended(b, 7, 2);
    assert.deepEqual(
      [4, 5, 6, 7, 8].map((index) => taken(own, index, 2)),
      [undefined, a, undefined, b, undefined],
    );
  });

  it('a request was taken while others wait -> it is not kept alive', async () => {
    const own = new LocalProposals();
    for (const index of [5, 6]) own.appended(request(), index, 2);
    const applied = new WeakRef(taken(own, 5, 2) ?? assert.fail('it is there'));
    await setImmediate();
    setFlagsFromString('--expose-gc');
    (runInNewContext('gc') as () => void)();
    assert.equal(applied.deref(), undefined);
    assert.notEqual(taken(own, 6, 2), undefined);
  });

  it('another leader has replaced them -> none, though the index is the same', () => {
    const own = new LocalProposals();
    own.appended(request(), 5, 2);
    own.appended(request(), 6, 2);
    assert.equal(taken(own, 5, 3), undefined);
    const again = request();
    own.appended(again, 6, 4);
    assert.equal(taken(own, 6, 4), again);
  });

  it('a long time without a pause -> what is applied is let go', () => {
    const own = new LocalProposals();
    own.appended(request(), 1, 1);
    for (let index = 1; index < 20_000; index++) {
      own.appended(request(), index + 1, 1);
      assert.notEqual(own.take(Entry.create({ index, term: 1 })), undefined);
    }
    own.checkInvariants();
  });
});
