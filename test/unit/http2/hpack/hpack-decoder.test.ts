import assert from 'node:assert/strict';
import { type OutgoingHttpHeaders, sensitiveHeaders } from 'node:http2';
import { describe, it } from 'node:test';
import {
  HeaderBlockWriter,
  type HeaderField,
  HpackDecoder,
  HpackError,
  type HpackErrorCode,
  TABLE_BYTES_MAX,
} from '../../../../src/http2/hpack/index.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { decodeBlock, roomyDecoder } from '../../../support/core/http2/decode-block.ts';
import { tapHeaderBlocks } from '../../../support/core/http2/header-tap.ts';

/** Every byte that Node lets into a header value. */
const VALUE_BYTES = Array.from({ length: 256 }, (_, byte) => byte).filter(
  (byte) => byte === 9 || (byte >= 32 && byte !== 127),
);

async function assertDecodesNodeOutput(
  responses: OutgoingHttpHeaders[],
  tableSize: number,
): Promise<void> {
  const blocks = await tapHeaderBlocks(responses, tableSize);
  const decoder = roomyDecoder();
  for (const [index, response] of responses.entries()) {
    const block = blocks[index] ?? new Uint8Array(0);
    const decoded = Object.fromEntries(decodeBlock(decoder, block));
    delete decoded['date'];
    const expected = Object.entries(response).map(([name, value]) => [name, String(value)]);
    assert.deepEqual(decoded, Object.fromEntries(expected), `response ${index}`);
  }
}

/** Response headers that repeat some fields and fill the dynamic table several times over. */
function randomResponses(count: number): OutgoingHttpHeaders[] {
  const random = new SeededRandom(7);
  const text = (): string =>
    Array.from({ length: random.below(60) }, () => 33 + random.below(94))
      .map((unit) => String.fromCharCode(unit))
      .join('');
  const pool = Array.from({ length: 40 }, (_, at) => [`x-field-${at}`, text()] as const);
  return Array.from({ length: count }, () => {
    const response: OutgoingHttpHeaders = { ':status': 200 + 4 * random.below(2) };
    for (let fields = random.below(12); fields > 0; fields--) {
      const [name, value] = pool[random.below(pool.length)] ?? ['x', ''];
      response[name] = random.below(4) === 0 ? text() : value;
    }
    return response;
  });
}

const assertRejects = (code: HpackErrorCode, ...bytes: number[]): void => {
  const decoder = roomyDecoder();
  assert.throws(
    () => decoder.decode(Uint8Array.from(bytes), 0, bytes.length, []),
    (error) => error instanceof HpackError && error.code === code,
  );
};

describe('HpackDecoder', () => {
  it("decodes Node's Huffman-coded values with every allowed byte", async () => {
    // 'e' has a short code, so Node chooses Huffman coding whatever the byte is.
    const value = (byte: number): string =>
      `${'e'.repeat(20)}${String.fromCharCode(byte)}${'a'.repeat(20)}`;
    await assertDecodesNodeOutput(
      VALUE_BYTES.map((byte) => ({ ':status': 200, 'x-value': value(byte) })),
      4096,
    );
  });

  it("decodes Node's blocks while the dynamic table fills and evicts", async () => {
    await assertDecodesNodeOutput(randomResponses(300), 4096);
  });

  it("decodes Node's blocks with table sizes of 200 and 0", async () => {
    await assertDecodesNodeOutput(randomResponses(60), 200);
    await assertDecodesNodeOutput(randomResponses(60), 0);
  });

  it("decodes Node's block with CONTINUATION frames and multi-byte integers", async () => {
    const long = 'y'.repeat(20_000);
    await assertDecodesNodeOutput([{ ':status': 200, 'x-long': long }, { ':status': 200 }], 4096);
  });

  it("decodes Node's never-indexed fields, which are sent as literals each time", async () => {
    const secret = { ':status': 200, 'x-secret': 'one', [sensitiveHeaders]: ['x-secret'] };
    const blocks = await tapHeaderBlocks([secret, secret], 4096);
    const decoder = roomyDecoder();
    for (const block of blocks) {
      assert.ok(decodeBlock(decoder, block).some((field) => field.join() === 'x-secret,one'));
      assert.ok(block.includes(0x10));
    }
  });

  it('index 0 or an out-of-range index -> HPACK_INDEX', () => {
    assertRejects('HPACK_INDEX', 0x80);
    assertRejects('HPACK_INDEX', 0xbe);
    assertRejects('HPACK_INDEX', 0x7e, 0x00);
    assertRejects('HPACK_INDEX', 0x0f, 0x2f, 0x00);
  });

  it('a block that ends inside a field -> HPACK_CUT', () => {
    assertRejects('HPACK_CUT', 0x40);
    assertRejects('HPACK_CUT', 0x40, 0x01);
    assertRejects('HPACK_CUT', 0x40, 0x05, 0x61);
    assertRejects('HPACK_CUT', 0x41);
    assertRejects('HPACK_CUT', 0xff);
    assertRejects('HPACK_CUT', 0x3f, 0xff);
  });

  it('an integer of more than four bytes after its prefix -> HPACK_INTEGER', () => {
    assertRejects('HPACK_INTEGER', 0xff, 0x80, 0x80, 0x80, 0x80, 0x01);
    assertRejects('HPACK_INTEGER', 0x0f, 0xff, 0xff, 0xff, 0xff, 0x00);
  });

  it('integers with redundant zero bytes -> decoded', () => {
    const block = Uint8Array.of(0x3f, 0xe1, 0x9f, 0x80, 0x00, 0x7f, 0x80, 0x00, 0x00);
    const decoder = roomyDecoder();
    assert.throws(() => decodeBlock(decoder, block), { code: 'HPACK_INDEX' });
    assert.deepEqual(decodeBlock(decoder, block.subarray(0, 5)), []);
  });

  it('two table size updates at the start of a block -> both applied, in order', () => {
    const decoder = roomyDecoder();
    decodeBlock(decoder, Uint8Array.of(0x40, 0x01, 0x61, 0x01, 0x62));
    assert.deepEqual(decodeBlock(decoder, Uint8Array.of(0xbe)), [['a', 'b']]);
    assert.deepEqual(decodeBlock(decoder, Uint8Array.of(0x20, 0x3f, 0xe1, 0x1f)), []);
    assert.throws(() => decodeBlock(decoder, Uint8Array.of(0xbe)), { code: 'HPACK_INDEX' });
    assert.equal(TABLE_BYTES_MAX, 31 + 0x61 + 0x1f * 128);
  });

  it('a size update that is too large, after a field, or the third -> HPACK_TABLE_SIZE', () => {
    assertRejects('HPACK_TABLE_SIZE', 0x3f, 0xe2, 0x1f);
    assertRejects('HPACK_TABLE_SIZE', 0x88, 0x20);
    assertRejects('HPACK_TABLE_SIZE', 0x20, 0x20, 0x20);
  });
});

