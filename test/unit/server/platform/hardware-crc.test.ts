import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as zlib from 'node:zlib';
import { crc32c } from '../../../../src/base/crc32c.ts';
import { crc32, useHardwareCrc } from '../../../../src/server/platform/hardware-crc.ts';

describe('hardware CRC-32C', () => {
  it('matches the JavaScript implementation for any length, alignment and initial value', () => {
    assert.equal(useHardwareCrc(), true);
    const bytes = Uint8Array.from({ length: 80_000 }, (_, at) => (at * at) >>> 3);
    for (const length of [511, 512, 513, 767, 768, 6001, 24_576, 70_003]) {
      for (const [start, crc] of [0, 1, 0xffff_ffff, 0x8000_0000, 77].entries()) {
        const end = start + length;
        let expected = crc;
        for (let at = start; at < end; at += 100) {
          expected = crc32c(bytes, expected, at, Math.min(at + 100, end));
        }
        assert.equal(crc32c(bytes, crc, start, end), expected, `${length} bytes from ${start}`);
      }
    }
  });
});

it('hardware CRC-32 matches zlib, used by earlier releases, at any length and alignment', () => {
  const bytes = Uint8Array.from({ length: 80_000 }, (_, at) => (at * at) >>> 3);
  for (const length of [0, 1, 127, 128, 8193, 70_003]) {
    for (const start of [0, 1, 7]) {
      const part = bytes.subarray(start, start + length);
      assert.equal(crc32(part), zlib.crc32(part), `${length} bytes from ${start}`);
    }
  }
});
