import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { brotliCompressSync, constants } from 'node:zlib';
import { MESSAGE_PREFIX_BYTES } from '../../../../bench/http2/message-reader.ts';
import { objectPuts } from '../../../../bench/workloads/objects.ts';
import { latin1 } from '../../../../src/base/bytes.ts';
import { PutRequest } from '../../../../src/pb/index.ts';

describe('objectPuts', () => {
  it('two passes -> each key twice, with values that do not compress even together', () => {
    const source = objectPuts({ count: 200, valueBytes: 4000 });
    const puts = Array.from({ length: 400 }, (_, index) => {
      const message = { bytes: new Uint8Array(0), start: 0, end: 0 };
      source.select(index, message, 0);
      return PutRequest.decode(message.bytes.subarray(MESSAGE_PREFIX_BYTES, message.end));
    });
    assert.equal(new Set(puts.map(({ key }) => latin1(key))).size, 200);
    const values = Buffer.concat(puts.map(({ value }) => value));
    const params = { [constants.BROTLI_PARAM_QUALITY]: 4 };
    assert.equal(values.length, 400 * 4000);
    assert.ok(brotliCompressSync(values, { params }).length >= values.length);
  });
});
