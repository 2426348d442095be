import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as zlib from 'node:zlib';
import { crc32, useHardwareCrc } from '../../../../src/server/platform/hardware-crc.ts';

it('hardware CRC-32 matches zlib, used by earlier releases, at any length and alignment', () => {
  assert.equal(useHardwareCrc(), true);
  const bytes = Uint8Array.from({ length: 80_000 }, (_, at) => (at * at) >>> 3);
  for (const length of [0, 1, 127, 128, 8193, 70_003]) {
    for (const start of [0, 1, 7]) {
      const part = bytes.subarray(start, start + length);
      assert.equal(crc32(part), zlib.crc32(part), `${length} bytes from ${start}`);
    }
  }
});
