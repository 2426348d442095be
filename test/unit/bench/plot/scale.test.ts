import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { logScale, scaleOf, shortNumber } from '../../../../bench/plot/scale.ts';

const EXTENT = { from: 200, to: 0 };

describe('scaleOf', () => {
  it('uses a linear scale from 0 with 3 to 6 ticks for a narrow range of values', () => {
    for (const most of [3, 9.9, 10, 48_800, 0.04]) {
      const { at, ticks } = scaleOf([most / 2, most], EXTENT);
      assert.equal(ticks[0], 0);
      assert.ok(ticks.length >= 3 && ticks.length <= 6, `${most}: ${ticks.join()}`);
      assert.ok((ticks.at(-1) ?? 0) >= most);
      assert.equal(at(0), 200);
      assert.equal(at(ticks.at(-1) ?? 0), 0);
    }
  });

  it('uses a logarithmic scale for a wide range of values', () => {
    const { at, ticks } = scaleOf([20, 50_000, 1000], EXTENT);
    assert.deepEqual(ticks, [100, 1000, 10_000]);
    assert.deepEqual([at(20), at(50_000)], [200, 0]);
    assert.ok(Math.abs(at(100) - at(1000) - (at(1000) - at(10_000))) < 1e-9);
  });
});

describe('logScale', () => {
  it('adds ticks between powers of ten for a narrow range, and centres a single value', () => {
    assert.deepEqual(logScale(20, 600, EXTENT).ticks, [30, 100, 300]);
    assert.deepEqual(logScale(4, 30, EXTENT).ticks, [5, 10, 20]);
    assert.equal(logScale(7, 7, EXTENT).at(7), 100);
  });
});

describe('shortNumber', () => {
  it('formats with three significant digits and a k or M suffix', () => {
    const texts = [0, 0.0415, 9.96, 999, 1000, 48_812, 5_000_000].map(shortNumber);
    assert.deepEqual(texts, ['0', '0.0415', '9.96', '999', '1k', '48.8k', '5M']);
  });
});
