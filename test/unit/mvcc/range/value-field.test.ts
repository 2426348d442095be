import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EMPTY_BYTES } from '../../../../src/base/bytes.ts';
import { valueEnd, valueStart } from '../../../../src/mvcc/range/value-field.ts';
import { KeyValue } from '../../../../src/pb/index.ts';

const FULL = KeyValue.create({
  key: new Uint8Array(300).fill(0x2a),
  createRevision: 2 ** 52,
  modRevision: 2 ** 52 + 1,
  version: 42,
  value: new Uint8Array(70_000).fill(0x30),
  lease: -1n,
});

describe('the value in an encoded KeyValue', () => {
  const cases: Readonly<Record<string, KeyValue>> = {
    'all fields': FULL,
    'no value': { ...FULL, value: EMPTY_BYTES },
    'no lease': { ...FULL, lease: 0n },
    'neither value nor lease': { ...FULL, value: EMPTY_BYTES, lease: 0n },
    'a key alone': KeyValue.create({ key: FULL.key }),
    nothing: KeyValue.create(),
  };
  for (const [name, kv] of Object.entries(cases)) {
    it(`${name} -> the value field is found, after all other fields but the lease`, () => {
      const row = KeyValue.encode(kv);
      const start = valueStart(row);
      const head = KeyValue.encode({ ...kv, value: EMPTY_BYTES, lease: 0n });
      assert.deepEqual(row.slice(0, start), head);
      const field = KeyValue.decode(row.slice(start, valueEnd(row, start)));
      assert.deepEqual(field, KeyValue.create({ value: kv.value }));
    });
  }
});
