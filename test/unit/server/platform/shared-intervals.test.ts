import assert from 'node:assert/strict';
import { it } from 'node:test';
import type * as SharedIntervals from '../../../../src/server/platform/shared-intervals.ts';
import { moduleUrl } from '../../../support/project.ts';

/** A separate instance: other tests in this process have started the module's real timer. */
const MODULE = `${moduleUrl('src/server/platform/shared-intervals').href}?mocked`;

it('tasks of several periods -> each keeps its rate, all run at the same ticks, and none after its cancel', async (t) => {
  const { shareInterval } = (await import(MODULE)) as typeof SharedIntervals;
  let nowMs = 0;
  t.mock.timers.enable({ apis: ['setInterval'] });
  t.mock.method(performance, 'now', () => nowMs);
  const pass = (ms: number): void => {
    for (const endMs = nowMs + ms; nowMs < endMs; t.mock.timers.tick(10)) nowMs += 10;
  };
  const [quick, slow]: [number[], number[]] = [[], []];
  const first = shareInterval(100, () => quick.push(nowMs));
  pass(30);
  const second = shareInterval(300, () => slow.push(nowMs));
  pass(370);
  first.cancel();
  pass(500);
  second.cancel();
  pass(1000);
  assert.deepEqual(quick, [100, 200, 300, 400]);
  assert.deepEqual(slow, [300, 600, 900]);
});
