import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import {
  SUMMARIES_MAX,
  SummaryHistory,
} from '../../../../../src/member/runtime/divergence/summary-history.ts';
import { KeyIndex } from '../../../../../src/mvcc/key-index.ts';

const storeAt = (index: number) => ({ currentRevision: index + 1, keyCount: 1, keyDigest: index });

describe('the history of summaries', () => {
  it('has the newest entries, and never returns another entry in place of an older one', () => {
    const history = new SummaryHistory();
    const last = SUMMARIES_MAX + 20;
    for (let index = 10; index <= last; index++) history.add(index, storeAt(index));
    assert.deepEqual(history.at(21), { revision: 22, keys: 1, digest: 21 });
    assert.equal(history.at(last)?.digest, last);
    for (const index of [20, last + 1, 30.5, Number.NaN])
      assert.equal(history.at(index), undefined);
  });

  it('forgets a replaced state, also if the next entry follows without a gap', () => {
    const history = new SummaryHistory();
    history.add(1, storeAt(1));
    history.add(5, storeAt(5));
    assert.deepEqual([history.at(1), history.at(4)], [undefined, undefined]);
    history.clear();
    history.add(6, storeAt(6));
    assert.deepEqual([history.at(5), history.at(6)?.digest], [undefined, 6]);
  });
});

describe('the digest of the live keys', () => {
  const digestOf = (...keys: string[]): number => {
    const index = new KeyIndex();
    for (const [at, key] of keys.entries()) index.put(utf8Bytes(key), 2 ** 32 + at, 0);
    return index.liveDigest;
  };

  it('DIVERGE-I1: keeps the value that released versions compute', () => {
    assert.equal(digestOf('a', '/registry/pods/default/web', 'k'.repeat(300), 'a'), 2_103_296_472);
  });

  it('differs if the same keys were written in another order', () => {
    assert.notEqual(digestOf('a', 'b'), digestOf('b', 'a'));
  });
});
