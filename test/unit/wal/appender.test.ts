import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FileHandle } from '../../../src/base/ports/file-system.ts';
import { Appender } from '../../../src/wal/appender.ts';
import { RecordType } from '../../../src/wal/record.ts';
import { tailOf } from '../../../src/wal/wal-tail.ts';
import { create, memoryFiles } from '../../support/wal-fixture.ts';

test('appender: a write that enters a page fills it with zeros, but never extends the segment', () => {
  const writes: { start: number; bytes: Uint8Array }[] = [];
  const file = {
    write: (bytes: Uint8Array, start: number) => writes.push({ start, bytes: bytes.slice() }),
    dataSync: () => undefined,
  } as unknown as FileHandle;
  const tail = { ...tailOf(create(memoryFiles())), offset: 0 };
  const appender = new Appender(tail, 14_000);
  const padded = [5000, 100, 3500, 4000].map((length) => {
    appender.appendRecord(file, RecordType.entry, new Uint8Array(length).fill(0xff));
    const { start, bytes } = writes.at(-1) ?? assert.fail('nothing was written');
    const padding = bytes.subarray(tail.offset - start);
    assert.ok(padding.every((byte) => byte === 0));
    return padding.length === 0 ? 'no' : start + bytes.length;
  });
  assert.deepEqual(padded, [8192, 'no', 12_288, 'no']);
});
