/** Trees of several levels: too large to compare with the model after every step. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { EMPTY_BYTES, fromLatin1, latin1 } from '../../../src/base/bytes.ts';
import { runSteps } from '../../../src/base/steps.ts';
import { KeyIndex, NO_SLOT } from '../../../src/mvcc/key-index.ts';

const SEED = Number(process.env['SEED'] ?? 20_260_101);
const KEYS = 12_000;
const SILENT = { removed: (): void => undefined, freed: (): void => undefined };

const orders: Record<string, (i: number) => number> = {
  ascending: (i) => i,
  descending: (i) => KEYS - i,
  scattered: (i) => (Math.imul(i, 0x9e37_79b1) >>> 0) % 1_000_003,
  // Two sequences that meet in the middle, so that nodes other than the last split at their end.
  inward: (i) => (i % 2 === 0 ? i : 2 * KEYS - i),
};

function compactAll(index: KeyIndex, compactRev: number, keysMax: number): void {
  let from: Uint8Array | undefined = EMPTY_BYTES;
  while (from !== undefined) from = index.compact(compactRev, { from, keysMax }, SILENT);
}

/** Checks that exactly `names`, ascending, are live, by count, by rank and by limit. */
function checkLive(index: KeyIndex, names: readonly string[]): void {
  index.checkInvariants();
  assert.equal(index.liveKeys, names.length);
  for (let first = 0; first < names.length; first += 1 + (names.length >> 5)) {
    const start = fromLatin1(names[first] ?? '');
    const last = Math.min(first + 700, names.length - 1);
    const end = fromLatin1(names[last] ?? '');
    assert.equal(index.countLive({ start, end }), last - first);
    const slots = index.liveSlots({ start, end: undefined }, 100);
    assert.deepEqual(
      slots.map((slot) => latin1(index.key(slot))),
      names.slice(first, first + 100),
    );
  }
}

/** Checks that exactly `names` were live at `revision`, by count and from the end. */
function checkPast(index: KeyIndex, names: readonly string[], revision: number): void {
  for (let first = 0; first < names.length; first += 1 + (names.length >> 3)) {
    const last = Math.min(first + 5000, names.length - 1);
    const span = { start: fromLatin1(names[first] ?? ''), end: fromLatin1(names[last] ?? '') };
    assert.equal(runSteps(index.countAt(span, revision, 300)), last - first);
    const found = index.slotsAt(span, revision, 100, true).map((slot) => latin1(index.key(slot)));
    assert.deepEqual(found, names.slice(first, last).reverse().slice(0, 100));
  }
}

describe('key index: trees of several levels', () => {
  it('IDX-I8 a past count checks only the leaves with a create or a delete since', () => {
    const index = new KeyIndex();
    const keyOf = (i: number): Uint8Array => fromLatin1(String(i).padStart(7, '0'));
    for (let i = 0; i < KEYS; i++) index.put(keyOf(2 * i), 2, i);
    for (let i = 0; i < KEYS; i++) index.put(keyOf(2 * i), 3, i);
    index.put(keyOf(1001), 4, 0);
    index.tombstone(index.find(keyOf(20_000)), 5, 0);
    index.tombstone(index.find(keyOf(20_002)), 5, 1);
    const all = { start: EMPTY_BYTES, end: undefined };
    const counts = [2, 4, 5].map((revision) => index.countAt(all, revision, 3 * 64).next());
    assert.deepEqual(
      counts,
      [KEYS, KEYS + 1, KEYS - 1].map((value) => ({ value, done: true })),
    );
  });

  for (const [order, numberOf] of Object.entries(orders)) {
    it(`IDX-I1, IDX-I2, IDX-I3 ${order} puts, then partial deletes -> the tree stays valid`, async () => {
      const share = fc.record({
        modulus: fc.integer({ min: 2, max: 9 }),
        runs: fc.boolean(),
        keysMax: fc.integer({ min: 1, max: 2000 }),
      });
      await fc.assert(
        fc.property(fc.array(share, { minLength: 1, maxLength: 4 }), (shares) => {
          const index = new KeyIndex({ slabBytes: 4096 });
          const prefix = '/registry/pods/';
          const nameOf = (i: number): string => prefix + String(numberOf(i)).padStart(7, '0');
          let names = [...new Set(Array.from({ length: KEYS }, (_, i) => nameOf(i)))];
          let main = 1;
          for (const name of names) index.put(fromLatin1(name), ++main, 0);
          names.sort();
          checkLive(index, names);
          for (const { modulus, runs, keysMax } of shares) {
            // Deleting every n-th key thins all nodes; deleting consecutive keys empties whole
            // nodes.
            const stays = (at: number): boolean =>
              (runs ? Math.floor(at / 1500) : at) % modulus === 0;
            const before = { names, main };
            for (const name of names.filter((_, at) => !stays(at))) {
              index.tombstone(index.find(fromLatin1(name)), ++main, 0);
            }
            names = names.filter((_, at) => stays(at));
            checkLive(index, names);
            checkPast(index, before.names, before.main);
            compactAll(index, main + 1, keysMax);
            checkLive(index, names);
            assert.equal(index.heldKeys, names.length);
          }
          for (const name of names) {
            index.tombstone(index.find(fromLatin1(name)), ++main, 0);
          }
          compactAll(index, main + 1, 500);
          assert.equal(index.find(fromLatin1(nameOf(0))), NO_SLOT);
          checkLive(index, []);
        }),
        { seed: SEED, numRuns: 3 },
      );
    });
  }

  it('IDX-I2 deletes in key order, interleaved with puts and removals -> each finds its key', () => {
    const index = new KeyIndex({ slabBytes: 4096 });
    const nameOf = (i: number): string => String(i).padStart(6, '0');
    let main = 1;
    for (let i = 0; i < KEYS; i++) index.put(fromLatin1(nameOf(i)), ++main, 0);
    const added: string[] = [];
    for (let i = 0; i < KEYS; i++) {
      index.tombstone(index.find(fromLatin1(nameOf(i))), ++main, 0);
      // Many adjacent keys, so that nodes split on all levels.
      const count = i % 1000 < 5 ? 300 : Number(i % 7 === 0);
      for (let n = 0; n < count; n++) {
        added.push(`${nameOf(i)}.${nameOf(n)}`);
        index.put(fromLatin1(added.at(-1) ?? ''), ++main, 0);
      }
      if (i % 2500 === 2499) compactAll(index, main, 500);
    }
    checkLive(index, added);
  });

  it('IDX-I4 old keys are replaced by keys of other lengths -> memory does not grow', () => {
    const index = new KeyIndex({ slabBytes: 4096 });
    let main = 1;
    const used: number[] = [];
    for (let round = 0; round < 12; round++) {
      const length = 8 + ((round * 29) % 90);
      for (let i = 0; i < 4000; i++) {
        index.put(fromLatin1(`${round}/${i}/`.padEnd(length, 'x')), ++main, 0);
      }
      const live = index.liveSlots({ start: EMPTY_BYTES, end: undefined }, 0);
      // One key in a hundred stays, so that few slabs become completely empty.
      for (const [at, slot] of live.entries()) if (at % 100 !== 0) index.tombstone(slot, ++main, 0);
      compactAll(index, main + 1, 300);
      index.checkInvariants();
      used.push(index.bytesUsed);
    }
    const [, , first = 0] = used;
    for (const bytes of used.slice(3)) assert.ok(bytes < 1.3 * first, used.join(' '));
  });
});
