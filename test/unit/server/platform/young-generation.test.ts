import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { run } from '../../../support/processes.ts';

const MIB = 2 ** 20;
const MODULE = new URL('../../../../src/server/platform/young-generation.js', import.meta.url);

/** The largest young generation of a process in which many new objects survive a collection. */
async function peakBytes(limitBytes: number): Promise<number> {
  const script = `
    import { getHeapSpaceStatistics } from 'node:v8';
    import { setImmediate as turn } from 'node:timers/promises';
    import { limitYoungGeneration } from '${MODULE.href}';
    limitYoungGeneration(${limitBytes});
    const kept = [];
    let peak = 0;
    for (let round = 0; round < 1000; round++) {
      kept[round % 100] = Array.from({ length: 2000 }, (_, at) => ({ at }));
      await turn();
      const space = getHeapSpaceStatistics().find((one) => one.space_name === 'new_space');
      peak = Math.max(peak, space.space_size);
    }
    console.log(peak);`;
  const { stdout, stderr } = await run(process.execPath, ['--input-type=module', '-e', script]);
  assert.equal(stderr, '');
  return Number(stdout);
}

describe('young generation', () => {
  it('grows up to its limit, and no further', async () => {
    const [small, large] = await Promise.all([peakBytes(8 * MIB), peakBytes(16 * MIB)]);
    assert.ok(small <= 8 * MIB && large > 8 * MIB && large <= 16 * MIB, `${small}, ${large}`);
  });
});
