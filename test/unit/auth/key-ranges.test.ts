import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KeyRanges } from '../../../src/auth/key-ranges.ts';
import { fromLatin1 } from '../../../src/base/bytes.ts';

const range = (key: string, rangeEnd = '') => ({
  key: fromLatin1(key),
  rangeEnd: fromLatin1(rangeEnd),
});

function set(...ranges: ReturnType<typeof range>[]): KeyRanges {
  const made = new KeyRanges(ranges);
  made.checkInvariants();
  return made;
}

describe('key ranges', () => {
  it('AUTH-I1: a single-key range covers only that key', () => {
    const one = set(range('b'));
    assert.ok(one.covers(range('b')));
    assert.ok(one.covers(range('b', 'b\0')));
    for (const other of [range('a'), range('b\0'), range('b', 'c'), range('b', '\0')]) {
      assert.ok(!one.covers(other));
    }
  });

  it('AUTH-I1: adjacent and overlapping ranges merge; a gap of one key keeps them apart', () => {
    const joined = set(range('c', 'e'), range('a', 'c'), range('d', 'h'), range('h'));
    assert.ok(joined.covers(range('a', 'h\0')));
    assert.ok(!joined.covers(range('a', 'h\0\0')));
    const apart = set(range('a', 'c'), range('c\0', 'e'));
    assert.ok(apart.covers(range('c\0', 'e')));
    assert.ok(!apart.covers(range('a', 'e')));
    assert.ok(!apart.covers(range('c')));
  });

  it('AUTH-I1: an open-ended range covers all keys from its start', () => {
    const tail = set(range('m', '\0'), range('p', 'q'));
    for (const inside of [range('m'), range('z'), range('m', '\0'), range('n', '\xff')]) {
      assert.ok(tail.covers(inside));
    }
    assert.ok(!tail.covers(range('l', '\0')));
    assert.ok(set(range('\0', '\0')).covers(range('\0', '\0')));
  });

  it('AUTH-I1: empty-key and inverted ranges cover nothing; the empty key is never covered', () => {
    const odd = set(range('', '\0'), range('', 'z'), range('q', 'c'));
    for (const queried of [range(''), range('', '\0'), range('d'), range('q')]) {
      assert.ok(!odd.covers(queried));
    }
    assert.ok(!set(range('\0', '\0')).covers(range('')));
  });

  it('AUTH-I1: an inverted range is covered if its start key is', () => {
    const one = set(range('c', 'f'));
    assert.ok(one.covers(range('d', 'a')));
    assert.ok(!one.covers(range('g', 'a')));
  });
});
