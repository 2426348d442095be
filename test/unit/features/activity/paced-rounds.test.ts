import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { PacedRounds, WAITING_MAX } from '../../../../src/features/activity/paced-rounds.ts';

function paced() {
  const pauses: (() => void)[] = [];
  const rounds = new PacedRounds<number>(() => new Promise((resolve) => void pauses.push(resolve)));
  const endPauses = async (): Promise<void> => {
    await nextTurn();
    for (const end of pauses.splice(0)) end();
    await nextTurn();
  };
  return { rounds, endPauses };
}

describe('PacedRounds', () => {
  it('ACTIVITY-I5: calls in a pause share the next round, up to a bound, and delay no other caller', async () => {
    const { rounds, endPauses } = paced();
    let count = 0;
    const round = async (): Promise<number> => ++count;
    assert.equal(await rounds.join('a', round), 1);
    const waiting = Array.from({ length: WAITING_MAX }, () => rounds.join('a', round));
    await assert.rejects(rounds.join('a', round), { code: 'ResourceExhausted' });
    assert.equal(await rounds.join('b', round), 2);
    await endPauses();
    assert.deepEqual(new Set(await Promise.all(waiting)), new Set([3]));
    await endPauses();
    assert.equal(count, 3, 'no round without a call');
    assert.equal(await rounds.join('a', round), 4);
  });

  it('a failed round fails only its own calls', async () => {
    const { rounds, endPauses } = paced();
    let count = 0;
    const round = async (): Promise<number> => (++count === 1 ? assert.fail('first') : count);
    await assert.rejects(rounds.join('a', round), /first/);
    const next = rounds.join('a', round);
    await endPauses();
    assert.equal(await next, 2);
  });
});
