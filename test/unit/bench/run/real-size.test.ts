import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseOptions } from '../../../../bench/run/options.ts';
import { modelLoadOf, objectsOf } from '../../../../bench/run/real-size.ts';

const options = (text = '') => parseOptions(text === '' ? [] : text.split(' '));

describe('real-size parameters', () => {
  it('no flags -> the full sizes, rates and durations', () => {
    const maintained = { count: 6_000_000, valueBytes: 5000 };
    assert.deepEqual(objectsOf('member-maintenance', options()), maintained);
    const replicated = { count: 800_000, valueBytes: 10_000 };
    assert.deepEqual(objectsOf('cluster-maintenance', options()), replicated);
    const { compactionIntervalMs, durationMs } = modelLoadOf(options());
    assert.deepEqual([compactionIntervalMs, durationMs], [300_000, 660_000]);
  });

  it('derives the object count from --data-scale and --object-size', () => {
    const objects = objectsOf('cluster-maintenance', options('--data-scale 10 --object-size 5000'));
    assert.deepEqual(objects, { count: 16_000_000, valueBytes: 5000 });
  });

  it('derives the duration from the compaction interval, unless --duration-ms is given', () => {
    assert.equal(modelLoadOf(options('--compaction-interval-ms 500')).durationMs, 1100);
    assert.equal(modelLoadOf(options('--duration-ms 7')).durationMs, 7);
  });
});
