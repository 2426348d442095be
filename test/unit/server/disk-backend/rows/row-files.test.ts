import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { crc32 } from 'node:zlib';
import { BackendError, type BackendErrorCode } from '../../../../../src/base/ports/backend.ts';
import type { ChunkAddress } from '../../../../../src/server/disk-backend/rows/chunk-address.ts';
import { realMachine } from '../../../../../src/server/disk-backend/rows/machine.ts';
import { RowFiles } from '../../../../../src/server/disk-backend/rows/row-files.ts';

function hasCode(code: BackendErrorCode): (error: unknown) => boolean {
  return (error) => error instanceof BackendError && error.code === code;
}

async function openRowFiles(
  t: TestContext,
  fileBytes = 100,
): Promise<{ directory: string; files: RowFiles }> {
  const directory = await mkdtemp(join(tmpdir(), 'etcd-ts-rows-'));
  t.after(() => rm(directory, { recursive: true, force: true }));
  const files = new RowFiles(directory, {
    machine: realMachine({ unsafeNoFsync: true }),
    fileBytes,
  });
  t.after(() => files.close());
  await files.open();
  return { directory, files };
}

/** Appends a chunk of `length` equal bytes, and counts it as live. */
async function append(files: RowFiles, byte: number, length: number): Promise<ChunkAddress> {
  const bytes = new Uint8Array(length).fill(byte);
  const { file, offset } = await files.append([bytes.subarray(0, 5), bytes.subarray(5)]);
  const address = { file, offset, length, crc: crc32(bytes) };
  files.count(address);
  return address;
}

async function names(directory: string): Promise<string[]> {
  return (await readdir(directory)).sort();
}

/** Waits until background removals leave at most `count` files, and returns their names. */
async function waitForRemovals(directory: string, count: number): Promise<string[]> {
  while ((await names(directory)).length > count)
    await new Promise((resolve) => setTimeout(resolve, 5));
  return names(directory);
}

describe('row files', () => {
  test('append: writes chunks consecutively, and starts a new file when the last is full', async (t) => {
    const { directory, files } = await openRowFiles(t);
    const chunks = [
      await append(files, 1, 60),
      await append(files, 2, 60),
      await append(files, 3, 60),
    ];
    assert.deepEqual(
      chunks.map(({ file, offset }) => `${file}:${offset}`),
      ['1:0', '1:60', '2:0'],
    );
    assert.deepEqual(await names(directory), ['1.rows', '2.rows']);
    const read = await files.read(chunks);
    assert.deepEqual(
      read.map((bytes) => [bytes[0], bytes.length]),
      [
        [1, 60],
        [2, 60],
        [3, 60],
      ],
    );
    files.checkInvariants(chunks);
  });

  test('read: accepts unsorted and repeated addresses, beyond the size of its target', async (t) => {
    const { files } = await openRowFiles(t);
    const [a, b] = [await append(files, 1, 60), await append(files, 2, 60)];
    const found = await files.read([b, a, a, b], new Uint8Array(150));
    assert.deepEqual(
      found.map((bytes) => bytes[0]),
      [2, 1, 1, 2],
    );
    assert.deepEqual(files.readSync(b), found[0]);
  });

  test('ROWS-I4: a file without live chunks is removed once earlier reads complete, unless it is the last', async (t) => {
    const { directory, files } = await openRowFiles(t);
    const [a, b] = [await append(files, 1, 100), await append(files, 2, 100)];
    const read = files.reads.begin();
    files.discount(a);
    files.discount(b);
    files.retireEmpty();
    const later = files.reads.begin();
    assert.equal((await files.read([a]))[0]?.[0], 1);
    assert.deepEqual(await names(directory), ['1.rows', '2.rows']);
    files.reads.end(read);
    // The read that began after `retireEmpty` does not block the removal.
    assert.deepEqual(await waitForRemovals(directory, 1), ['2.rows']);
    files.reads.end(later);
  });

  test('toDrain: selects files by garbage ratio, and the last file only after closeLast', async (t) => {
    const { files } = await openRowFiles(t);
    const [a] = [
      await append(files, 1, 60),
      await append(files, 2, 60),
      await append(files, 3, 60),
    ];
    assert.deepEqual(files.toDrain(0.4), []);
    files.discount(a);
    assert.deepEqual(files.toDrain(0.4), [1]);
    assert.deepEqual(files.toDrain(0.5), []);
    const c = await append(files, 4, 10);
    files.discount(c);
    assert.equal(files.toDrain(0.1).includes(2), false);
    await files.closeLast(0.1);
    assert.equal(files.toDrain(0.1).includes(2), true);
    assert.equal((await append(files, 5, 10)).file, 3);
  });

  test('ROWS-I4: a truncation is deferred until earlier reads complete', async (t) => {
    const { files } = await openRowFiles(t);
    const [a, b] = [await append(files, 1, 60), await append(files, 2, 60)];
    await append(files, 3, 60);
    const read = files.reads.begin();
    files.discount(b);
    files.truncate(1, 60);
    await files.freed();
    assert.deepEqual(await files.read([b]), [new Uint8Array(60).fill(2)]);
    files.reads.end(read);
    await files.freed();
    assert.equal(files.garbageBytes, 0);
    assert.deepEqual(await files.read([a]), [new Uint8Array(60).fill(1)]);
    assert.deepEqual(files.toDrain(0.9), [1], 'a truncated file is drained completely');
    assert.throws(() => files.truncate(1, 59), { name: 'InvariantError' });
  });

  test('a corrupt byte, or a truncated or missing file -> BACKEND_CORRUPT', async (t) => {
    const { directory, files } = await openRowFiles(t);
    const a = await append(files, 1, 60);
    const path = join(directory, '1.rows');
    const bytes = await readFile(path);
    await writeFile(path, bytes.with(30, 7));
    await assert.rejects(files.read([a]), hasCode('BACKEND_CORRUPT'));
    assert.throws(() => files.readSync(a), hasCode('BACKEND_CORRUPT'));
    await writeFile(path, bytes.subarray(0, 59));
    await assert.rejects(files.read([a]), hasCode('BACKEND_CORRUPT'));
    const again = new RowFiles(directory, { machine: realMachine({ unsafeNoFsync: true }) });
    await again.open();
    assert.throws(() => again.count(a), hasCode('BACKEND_CORRUPT'));
    assert.throws(() => again.count({ ...a, file: 9 }), hasCode('BACKEND_CORRUPT'));
    await again.close();
  });

  test('close: a read in flight completes; later reads and writes fail with BACKEND_CLOSED', async (t) => {
    const { files } = await openRowFiles(t);
    const a = await append(files, 1, 60);
    const reading = files.read([a]);
    await files.close();
    assert.equal((await reading)[0]?.[0], 1);
    await assert.rejects(files.read([a]), hasCode('BACKEND_CLOSED'));
    await assert.rejects(files.append([new Uint8Array(1)]), hasCode('BACKEND_CLOSED'));
  });
});
