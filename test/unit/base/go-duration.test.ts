import assert from 'node:assert/strict';
import { it } from 'node:test';
import { goDurationText, shortDurationText } from '../../../src/base/go-duration.ts';

it("goDurationText formats like Go's Duration.String", () => {
  const texts: readonly (readonly [number, string])[] = [
    [0, '0s'],
    [0.000001, '1ns'],
    [0.0015, '1.5µs'],
    [0.494381, '494.381µs'],
    [1, '1ms'],
    [494.381982, '494.381982ms'],
    [999.9999999, '1s'],
    [1000, '1s'],
    [2500, '2.5s'],
    [60_000, '1m0s'],
    [90_010, '1m30.01s'],
    [3_600_000, '1h0m0s'],
    [360_000_000, '100h0m0s'],
    [-1500, '-1.5s'],
  ];
  for (const [ms, text] of texts) assert.equal(goDurationText(ms), text);
});

it("shortDurationText omits trailing zero units, like etcd's --help", () => {
  const texts: readonly (readonly [number, string])[] = [
    [0, '0s'],
    [100, '100ms'],
    [10_000, '10s'],
    [600_000, '10m'],
    [7_200_000, '2h'],
    [5_400_000, '1h30m'],
    [3_610_000, '1h0m10s'],
  ];
  for (const [ms, text] of texts) assert.equal(shortDurationText(ms), text);
});
