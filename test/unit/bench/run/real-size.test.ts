import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseOptions } from '../../../../bench/run/options.ts';
import { modelLoadOf, objectsOf } from '../../../../bench/run/real-size.ts';

const options = (text = '') => parseOptions(text === '' ? [] : text.split(' '));

describe('real-size parameters', () => {
  it('no flags -> the full sizes, rates and durations', () => {
    assert.deepEqual(objectsOf('cluster-recovery', options()), {
      count: 116_667,
      valueBytes: 6000,
    });
    assert.deepEqual(objectsOf('large-member', options()), { count: 11_000, valueBytes: 200_000 });
    const maintained = { count: 6_000_000, valueBytes: 5000 };
    assert.deepEqual(objectsOf('member-maintenance', options()), maintained);
    const replicated = { count: 800_000, valueBytes: 10_000 };
    assert.deepEqual(objectsOf('cluster-maintenance', options()), replicated);
    const { compactionIntervalMs, durationMs } = modelLoadOf(options());
    assert.deepEqual([compactionIntervalMs, durationMs], [300_000, 660_000]);
  });

  it('derives the object count from --data-scale and --object-size', () => {
    const objects = objectsOf('large-member', options('--data-scale 10 --object-size 5000'));
    assert.deepEqual(objects, { count: 4_400_000, valueBytes: 5000 });
  });

  it('derives the duration from the compaction interval, unless --duration-ms is given', () => {
    assert.equal(modelLoadOf(options('--compaction-interval-ms 500')).durationMs, 1100);
    assert.equal(modelLoadOf(options('--duration-ms 7')).durationMs, 7);
  });
});
