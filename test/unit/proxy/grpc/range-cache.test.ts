import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  CACHED_BYTES_MAX,
  CACHED_RANGES_MAX,
  RangeCache,
} from '../../../../src/proxy/grpc/range-cache.ts';

const clock = { monotonicMs: () => 0 };
const some = Uint8Array.of(1);

function keep(cache: RangeCache, key: string, response: Uint8Array): void {
  cache.keep(cache.expect(key, { key, end: '' }, 0), response);
}

describe('RangeCache', () => {
  it('evicts the least recently used entry above CACHED_RANGES_MAX', () => {
    const cache = new RangeCache(clock);
    for (let n = 0; n < CACHED_RANGES_MAX; n++) keep(cache, `${n}`, some);
    cache.get('0');
    keep(cache, 'one more', some);
    assert.equal(cache.size, CACHED_RANGES_MAX);
    assert.equal(cache.get('0'), some);
    assert.equal(cache.get('1'), undefined);
  });

  it('evicts the oldest entry above CACHED_BYTES_MAX, and skips oversized responses', () => {
    const cache = new RangeCache(clock);
    const response = new Uint8Array(CACHED_BYTES_MAX / 64);
    for (let n = 0; n <= 64; n++) keep(cache, `${n}`, response);
    assert.equal(cache.size, 64);
    assert.equal(cache.get('0'), undefined);
    keep(cache, 'large', new Uint8Array(response.length + 1));
    assert.equal(cache.get('large'), undefined);
    assert.equal(cache.size, 64);
  });

  it('concurrent identical ranges leave one entry, which one write invalidates', () => {
    const cache = new RangeCache(clock);
    const keys = { key: 'a', end: '' };
    const both = [cache.expect('a', keys, 0), cache.expect('a', keys, 0)];
    for (const range of both) cache.keep(range, some);
    assert.equal(cache.size, 1);
    cache.invalidate(keys);
    assert.equal(cache.size, 0);
    assert.equal(cache.get('a'), undefined);
  });

  it('a negative revision reads the current one, so a write invalidates it', () => {
    const cache = new RangeCache(clock);
    const keys = { key: 'a', end: '' };
    cache.keep(cache.expect('a', keys, -1), some);
    assert.equal(cache.get('a'), some);
    cache.invalidate(keys);
    assert.equal(cache.get('a'), undefined);
  });
});
