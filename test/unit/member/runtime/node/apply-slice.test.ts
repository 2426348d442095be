import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { APPLY_SLICE_MS } from '../../../../../src/member/runtime/node/apply-queue.ts';
import { PutRequest } from '../../../../../src/pb/index.ts';
import { OPTIONS_DEFAULT, SimMember } from '../../../../sim/sim-member.ts';

/** The clock is read after every 64 entries, so a slice is up to 1 ms too long. */
const ENTRY_MS = 1 / 64;
const ELECTION_TIMEOUT_MS = 200;

/** The lengths of a backlog's first two slices, each after `otherWorkMs` of other work. */
async function slicesMs(otherWorkMs: number): Promise<number[]> {
  const sim = new SimMember(1, {
    heartbeatIntervalMs: ELECTION_TIMEOUT_MS / OPTIONS_DEFAULT.electionTicks,
    backendBatchLimit: 10_000,
    snapshots: { ...OPTIONS_DEFAULT.snapshots, snapshotCount: 10_000 },
  });
  await sim.start();
  let spentMs = 0;
  for (let puts = 0; puts < 4000; puts++) {
    sim.member.propose('put', PutRequest.create({ key: Uint8Array.of(1) }), ({ error }) => {
      assert.equal(error, undefined);
      sim.scheduler.skip(ENTRY_MS);
      spentMs += ENTRY_MS;
    });
  }
  const nextSliceMs = async (): Promise<number> => {
    spentMs = 0;
    sim.scheduler.skip(otherWorkMs);
    await sim.until(() => spentMs > 0);
    return spentMs;
  };
  return [await nextSliceMs(), await nextSliceMs()];
}

describe('the time slice for a backlog of committed entries', () => {
  for (const [name, otherWorkMs, expectedMs] of [
    ['a short turn -> APPLY_SLICE_MS', 0, APPLY_SLICE_MS],
    ['a long turn -> half of that turn', 60, 30],
    ['a pause -> a quarter of the election timeout', 1000, ELECTION_TIMEOUT_MS / 4],
  ] as const) {
    it(name, async () => {
      const [first = 0, second = 0] = await slicesMs(otherWorkMs);
      assert.ok(Math.abs(first - APPLY_SLICE_MS) <= 1, `the first took ${first} ms`);
      assert.ok(Math.abs(second - expectedMs) <= 1, `the second took ${second} ms`);
    });
  }
});
