import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import type { ChunkAddress } from '../../../../../src/server/backend/rows/chunk-address.ts';
import { ChunkDirectory } from '../../../../../src/server/backend/rows/chunk-directory.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';

const b = utf8Bytes;

function address(offset: number, file = 1): ChunkAddress {
  return { file, offset, length: 10, crc: offset };
}

/** The key of the chunk that `floor` finds. */
function floorOf(directory: ChunkDirectory, key: string): string | undefined {
  const number = directory.floor(b(key));
  return number < 0 ? undefined : Buffer.from(directory.keyAt(number)).toString();
}

describe('chunk directory', () => {
  test('floor: the last chunk that does not begin above the key', () => {
    const directory = new ChunkDirectory();
    assert.equal(floorOf(directory, 'x'), undefined);
    for (const key of ['b', 'd', 'f']) directory.set(b(key), address(1));
    assert.equal(floorOf(directory, 'a'), undefined);
    assert.equal(floorOf(directory, 'b'), 'b');
    assert.equal(floorOf(directory, 'c'), 'b');
    assert.equal(floorOf(directory, 'z'), 'f');
  });

  test('set: returns where the chunk was, if it was; one that is gone is passed over', () => {
    const directory = new ChunkDirectory();
    assert.equal(directory.set(b('a'), address(1)), undefined);
    assert.deepEqual(directory.set(b('a'), address(2)), address(1));
    assert.deepEqual(directory.set(b('a'), undefined), address(2));
    assert.equal(directory.floor(b('a')), -1);
    assert.equal(directory.next(-1), directory.size);
    assert.equal(directory.set(b('a'), address(3)), undefined);
    assert.deepEqual(directory.addressAt(directory.floor(b('a'))), address(3));
    // A chunk that is not there can be removed, too.
    assert.equal(directory.set(b('b'), undefined), undefined);
    directory.checkInvariants();
  });

  test('the files of a span; the chunks of a file from its end', () => {
    const directory = new ChunkDirectory();
    for (const [at, key] of ['a', 'b', 'c', 'd'].entries()) {
      directory.set(b(key), address(10 * at, 1 + (at % 2)));
    }
    assert.deepEqual(directory.filesIn({ from: b('bb'), to: b('bc') }), new Set([2]));
    assert.deepEqual(directory.lastChunksOf(1), [2, 0]);
    assert.deepEqual(
      [1, 2, 3].map((file) => directory.endOf(file)),
      [30, 40, 0],
    );
    directory.set(b('c'), undefined);
    assert.deepEqual([directory.filesIn({}), directory.endOf(1)], [new Set([1, 2]), 10]);
  });

  test('insertAll: between chunks, after all, and in the place of one that is gone', () => {
    const directory = new ChunkDirectory();
    for (const key of 'adg') directory.set(b(key), address(key.charCodeAt(0)));
    directory.set(b('d'), undefined);
    directory.insertAll(
      ['b', 'c', 'd', 'f', 'h'].map((key) => ({
        key: b(key),
        address: address(key.charCodeAt(0)),
      })),
    );
    directory.checkInvariants();
    for (const key of 'abcdfgh') {
      assert.deepEqual(directory.addressAt(directory.floor(b(key))), address(key.charCodeAt(0)));
    }
  });

  test('hasOnlyGrown: since a mark, unless something changed in front of it', () => {
    const directory = new ChunkDirectory();
    directory.set(b('b'), address(1));
    const { mark } = directory;
    directory.set(b('c'), address(2));
    assert.deepEqual([directory.hasOnlyGrown(mark), mark.size, directory.size], [true, 1, 2]);
    directory.set(b('a'), address(3));
    assert.equal(directory.hasOnlyGrown(mark), false);
    const later = directory.mark;
    directory.set(b('b'), undefined);
    assert.equal(directory.hasOnlyGrown(later), false);
  });

  test('thousands of chunks, added anywhere and removed -> as a sorted map, without those that are gone', () => {
    const random = new SeededRandom(7);
    const directory = new ChunkDirectory();
    const model = new Map<string, ChunkAddress>();
    for (let step = 0; step < 20_000; step++) {
      const key = String(random.below(1_000_000)).padStart(7, '0');
      // Removes more and more chunks, until most are gone.
      const [known] = model.keys();
      if (random.below(20_000) < step && known !== undefined) {
        assert.deepEqual(directory.set(b(known), undefined), model.get(known));
        model.delete(known);
      } else {
        directory.set(b(key), address(step));
        model.set(key, address(step));
      }
    }
    directory.checkInvariants();
    assert.ok(directory.size < 2 * model.size + 1100, `${directory.size} for ${model.size}`);
    for (const [key, expected] of model) {
      assert.deepEqual(directory.addressAt(directory.floor(b(key))), expected);
    }
  });
});
