import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  StateRepair,
  type StateRepairPorts,
} from '../../../../src/features/self-healing/state-repair.ts';

const ignore = (): void => undefined;

it('a repair that does not help -> the next comparison waits longer each time', async () => {
  let nowMs = 0;
  let replaceState = ignore;
  const member = {
    clock: { monotonicMs: () => nowMs },
    events: {
      stateReplaced: { on: (listener: () => void) => (replaceState = listener) },
      servingChanged: { on: ignore },
    },
    raft: { resync: { cancel: ignore } },
    alarms: { list: () => [] },
    divergence: {},
    health: { stateCondition: { set: ignore } },
    conditions: {},
    // Only a comparison reads the store.
    get store(): never {
      throw new Error('compared');
    },
  };
  const provenance = { record: { isOutvoted: true, dissenters: [] }, save: ignore };
  const repair = new StateRepair(1000, { member, provenance } as unknown as StateRepairPorts);

  for (const pauseMs of [0, 2000, 8000, 32_000]) {
    replaceState();
    if (pauseMs > 0) {
      nowMs += pauseMs - 1;
      await repair.run();
      nowMs++;
    }
    await assert.rejects(repair.run(), /compared/);
  }
});
