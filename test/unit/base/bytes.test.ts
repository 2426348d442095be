import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import {
  compareBytes,
  concatBytes,
  copyBytes,
  equalBytes,
  fromLatin1,
  isZero,
  keySuccessor,
  latin1,
  matchLength,
  readU32Be,
  readU64Be,
  u64BeBytes,
  writeU64Be,
} from '../../../src/base/bytes.ts';
import {
  losslessBytes,
  losslessText,
  utf8Bytes,
  utf8Characters,
  utf8Text,
} from '../../../src/base/utf8.ts';

const bytesOf = fc.uint8Array({ maxLength: 12 });

describe('bytes', () => {
  it('compareBytes and equalBytes agree with Buffer.compare', async () => {
    await fc.assert(
      fc.property(bytesOf, bytesOf, (a, b) => {
        assert.equal(Math.sign(compareBytes(a, b)), Buffer.compare(a, b));
        assert.equal(equalBytes(a, b), Buffer.compare(a, b) === 0);
      }),
    );
  });

  it('long byte strings: the first difference is found at every position and alignment', () => {
    for (const length of [255, 256, 257, 271, 272, 300]) {
      const a = Uint8Array.from({ length: length + 1 }, (_, at) => at % 128).subarray(1);
      for (let at = 0; at < length; at++) {
        const b = concatBytes([new Uint8Array(at % 8), a]).subarray(at % 8);
        assert.ok(equalBytes(a, b));
        b[at] = 0x80;
        assert.equal(matchLength(a, 0, b, 0, length), at);
        assert.equal(matchLength(a, 3, b, 3, length - 3), (at < 3 ? length : at) - 3);
        assert.equal(matchLength(a, 0, b, 0, at), at);
        assert.ok(compareBytes(a, b) < 0 && compareBytes(b, a) > 0 && !equalBytes(a, b));
      }
    }
  });

  it('keySuccessor: no key lies between a key and its successor', async () => {
    await fc.assert(
      fc.property(bytesOf, bytesOf, (key, other) => {
        const next = keySuccessor(key);
        assert.ok(compareBytes(key, next) < 0);
        assert.ok(compareBytes(other, key) <= 0 || compareBytes(other, next) >= 0);
      }),
    );
  });

  it('concatBytes and copyBytes share no memory with their input', () => {
    const part = Uint8Array.of(1, 2);
    const joined = concatBytes([part, new Uint8Array(0), Uint8Array.of(3)]);
    const copy = copyBytes(part);
    part[0] = 9;
    assert.deepEqual([...joined], [1, 2, 3]);
    assert.deepEqual([...copy], [1, 2]);
  });

  it('latin1 round-trips a long byte string', () => {
    const long = Uint8Array.from({ length: 10_000 }, (_, i) => i & 0xff);
    assert.deepEqual(fromLatin1(latin1(long)), long);
    assert.equal(latin1(long), Buffer.from(long).toString('latin1'));
  });

  it('latin1 keeps each byte that UTF-8 or windows-1252 would change, wherever it is', () => {
    const insertions = [
      [],
      [0],
      [0x80],
      [0xff],
      [0xc3, 0xa9],
      [0xef, 0xbb, 0xbf],
      [0xef, 0xbf, 0xbd],
    ];
    for (const length of [95, 96, 200]) {
      for (const inserted of insertions) {
        for (let at = 0; at + inserted.length <= length; at++) {
          const bytes = Buffer.alloc(length, 'key/');
          bytes.set(inserted, at);
          assert.equal(latin1(bytes), bytes.toString('latin1'));
        }
      }
    }
  });

  it('big-endian u64 encodes counters up to 2^53 - 1, and negative IDs', () => {
    const target = new Uint8Array(8);
    for (const value of [0, 1, 0xffffffff, 0x1_0000_0000, Number.MAX_SAFE_INTEGER]) {
      writeU64Be(target, 0, value);
      assert.equal(Buffer.from(target).readBigUInt64BE(), BigInt(value));
      assert.equal(readU64Be(target, 0), value);
    }
    assert.equal(readU32Be(Uint8Array.of(0xff, 0, 0, 1), 0), 0xff000001);
    assert.equal(Buffer.from(u64BeBytes(-2n)).toString('hex'), 'fffffffffffffffe');
  });

  it('isZero detects a non-zero byte exactly when it is inside the view', () => {
    const size = 23;
    for (let set = 0; set < size; set++) {
      const bytes = new Uint8Array(size);
      bytes[set] = 0x80;
      for (let start = 0; start <= size; start++) {
        for (let end = start; end <= size; end++) {
          assert.equal(isZero(bytes.subarray(start, end)), set < start || set >= end);
        }
      }
    }
  });
});

describe('utf8', () => {
  it('utf8Bytes agrees with TextEncoder, including on lone surrogates', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        assert.deepEqual(utf8Bytes(text), new Uint8Array(new TextEncoder().encode(text)));
      }),
    );
    assert.deepEqual([...utf8Bytes('\ud800x')], [0xef, 0xbf, 0xbd, 0x78]);
  });

  it('a byte order mark and U+FFFD are ordinary characters', () => {
    assert.equal(utf8Text(Buffer.from('\ufeffa\ufffd')), '\ufeffa\ufffd');
    assert.equal(utf8Text(Uint8Array.of(0xf0, 0x9f, 0x98)), undefined);
  });

  it('each byte of a truncated, overlong or surrogate sequence is invalid, as in Go', () => {
    const invalid = [0xe2, 0x82, 0xc0, 0x80, 0xed, 0xa0, 0x80, 0xf4, 0x90, 0x80, 0x80, 0xff];
    const bytes = concatBytes([Buffer.from('aé'), Uint8Array.from(invalid), Buffer.from('💀')]);
    assert.deepEqual([...utf8Characters(bytes)], ['a', 'é', ...invalid, '💀']);
    assert.deepEqual(losslessBytes(losslessText(bytes)), bytes);
  });

  it('utf8Text agrees with TextDecoder in fatal mode', async () => {
    const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
    const likelyUtf8 = fc.array(
      fc.constantFrom(
        0x41,
        0xc3,
        0xa9,
        0xe2,
        0x82,
        0xac,
        0xed,
        0xa0,
        0xf0,
        0x9f,
        0x98,
        0x80,
        0xf4,
        0x90,
        0xc0,
        0xff,
      ),
      { maxLength: 6 },
    );
    await fc.assert(
      fc.property(
        fc.oneof(likelyUtf8, fc.array(fc.integer({ min: 0, max: 255 }), { maxLength: 8 })),
        (list) => {
          const bytes = Uint8Array.from(list);
          let expected: string | undefined;
          try {
            expected = decoder.decode(bytes);
          } catch {
            expected = undefined;
          }
          assert.equal(utf8Text(bytes), expected);
        },
      ),
      { numRuns: 2000 },
    );
  });
});
