/** An index that is loaded in bulk, compared with one that takes the same revisions one by one. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { EMPTY_BYTES, fromLatin1, latin1 } from '../../../src/base/bytes.ts';
import { runSteps } from '../../../src/base/steps.ts';
import { STEP_KEYS } from '../../../src/mvcc/index/in-steps.ts';
import { KeyIndex } from '../../../src/mvcc/key-index.ts';

const SEED = Number(process.env['SEED'] ?? 20_260_101);
const ALL = { start: EMPTY_BYTES, end: undefined };
const SILENT = { removed: (): void => undefined, freed: (): void => undefined };

interface Change {
  readonly key: string;
  readonly tombstone: boolean;
}

function restore(index: KeyIndex, { key, tombstone }: Change, main: number): void {
  index.restore(fromLatin1(key), { main, sub: 0, tombstone, createMain: 1, version: main });
}

function contents(index: KeyIndex): string[] {
  index.checkInvariants();
  const rows: string[] = [];
  index.walk(ALL, Infinity, (slot) => {
    const older = index.changeAt(slot, index.modMain(slot) - 1);
    rows.push(`${latin1(index.key(slot))} ${index.modMain(slot)} ${index.isLive(slot)} ${older}`);
  });
  return rows;
}

/** Returns the number of steps in which the load was finished. */
function compareLoad(changes: readonly Change[]): number {
  const [loaded, expected] = [new KeyIndex(), new KeyIndex()];
  loaded.startLoading();
  for (const [at, change] of changes.entries()) {
    if (at % 100 === 0) {
      runSteps(loaded.reserve(100));
      loaded.prefetch(changes.slice(at, at + 300).map(({ key }) => fromLatin1(key)));
    }
    for (const index of [loaded, expected]) restore(index, change, at + 1);
  }
  const steps = [...loaded.finishLoading()].length + 1;
  assert.deepEqual(contents(loaded), contents(expected));
  const half = changes.length >> 1;
  const states = new Map(changes.slice(0, half).map(({ key, tombstone }) => [key, tombstone]));
  const liveThen = [...states.values()].filter((tombstone) => !tombstone).length;
  assert.equal(runSteps(loaded.countAt(ALL, half, 1000)), liveThen);
  // Splits the full leaves, then merges and removes nodes.
  for (const index of [loaded, expected]) {
    let main = changes.length;
    for (const { key } of changes.slice(0, 2000)) index.put(fromLatin1(`${key}+`), ++main, 0);
    for (const slot of index.liveSlots(ALL, 3000)) index.tombstone(slot, ++main, 0);
    let from: Uint8Array | undefined = EMPTY_BYTES;
    while (from !== undefined) from = index.compact(main + 1, { from, keysMax: 500 }, SILENT);
  }
  assert.deepEqual(contents(loaded), contents(expected));
  return steps;
}

function changesOf(count: number, keyOf: (i: number) => string): Change[] {
  return Array.from({ length: count }, (_, i) => ({ key: keyOf(i), tombstone: i % 7 === 0 }));
}

describe('key index: loading', () => {
  it('IDX-I7 loads keys with NUL and 0xff bytes that are prefixes of one another', async () => {
    const key = fc.string({ unit: fc.constantFrom('\0', 'a', '\xff'), minLength: 1, maxLength: 7 });
    const changes = fc.array(fc.record({ key, tombstone: fc.boolean() }), {
      maxLength: 600,
      size: 'max',
    });
    await fc.assert(
      fc.property(changes, (some) => void compareLoad(some)),
      { seed: SEED, numRuns: 60 },
    );
  });

  for (const count of [0, 1, 64, 65, 64 * 64, 64 * 64 + 1]) {
    it(`IDX-I7 loads ${count} keys, a boundary case for leaf size or tree depth`, () => {
      compareLoad(changesOf(count, (i) => `/k/${count - i}`));
    });
  }

  it('IDX-I7 loads more than STEP_KEYS keys in several steps', () => {
    const keyOf = (i: number): string => `/registry/pods/${Math.imul(i, 0x9e37_79b1) >>> 0}`;
    assert.ok(compareLoad(changesOf(2 * STEP_KEYS + 100, keyOf)) > 3);
  });

  it('IDX-I7 loads binary keys that differ only after many NUL bytes, or in the number of NUL bytes', () => {
    const keyOf = (i: number): string => {
      const tail = i % 3 === 0 ? '' : String.fromCharCode(i % 256, (i >> 8) % 4);
      return `${'ab'[i % 2]}${'\0'.repeat(i % 43)}${tail}`;
    };
    compareLoad(changesOf(STEP_KEYS + 5000, keyOf));
  });

  it('IDX-I7 keys with equal hashes end the load early', () => {
    const suffix = '.'.repeat(300);
    compareLoad(changesOf(900, (i) => (i < 300 ? `k${i}` : `${100 + (i % 50)}${suffix}`)));
  });
});
