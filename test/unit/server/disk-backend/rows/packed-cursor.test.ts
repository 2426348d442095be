import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { readU64Be } from '../../../../../src/base/bytes.ts';
import { Bucket } from '../../../../../src/base/ports/backend.ts';
import { PackedBackend } from '../../../../../src/server/disk-backend/rows/packed-backend.ts';
import { keyOf, remove, temporaryDirectory, upTo, write } from './numbered-rows.ts';

for (const isInFlight of [false, true]) {
  const when = isInFlight ? 'that was in flight at its start' : 'halfway';
  test(`ROWS-I1: a bounded scan sees one state, despite a removal ${when}`, async (t) => {
    const backend = await PackedBackend.open(await temporaryDirectory(t), 'create');
    await write(backend, 0, 6000);
    const removed = upTo(6000, (number) => number % 7 === 0);
    let isRemoved = false;
    const removing = isInFlight && remove(backend, removed).then(() => (isRemoved = true));
    const open = async () => {
      const cursor = backend.scan({ bucket: Bucket.key, from: keyOf(5), to: keyOf(5990) });
      return { cursor, rows: await cursor.next(100) };
    };
    // One scan begins in each millisecond of the commit.
    const scans = [open()];
    for (const isRunning = () => isInFlight && !isRemoved; isRunning(); await sleep(1))
      scans.push(open());
    const opened = await Promise.all(scans);
    await (isInFlight ? removing : remove(backend, removed));
    const before = upTo(5990, (number) => number >= 5);
    const after = before.filter((number) => number % 7 !== 0);
    for (const { cursor, rows } of opened) {
      for (let more = rows; more.length > 0; rows.push(...more)) more = await cursor.next(1000);
      await cursor.close();
      const numbers = rows.map(({ key }) => readU64Be(key, 0));
      assert.deepEqual(numbers, isInFlight && numbers.length < before.length ? after : before);
    }
    await backend.close();
  });
}
