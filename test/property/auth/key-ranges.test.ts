/** Compares KeyRanges with a reference model: a list of ranges, queried one key at a time. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type KeyRange, KeyRanges } from '../../../src/auth/key-ranges.ts';
import { latin1 } from '../../../src/base/bytes.ts';

const SEED = Number(process.env['SEED'] ?? 20261120);

/** A small alphabet, including 0x00 and 0xff, so that ranges often overlap, touch and nest. */
const key = fc
  .uint8Array({ minLength: 0, maxLength: 3 })
  .map((raw) => raw.map((byte) => BYTES[byte % 5] ?? 0));
const BYTES = [0x00, 0x01, 0x61, 0x62, 0xff];
const rangeEnd = fc.oneof(key, fc.constant(new Uint8Array(0)), fc.constant(Uint8Array.of(0)));
const range = fc.record({ key, rangeEnd });

function holds({ key: start, rangeEnd: end }: KeyRange, queried: string): boolean {
  const [from, to] = [latin1(start), latin1(end)];
  if (from === '' || queried === '') return false;
  if (to === '') return queried === from;
  return queried >= from && (to === '\0' || queried < to);
}

/**
 * Whether `ranges` cover the given range. A gap can only begin at its start key or at the end of
 * one of `ranges`, so only those keys are tested. Latin-1 strings sort in byte order.
 */
function covers(ranges: readonly KeyRange[], { key: start, rangeEnd: end }: KeyRange): boolean {
  const [from, to] = [latin1(start), latin1(end)];
  const ends = ranges.map((one) =>
    one.rangeEnd.length === 0 ? `${latin1(one.key)}\0` : latin1(one.rangeEnd),
  );
  const inside = to === '' ? [] : ends.filter((one) => one >= from && (to === '\0' || one < to));
  return [from, ...inside].every((queried) => ranges.some((one) => holds(one, queried)));
}

describe('key ranges against a reference model', () => {
  it('AUTH-I1: covers() matches the model for random ranges and queries', async () => {
    let covered = 0;
    await fc.assert(
      fc.property(
        fc.array(range, { maxLength: 8 }),
        fc.array(range, { minLength: 1 }),
        (ranges, queried) => {
          const set = new KeyRanges(ranges);
          set.checkInvariants();
          for (const one of queried) {
            const expected = covers(ranges, one);
            if (expected) covered += 1;
            assert.equal(
              set.covers(one),
              expected,
              `${latin1(one.key)} .. ${latin1(one.rangeEnd)}`,
            );
          }
        },
      ),
      { seed: SEED, numRuns: 3000 },
    );
    assert.ok(covered > 1000, `only ${covered} queried ranges were covered`);
  });
});