describe('HpackDecoder: lists larger than listBytesMax', () => {
  const LIST_BYTES_MAX = 10_000;
  /** A 4032-byte literal field with incremental indexing. */
  const large = encodeWith((writer) => {
    writer.integer(0x40, 6, 0);
    writer.string('a');
    writer.string('v'.repeat(3999));
  });

  it('60,000 references to a large field -> two kept, sharing one object (HPACK-I3)', () => {
    const decoder = new HpackDecoder({ listBytesMax: LIST_BYTES_MAX });
    const fields: HeaderField[] = [];
    assert.ok(decoder.decode(large, 0, large.length, fields));
    const bomb = new Uint8Array(60_000).fill(0xbe);
    fields.length = 0;
    assert.equal(decoder.decode(bomb, 0, bomb.length, fields), false);
    assert.equal(fields.length, 2);
    assert.equal(fields[0], fields[1]);
  });

  it('a small field after the limit was exceeded -> dropped too', () => {
    const decoder = new HpackDecoder({ listBytesMax: 100 });
    const fields: HeaderField[] = [];
    const block = Uint8Array.of(0x82, ...large, 0x82);
    assert.equal(decoder.decode(block, 0, block.length, fields), false);
    assert.equal(fields.length, 1);
  });

  it('fields past the limit -> still added to the dynamic table (HPACK-I3)', () => {
    const decoder = new HpackDecoder({ listBytesMax: 0 });
    const fields: HeaderField[] = [];
    const block = Uint8Array.of(0x40, 0x01, 0x61, 0x01, 0x62);
    assert.equal(decoder.decode(block, 0, block.length, fields), false);
    assert.throws(() => decoder.decode(Uint8Array.of(0xbf), 0, 1, fields), { code: 'HPACK_INDEX' });
    assert.equal(decoder.decode(Uint8Array.of(0xbe), 0, 1, fields), false);
    assert.equal(fields.length, 0);
  });

  it('many literals that refer to one long name -> the name is scanned only once', () => {
    const decoder = new HpackDecoder({ listBytesMax: 1 << 30 });
    const named = encodeWith((writer) => {
      writer.integer(0x40, 6, 0);
      writer.string('n'.repeat(4000));
      writer.string('');
    });
    const bomb = encodeWith((writer) => {
      for (let field = 0; field < 60_000; field++) {
        writer.integer(0x00, 4, 62);
        writer.string('');
      }
    });
    const fields: HeaderField[] = [];
    // Not `mock.method`, which would record 240 million calls if the test failed.
    const charCodeAt = Reflect.get(String.prototype, 'charCodeAt');
    let characters = 0;
    Reflect.set(String.prototype, 'charCodeAt', function (this: string, at: number) {
      characters++;
      return charCodeAt.call(this, at);
    });
    try {
      for (const block of [named, bomb]) decoder.decode(block, 0, block.length, fields);
    } finally {
      Reflect.set(String.prototype, 'charCodeAt', charCodeAt);
    }
    assert.equal(fields.length, 60_001);
    assert.ok(characters >= 4000 && characters < 3 * 60_000, `${characters} characters read`);
  });
});

function encodeWith(write: (writer: HeaderBlockWriter) => void): Uint8Array {
  const writer = new HeaderBlockWriter();
  write(writer);
  return writer.take();
}
