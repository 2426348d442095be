import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BusyProcesses, runnable } from '../../../../bench/run/busy-processes.ts';
import { cpuUs } from '../../../../bench/run/process-metrics.ts';

describe('BusyProcesses', () => {
  it('starts processes that consume CPU, and end() terminates them', async () => {
    const processes = await BusyProcesses.start(2);
    const { pids } = processes;
    assert.equal(pids.length, 2);
    try {
      while (pids.some((pid) => cpuUs(pid) === 0)) await new Promise(setImmediate);
      assert.ok(runnable() >= 1);
    } finally {
      await processes.end();
    }
    for (const pid of pids) assert.throws(() => cpuUs(pid), /no process/);
    await processes.end();
  });
});
