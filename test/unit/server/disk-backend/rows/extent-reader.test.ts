import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  READ_BUFFER_BYTES,
  readExtents,
} from '../../../../../src/server/disk-backend/rows/extent-reader.ts';

const FILE = Uint8Array.from({ length: 4 * READ_BUFFER_BYTES }, (_, at) => at % 251);

/** Extents of 10 kB that alternate between two regions of one file, with `gap` bytes between them. */
async function readAlternating(gap: number, target?: Uint8Array) {
  const extents = Array.from({ length: 40 }, (_, at) => ({
    file: 1,
    offset: (at % 2) * 2 * READ_BUFFER_BYTES + (at >> 1) * (10_000 + gap),
    length: 10_000,
  }));
  const reads: Uint8Array[] = [];
  const read = async (offset: number, bytes: Uint8Array): Promise<Uint8Array> => {
    reads.push(bytes);
    bytes.set(FILE.subarray(offset, offset + bytes.length));
    return bytes;
  };
  assert.deepEqual(
    await readExtents(extents, () => ({ read }) as never, target),
    extents.map(({ offset, length }) => FILE.subarray(offset, offset + length)),
  );
  return reads;
}

it('extents that alternate between regions -> one read for each region', async () => {
  assert.equal((await readAlternating(0)).length, 2);
  assert.equal((await readAlternating(10_000, new Uint8Array(READ_BUFFER_BYTES))).length, 2);
});

it('wide gaps are read only into the space that the buffer has left', async () => {
  assert.equal((await readAlternating(10_000)).length, 40);
  const target = new Uint8Array(READ_BUFFER_BYTES);
  const reads = await readAlternating(50_000, target);
  assert.ok(reads.length < 40 && reads.every(({ buffer }) => buffer === target.buffer));
});
