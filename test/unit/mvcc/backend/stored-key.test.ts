import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { storedKey } from '../../../../src/mvcc/backend/stored-key.ts';
import { KeyValue, WireError } from '../../../../src/pb/index.ts';

describe('stored key', () => {
  it('extracts the same key as a full decode, for any key length', () => {
    for (const length of [0, 1, 127, 128, 5000]) {
      const key = new Uint8Array(length).fill(0x6b);
      const kv = KeyValue.encode(KeyValue.create({ key, modRevision: 7, value: key }));
      assert.deepEqual(storedKey(kv), key);
    }
  });

  it('a truncated or malformed message -> WireError', () => {
    for (const bytes of [[0x0a], [0x0a, 5, 1, 2], [0x07]]) {
      assert.throws(() => storedKey(Uint8Array.from(bytes)), WireError);
    }
  });
});
