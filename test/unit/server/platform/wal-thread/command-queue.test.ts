import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  CommandQueue,
  RING_BATCH_BYTES_MAX,
  RING_BYTES,
} from '../../../../../src/server/platform/wal-thread/command-queue.ts';
import type { WalBatch } from '../../../../../src/wal/index.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';

it('CommandQueue: commands keep their order, and a batch keeps its bytes until it completes', () => {
  const random = new SeededRandom(1);
  const main = new CommandQueue();
  const thread = new CommandQueue(main.memory);
  const pending: (WalBatch | 'posted')[] = [];
  let [sharedBytes, overflows] = [0, 0];
  for (let lastIndex = 1; lastIndex < 10_000; lastIndex++) {
    // Multiples of an eighth of the ring make its head meet its tail exactly.
    const length =
      random.below(4) * (lastIndex % 2000 < 1000 ? RING_BYTES / 8 : random.below(9000));
    const batch = {
      bytes: new Uint8Array(length).fill(lastIndex),
      lastIndex,
      mustSync: length % 3 === 0,
    };
    const isShared = main.pushBatch(batch, pending.length);
    if (isShared) sharedBytes += length;
    else main.pushPosted();
    if (!isShared && length <= RING_BATCH_BYTES_MAX) overflows++;
    pending.push(isShared ? batch : 'posted');
    if (random.below(10) > 0) continue;
    for (const sent of pending.splice(0, random.below(pending.length + 2)))
      assert.deepEqual(thread.take(), sent);
    if (pending.length === 0) assert.equal(thread.take(), undefined);
  }
  assert.ok(sharedBytes > 100 * RING_BYTES && overflows > 100);
});
