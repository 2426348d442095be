import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Waiter, Waiters } from '../../../../../src/member/runtime/writes/waiters.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';

describe('waiters', () => {
  it('random additions and removals -> match a Map as the reference model', () => {
    const random = new SeededRandom(7);
    const waiters = new Waiters<Waiter>();
    const model = new Map<bigint, Waiter>();
    // IDs of two members, with gaps, so that some collide in the hash table.
    const ids = Array.from({ length: 12_000 }, (_, at) => BigInt(at * 3) << BigInt(16 * (at % 2)));
    for (const [nowMs, id] of ids.entries()) {
      const waiter = new Waiter(id, nowMs);
      waiters.add(waiter);
      model.set(id, waiter);
      const picked = ids[nowMs - random.below(60)] ?? 1n;
      const found = waiters.find(picked);
      assert.equal(found, model.get(picked));
      if (found !== undefined && model.delete(picked)) waiters.remove(found);
      if (nowMs % 500 === 0) waiters.checkInvariants();
    }
    assert.equal(waiters.size, model.size);
    for (const waiter of model.values()) {
      assert.equal(waiters.oldest, waiter);
      waiters.remove(waiter);
    }
    waiters.checkInvariants();
    assert.deepEqual([...waiters], []);
  });
});
