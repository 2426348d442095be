import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { run } from '../../../../support/processes.ts';
import { moduleUrl } from '../../../../support/project.ts';

const MIB = 2 ** 20;
const MODULE = moduleUrl('src/server/platform/memory/young-generation');

/**
 * The size at which the young generation settles in a process whose new objects survive. It is
 * taken from the capacity of one half: `space_size` also counts pages that V8 retains for a while.
 */
async function settledBytes(limitBytes: number): Promise<number> {
  const script = `
    import { getHeapSpaceStatistics } from 'node:v8';
    import { setImmediate as turn } from 'node:timers/promises';
    import { limitYoungGeneration } from '${MODULE.href}';
    limitYoungGeneration(${limitBytes});
    const kept = [];
    const sizes = [];
    for (let round = 0; round < 1000; round++) {
      kept[round % 100] = Array.from({ length: 2000 }, (_, at) => ({ at }));
      await turn();
      const space = getHeapSpaceStatistics().find((one) => one.space_name === 'new_space');
      sizes.push(2 * (space.space_used_size + space.space_available_size));
    }
    console.log(sizes.sort((a, b) => a - b)[sizes.length / 2]);`;
  const { stdout, stderr } = await run(process.execPath, ['--input-type=module', '-e', script]);
  assert.equal(stderr, '');
  return Number(stdout);
}

describe('young generation', () => {
  it('grows up to its limit, and no further', async () => {
    const [small, large] = await Promise.all([settledBytes(8 * MIB), settledBytes(16 * MIB)]);
    assert.deepEqual([Math.round(small / MIB), Math.round(large / MIB)], [8, 16]);
  });
});
