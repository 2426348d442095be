/** Checkpoints of the key index. `property/mvcc/store.test.ts` compares restarts with a model. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EMPTY_BYTES, latin1 } from '../../../src/base/bytes.ts';
import { StoreHarness, turn, VALUE_BYTES_TINY } from '../../support/mvcc/store-harness.ts';

/** Too long for the cache. */
const VALUE = 'v'.repeat(2000);
const OPTIONS = {
  valueBytesMax: VALUE_BYTES_TINY,
  store: { checkpointKeysMin: 3, sliceKeysMax: 4 },
};

async function withKeys(count: number): Promise<StoreHarness> {
  const harness = await StoreHarness.open(OPTIONS);
  for (let at = 0; at < count; at++) harness.put(`k${at}`, VALUE, { lease: BigInt(at % 3) });
  return harness;
}

async function checkpoint(harness: StoreHarness): Promise<number | undefined> {
  const attempt = await harness.store.updateCheckpoint();
  await harness.now.buffer.flush();
  return attempt?.revision;
}

/** All that a restart must restore. */
function stateOf({ now: { index, lessor, store } }: StoreHarness) {
  const keys: unknown[] = [];
  index.walk({ start: EMPTY_BYTES, end: undefined }, Infinity, (slot) => {
    const revisions: number[][] = [];
    index.walkRevisions(slot, { upTo: Infinity, limit: Infinity }, (...one) => revisions.push(one));
    const columns = index.isLive(slot) && [index.createMain(slot), index.rowBytes(slot)];
    keys.push([latin1(index.key(slot)), revisions, index.version(slot), columns]);
  });
  const { currentRevision, compactRevision, rowBytes, keyCount } = store;
  return { keys, leases: lessor.attached, currentRevision, compactRevision, rowBytes, keyCount };
}

/** Asserts that a restart changes nothing, and returns the revision of the checkpoint it used. */
async function restart(harness: StoreHarness): Promise<number> {
  await harness.store.compactionsSettled();
  const before = stateOf(harness);
  await harness.restart();
  assert.deepEqual(stateOf(harness), before);
  harness.store.checkInvariants();
  return harness.now.progress[0]?.checkpointRevision ?? 0;
}

describe('checkpoints of the key index (MVCC-I15)', () => {
  it('a restart -> scans only the later rows', async () => {
    const harness = await withKeys(10);
    assert.equal(await checkpoint(harness), 11);
    harness.put('k1', VALUE);
    harness.delete('k2');
    assert.equal(await restart(harness), 11);
    assert.equal(harness.now.progress.at(-1)?.rows, 2);
  });

  it('a key with many revisions -> is written in bounded slices', async () => {
    const harness = await withKeys(4);
    for (let count = 0; count < 100; count++) harness.put('k1', VALUE);
    await checkpoint(harness);
    const disk = harness.now.backend.crash();
    assert.equal(disk.checkpoint?.length, 104 / 4);
    assert.equal(await restart(harness), 105);
  });

  it('a compaction up to its revision -> is applied to it', async () => {
    const harness = await withKeys(10);
    harness.delete('k2');
    harness.put('k3', VALUE);
    harness.delete('k4');
    const revision = (await checkpoint(harness)) as number;
    harness.compact(revision);
    assert.equal(await restart(harness), revision);
  });

  it('a compaction beyond its revision -> a scan, so that compacted deletes stay', async () => {
    const harness = await withKeys(10);
    await checkpoint(harness);
    harness.delete('k2');
    harness.put('k3', VALUE);
    harness.compact(harness.store.currentRevision);
    assert.equal(await restart(harness), 0);
    assert.equal(harness.now.backend.crash().checkpoint, undefined);
  });

  it('a crash before its header is committed -> a scan', async () => {
    const harness = await withKeys(10);
    await checkpoint(harness);
    harness.put('k3', VALUE);
    assert.equal((await harness.store.updateCheckpoint())?.revision, 12);
    const before = stateOf(harness);
    await harness.restart();
    assert.equal(harness.now.progress[0]?.checkpointRevision, 0);
    assert.deepEqual(stateOf(harness).keys, before.keys);
  });

  it('a backend from before the checkpoint -> a scan', async () => {
    const harness = await withKeys(10);
    await harness.now.buffer.flush();
    harness.put('k3', VALUE);
    await checkpoint(harness);
    const disk = harness.now.backend.crash();
    disk.keepBatches(1);
    const reopened = await StoreHarness.open(OPTIONS, disk);
    assert.equal(reopened.store.currentRevision, 11);
    assert.equal(reopened.now.progress[0]?.checkpointRevision, 0);
  });

  it('is due -> only with enough keys, and after a compaction or some growth', async () => {
    const harness = await withKeys(2);
    assert.equal(await checkpoint(harness), undefined);
    for (let at = 2; at < 64; at++) harness.put(`k${at}`, VALUE);
    assert.equal(await checkpoint(harness), 65);
    harness.put('k1', VALUE);
    await restart(harness);
    assert.equal(await checkpoint(harness), undefined);
    harness.compact(10);
    assert.equal(await checkpoint(harness), 66);
    for (let count = 0; count < 3; count++) harness.put('k1', VALUE);
    assert.equal(await checkpoint(harness), 69);
  });

  it('the store closes meanwhile -> nothing is written', async () => {
    const harness = await withKeys(20);
    const attempt = harness.store.updateCheckpoint();
    await harness.store.close();
    assert.equal((await attempt)?.revision, undefined);
    assert.equal(harness.now.backend.crash().checkpoint, undefined);
  });

  for (const isPausing of [true, false]) {
    it(`the store closes ${isPausing ? 'during' : 'before'} a pause -> does not wait for it`, async () => {
      const harness = await withKeys(20);
      const { turns } = harness.now;
      turns.hold();
      void harness.store.updateCheckpoint();
      await turn();
      assert.equal(turns.waiting, 1);
      if (!isPausing) {
        // Close as soon as the next slice is walked, while its block is being written.
        const { index } = harness.now;
        const walk = index.walk.bind(index);
        await new Promise<void>((resolve) => {
          index.walk = (...parameters) => {
            resolve();
            return walk(...parameters);
          };
          void turns.step();
        });
        assert.equal(turns.waiting, 0);
      }
      const closed = harness.store.close().then(() => true);
      assert.equal(await Promise.race([closed, turn()]), true);
    });
  }
});
