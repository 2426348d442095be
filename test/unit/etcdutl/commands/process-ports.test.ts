import assert from 'node:assert/strict';
import { it } from 'node:test';
import { processPorts } from '../../../../src/etcdutl/commands/process-ports.ts';

it("a pause can be longer than one of Node.js's timers", async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  let isOver = false;
  const pause = processPorts()
    .pause(2 ** 31 + 1000)
    .then(() => (isOver = true));
  t.mock.timers.tick(2 ** 31 - 1);
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(isOver, false);
  t.mock.timers.tick(1001);
  await pause;
});
