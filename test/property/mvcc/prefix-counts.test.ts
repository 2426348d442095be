import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import type { PrefixCount, Store } from '../../../src/mvcc/index.ts';
import { addUsage, noUsage } from '../../../src/mvcc/usage/key-usage.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { StoreHarness, turn } from '../../support/core/mvcc/store-harness.ts';

const PREFIXES = ['', 'a/', 'a/1', 'a/10', 'b/', 'b/7', 'c'];

async function assertEqualsUsage(store: Store, counts: readonly PrefixCount[]): Promise<void> {
  for (const { prefix, keys, liveBytes, historyBytes, uncounted } of counts) {
    const sum = noUsage();
    await store.walkUsage((_key, usage) => addUsage(sum, usage), { prefix });
    assert.deepEqual(
      [keys, liveBytes, historyBytes, uncounted],
      [sum.keys, sum.liveBytes, sum.historyBytes, undefined],
    );
  }
}

describe('prefix counts', () => {
  for (const seed of [1, 2]) {
    it(`USAGE-I4 equal usage, though writes and compactions run while they are counted; seed ${seed}`, async () => {
      const random = new SeededRandom(seed);
      const harness = await StoreHarness.open();
      const write = (count: number): void => {
        for (let at = 0; at < count; at++) {
          const number = random.below(2) === 0 ? 10 : random.below(2500);
          const key = `${'ab'.charAt(random.below(2))}/${number}`;
          if (random.below(5) === 0) harness.delete(key);
          else harness.put(key, 'v'.repeat(random.below(200)));
        }
      };
      let interruptions = 0;
      for (let round = 0; round < 6; round++) {
        write(round === 0 ? 40_000 : 2000);
        if (round === 3) await harness.restart();
        const { store } = harness;
        const chosen = PREFIXES.filter(() => random.below(3) > 0);
        const counts = store.prefixes.track(chosen.map(fromLatin1));
        for (const _ of store.prefixes.count()) {
          interruptions++;
          write(100);
          if (random.below(6) === 0) harness.compact(store.currentRevision - random.below(50));
          await turn();
        }
        await store.compactionsSettled();
        await assertEqualsUsage(store, counts);
        write(500);
        harness.compact(store.currentRevision - random.below(300));
        await store.compactionsSettled();
        await assertEqualsUsage(store, counts);
      }
      assert.ok(interruptions >= 10, `${interruptions}`);
    });
  }
});
