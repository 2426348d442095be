/** What a member does not do without a reason. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { COMPARE_INTERVAL_MS } from '../../../../src/member/runtime/divergence/divergence-check.ts';
import { start } from '../../../support/server/sick-member.ts';

it('DIVERGE-I7: idle members that report the same summary send no request for it', async (t) => {
  const { sim, leader } = await start();
  await sim.pass(3000);
  const { mock } = t.mock.method(leader.process.member.divergence, 'respond');
  await sim.pass(10_000);
  assert.equal(mock.callCount(), 0);
  t.mock.getter(leader.process.member.divergence, 'settledSummary', () => undefined);
  await sim.pass(COMPARE_INTERVAL_MS);
  assert.equal(mock.callCount(), 2, 'one from each peer');
});
