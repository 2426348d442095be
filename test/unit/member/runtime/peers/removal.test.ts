import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Removal } from '../../../../../src/member/runtime/peers/removal.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../../sim/sim-scheduler.ts';

function setUp(electionTimeoutMs: number, hasUnapplied = false) {
  const scheduler = new SimScheduler(new SeededRandom(1));
  const exits: string[] = [];
  const end = (error: Error): void => {
    exits.push(`${error.message} at ${scheduler.monotonicMs()}`);
  };
  const removal = new Removal(
    { electionTimeoutMs },
    { scheduler, end, hasUnapplied: () => hasUnapplied },
  );
  const pass = async (ms: number): Promise<void> => {
    let isOver = false;
    scheduler.after(ms, () => {
      isOver = true;
    });
    while (!isOver) await scheduler.step();
  };
  return { removal, exits, pass };
}

const REMOVED = 'the member has been permanently removed from the cluster';

describe('a member that was removed', () => {
  for (const [electionTimeoutMs, ms] of [
    [500, 1000],
    [3000, 3000],
  ] as const) {
    it(`election timeout ${electionTimeoutMs} ms -> the member stops after ${ms} ms, once`, async () => {
      const { removal, exits, pass } = setUp(electionTimeoutMs);
      removal.applied();
      removal.applied();
      removal.reportedByPeer();
      await pass(5000);
      assert.deepEqual(exits, [`${REMOVED} at ${ms}`]);
    });
  }

  it('a peer reports the removal -> the member stops immediately, once', async () => {
    const { removal, exits, pass } = setUp(1000);
    removal.reportedByPeer();
    removal.reportedByPeer();
    removal.applied();
    await pass(5000);
    assert.deepEqual(exits, [`${REMOVED} at 0`]);
  });

  it('a peer reports the removal before it is applied -> it has time to respond', async () => {
    const { removal, exits, pass } = setUp(1000, true);
    removal.reportedByPeer();
    await pass(5000);
    assert.deepEqual(exits, [`${REMOVED} at 1000`]);
  });

  it('the member is stopped first -> the removal is not reported', async () => {
    const { removal, exits, pass } = setUp(1000);
    removal.applied();
    removal.stop();
    removal.reportedByPeer();
    await pass(5000);
    assert.deepEqual(exits, []);
  });
});
