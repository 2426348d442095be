import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LimitCollector } from '../../../../../src/server/platform/memory/limit-collector.ts';

const MIB = 2 ** 20;

/** Counts the collections while a thread allocates 120 buffers of 1 MiB, under a limit of 1 GiB. */
function collections(anonymousMib: number, freedBy: 'minor' | 'major' | 'none', heapMib = 20) {
  const counts = { minor: 0, major: 0 };
  let bufferBytes = 0;
  const collector = new LimitCollector(1024 * MIB, {
    usage: () => ({ heapBytes: heapMib * MIB, bufferBytes }),
    anonymousBytes: () => anonymousMib * MIB,
    collect: (type) => {
      counts[type]++;
      if (type === freedBy) bufferBytes = 0;
    },
  });
  for (let step = 0; step <= 120; step++, bufferBytes += MIB) collector.check();
  return counts;
}

describe('collections near the memory limit', () => {
  it('does not collect while far from the limit', () => {
    assert.deepEqual(collections(700, 'minor'), { minor: 0, major: 0 });
  });

  it('short-lived buffers trigger no full garbage collection', () => {
    assert.deepEqual(collections(1000, 'minor'), { minor: 30, major: 0 });
  });

  it('long-lived buffers trigger full collections, less often with a large heap', () => {
    assert.deepEqual(collections(1000, 'major'), { minor: 30, major: 10 });
    assert.deepEqual(collections(1000, 'none'), { minor: 30, major: 10 });
    assert.deepEqual(collections(1000, 'major', 200), { minor: 30, major: 1 });
  });
});
