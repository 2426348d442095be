/**
 * Tests what packing adds to the backend contract: row files, what a crash leaves in them, garbage.
 */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, statSync } from 'node:fs';
import { appendFile, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { readU64Be, writeU64Be } from '../../../../../src/base/bytes.ts';
import {
  BackendError,
  type BackendErrorCode,
  Bucket,
} from '../../../../../src/base/ports/backend.ts';
import { FileError } from '../../../../../src/base/ports/file-system.ts';
import { BucketDigests } from '../../../../../src/server/backend/bucket-digests.ts';
import { PackedBackend } from '../../../../../src/server/backend/rows/packed-backend.ts';
import { RowFile } from '../../../../../src/server/backend/rows/row-file.ts';

const VALUE_BYTES = 300;

function hasCode(code: BackendErrorCode): (error: unknown) => boolean {
  return (error) => error instanceof BackendError && error.code === code;
}

async function newFolder(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'etcd-ts-packed-'));
  t.after(() => rm(folder, { recursive: true, force: true }));
  return folder;
}

function keyOf(number: number): Uint8Array {
  const key = new Uint8Array(8);
  writeU64Be(key, 0, number);
  return key;
}

/** Writes the rows [from, to) in one batch. */
async function write(backend: PackedBackend, from: number, to: number): Promise<void> {
  const batch = backend.batch();
  const value = new Uint8Array(VALUE_BYTES);
  for (let number = from; number < to; number++) {
    batch.put(Bucket.key, keyOf(number), value.fill(number));
  }
  await batch.commit();
}

async function remove(backend: PackedBackend, numbers: Iterable<number>): Promise<void> {
  const batch = backend.batch();
  for (const number of numbers) batch.remove(Bucket.key, keyOf(number));
  await batch.commit();
}

async function numbersIn(backend: PackedBackend): Promise<number[]> {
  const cursor = backend.scan({ bucket: Bucket.key });
  const numbers: number[] = [];
  for (let rows = await cursor.next(1000); rows.length > 0; rows = await cursor.next(1000)) {
    for (const { key, value } of rows) {
      const number = readU64Be(key, 0);
      assert.deepEqual(value, new Uint8Array(VALUE_BYTES).fill(number));
      numbers.push(number);
    }
  }
  await cursor.close();
  return numbers;
}

function upTo(count: number, isIn: (number: number) => boolean = () => true): number[] {
  return Array.from({ length: count }, (_, number) => number).filter(isIn);
}

async function rowFiles(folder: string): Promise<string[]> {
  return (await readdir(folder)).filter((name) => name.endsWith('.rows')).sort();
}

describe('packed backend', () => {
  test('long rows of all lengths, in pages that are used again -> read as written', async (t) => {
    const backend = await PackedBackend.open(await newFolder(t), 'create');
    const lengths = [300_000, 2_000_000, 290_000, 10, 700_000, 3_000_000, 299_000, 400_000];
    const valueOf = (at: number): Uint8Array => new Uint8Array(lengths[at] ?? 0).fill(at + 1);
    for (let start = 0; start < lengths.length; start += 2) {
      const batch = backend.batch();
      for (const at of [start, start + 1]) batch.put(Bucket.key, keyOf(at), valueOf(at));
      await batch.commit();
    }
    const numbers = upTo(lengths.length);
    assert.deepEqual(await backend.getMany(Bucket.key, numbers.map(keyOf)), numbers.map(valueOf));
    await backend.close();
  });

  test('a directory of chunks: far fewer rows in LevelDB than rows', async (t) => {
    const folder = await newFolder(t);
    const backend = await PackedBackend.open(folder, 'create');
    await write(backend, 0, 1000);
    assert.deepEqual(await numbersIn(backend), upTo(1000));
    backend.checkInvariants();
    await backend.close();
    const bytes = await readFile(join(folder, '1.rows'));
    assert.ok(bytes.length > 1000 * VALUE_BYTES && bytes.length < 1000 * (VALUE_BYTES + 20));
  });

  test('ROWS-I2: what a crash left of a commit: bytes behind the last chunk, a file without chunks -> of no account', async (t) => {
    const folder = await newFolder(t);
    const first = await PackedBackend.open(folder, 'create');
    await write(first, 0, 100);
    await first.close();
    await appendFile(join(folder, '1.rows'), 'half a page');
    await writeFile(join(folder, '2.rows'), 'another one');
    await writeFile(join(folder, '3.rows'), 'and a third');
    const second = await PackedBackend.open(folder, 'existing');
    await write(second, 100, 200);
    assert.deepEqual(await numbersIn(second), upTo(200));
    second.checkInvariants();
    await second.close();
    const third = await PackedBackend.open(folder, 'existing');
    assert.deepEqual(await numbersIn(third), upTo(200));
    await third.close();
    assert.deepEqual(await rowFiles(folder), ['1.rows', '3.rows']);
  });

  test('a row file missing or cut short -> BACKEND_CORRUPT at open, and the lock is let go', async (t) => {
    const folder = await newFolder(t);
    const backend = await PackedBackend.open(folder, 'create');
    await write(backend, 0, 100);
    await backend.close();
    const path = join(folder, '1.rows');
    const bytes = await readFile(path);
    await writeFile(path, bytes.subarray(0, -1));
    await assert.rejects(PackedBackend.open(folder, 'existing'), hasCode('BACKEND_CORRUPT'));
    await rm(path);
    await assert.rejects(PackedBackend.open(folder, 'existing'), hasCode('BACKEND_CORRUPT'));
    await writeFile(path, bytes);
    await (await PackedBackend.open(folder, 'existing')).close();
  });

  test('ROWS-I3: a bit flipped anywhere in a row file -> the rows beside it are refused, the others served', async (t) => {
    const folder = await newFolder(t);
    const backend = await PackedBackend.open(folder, 'create');
    await write(backend, 0, 100);
    const path = join(folder, '1.rows');
    const bytes = await readFile(path);
    for (const at of [0, 1, 9, 5000, bytes.length - 1]) {
      await writeFile(path, bytes.with(at, (bytes[at] as number) ^ 1));
      const damaged = Math.floor((at / bytes.length) * 100);
      const isCorrupt = hasCode('BACKEND_CORRUPT');
      assert.throws(() => backend.getSync(Bucket.key, keyOf(damaged)), isCorrupt);
      await assert.rejects(backend.getMany(Bucket.key, [keyOf(damaged)]), isCorrupt);
      await assert.rejects(numbersIn(backend), isCorrupt);
      const far = (damaged + 50) % 100;
      assert.equal(backend.getSync(Bucket.key, keyOf(far))?.[0], far);
    }
    await backend.close();
  });

  test('half of the rows removed -> the rest stays, through a restart, and its file shrinks by and by', async (t) => {
    const folder = await newFolder(t);
    const backend = await PackedBackend.open(folder, 'create');
    await write(backend, 0, 2000);
    await remove(
      backend,
      upTo(2000, (number) => number % 2 === 0),
    );
    const odd = upTo(2000, (number) => number % 2 === 1);
    assert.deepEqual(await numbersIn(backend), odd);
    backend.checkInvariants();
    await backend.compact({});
    assert.deepEqual(await numbersIn(backend), odd);
    const bytes = await backend.sizeBytes();
    assert.ok(bytes < 1.2 * 1000 * (VALUE_BYTES + 13), `${bytes} bytes`);
    await backend.close();
    const again = await PackedBackend.open(folder, 'existing');
    assert.deepEqual(await numbersIn(again), odd);
    await again.close();
  });

  test('ROWS-I6: rows that come and go for long -> no more garbage than what counts, and some', async (t) => {
    const folder = await newFolder(t);
    const options = { unsafeNoFsync: true, rowFileBytes: 100_000 };
    const backend = await PackedBackend.open(folder, 'create', options);
    // Keeps one row in ten for ever, the others until the next thousand is written.
    for (let from = 0; from < 50_000; from += 1000) {
      await write(backend, from, from + 1000);
      const isOld = (number: number): boolean => number >= from - 1000 && number % 10 > 0;
      await remove(backend, upTo(Math.max(0, from), isOld));
      await write(backend, from + 1000, from + 1000);
    }
    for (let commits = 0; commits < 20; commits++) await remove(backend, []);
    const left = upTo(50_000, (number) => number % 10 === 0 || number >= 49_000);
    assert.deepEqual(await numbersIn(backend), left);
    backend.checkInvariants();
    const bytes = await backend.sizeBytes();
    assert.ok(bytes < 2.5 * left.length * VALUE_BYTES, `${bytes} bytes for ${left.length} rows`);
    await backend.close();
  });

  test('ROWS-I5: a failed sync -> the commit fails, and all after it, though the disk is well again', async (t) => {
    const folder = await newFolder(t);
    const backend = await PackedBackend.open(folder, 'create');
    await write(backend, 0, 100);
    const failed = new BackendError('BACKEND_IO', 'backend: sync: EIO');
    const sync = t.mock.method(RowFile.prototype, 'sync', () => Promise.reject(failed));
    await assert.rejects(write(backend, 100, 200), failed);
    sync.mock.restore();
    await assert.rejects(write(backend, 200, 300), hasCode('BACKEND_IO'));
    await assert.rejects(backend.compact({}), hasCode('BACKEND_IO'));
    await backend.close();
    const again = await PackedBackend.open(folder, 'existing');
    assert.deepEqual(await numbersIn(again), upTo(100));
    await again.close();
  });

  test('deferred syncs -> a commit does not wait for its sync, but the end of the import does', async (t) => {
    const backend = await PackedBackend.open(await newFolder(t), 'create');
    const ends: (() => void)[] = [];
    t.mock.method(RowFile.prototype, 'sync', () => new Promise<void>((end) => ends.push(end)));
    const completeSyncs = backend.deferSyncs();
    await write(backend, 0, 100);
    let isComplete = false;
    const completing = completeSyncs().then(() => (isComplete = true));
    await backend.sizeBytes();
    assert.deepEqual([ends.length, isComplete], [1, false]);
    ends[0]?.();
    await completing;
    await backend.close();
  });

  test('ROWS-I5: a deferred sync fails -> so do the next commit and the end of the import', async (t) => {
    const backend = await PackedBackend.open(await newFolder(t), 'create');
    const failed = new BackendError('BACKEND_IO', 'backend: sync: EIO');
    const sync = t.mock.method(RowFile.prototype, 'sync', () => Promise.reject(failed));
    const completeSyncs = backend.deferSyncs();
    await write(backend, 0, 100);
    sync.mock.restore();
    await assert.rejects(write(backend, 100, 200), failed);
    await assert.rejects(completeSyncs(), failed);
    await backend.close();
  });

  test('a view from before a removal: rows that are gone by now, one by one and in order', async (t) => {
    const backend = await PackedBackend.open(await newFolder(t), 'create');
    await write(backend, 0, 500);
    const view = backend.view();
    await remove(backend, upTo(400));
    await backend.compact({});
    await write(backend, 500, 600);
    const found = await backend.getMany(Bucket.key, [keyOf(7), keyOf(450), keyOf(550)], view);
    assert.deepEqual(
      found.map((value) => value?.[0]),
      [7, 450 % 256, undefined],
    );
    const cursor = backend.scan({ bucket: Bucket.key, view, from: keyOf(100) });
    const rows = [...(await cursor.next(1000)), ...(await cursor.next(1000))];
    assert.equal(readU64Be(rows[0]?.key ?? keyOf(0), 0), 100);
    await cursor.close();
    await view.close();
    assert.deepEqual(
      await numbersIn(backend),
      upTo(600, (number) => number >= 400),
    );
    await backend.close();
  });

  test('ROWS-I1: a scan that begins while small chunks are being merged -> misses no row', async (t) => {
    const backend = await PackedBackend.open(await newFolder(t), 'create');
    t.after(() => backend.close());
    for (let number = 0; number < 10; number++) await write(backend, number, number + 1);
    await remove(backend, [0, 1]);
    const firstRows: (number | undefined)[] = [];
    // LevelDB shows a batch from its own thread, before the main thread learns of the commit.
    const commit = t.mock.method(
      BucketDigests.prototype,
      'commit',
      async function (this: BucketDigests, ...parameters: Parameters<BucketDigests['commit']>) {
        commit.mock.restore();
        await this.commit(...parameters);
        const cursor = backend.scan({ bucket: Bucket.key, from: keyOf(5) });
        const [row] = await cursor.next(1);
        firstRows.push(row && readU64Be(row.key, 0));
        await cursor.close();
      },
    );
    await backend.compact({});
    assert.deepEqual(firstRows, [5]);
  });

  test('shared: scans alone, of the files as they are then', async (t) => {
    const folder = await newFolder(t);
    const backend = await PackedBackend.open(folder, 'create');
    t.after(() => backend.close());
    await write(backend, 0, 100);
    const reader = { release: () => Promise.resolve() };
    assert.equal(backend.addReader(reader), folder);
    await remove(backend, upTo(99));
    await backend.compact({});
    const lent = (await rowFiles(folder)).length;
    backend.removeReader(reader);
    while ((await rowFiles(folder)).length === lent)
      await new Promise((done) => setTimeout(done, 5));
    assert.deepEqual(await numbersIn(backend), [99]);
  });
});

describe('packed backend on a nearly full disk', () => {
  const ROWS = 30_000;
  const MIB = 2 ** 20;
  const isKept = (number: number): boolean => number % 40 >= 10;

  function usedBytes(folder: string, ending = ''): number {
    return readdirSync(folder)
      .filter((name) => name.endsWith(ending))
      .reduce(
        (sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0),
        0,
      );
  }

  /** 9 MB of rows in three files, a quarter of them removed with 1 MiB of free space. */
  async function compacted(t: TestContext) {
    const folder = await newFolder(t);
    const disk = { bytes: Infinity };
    const freeBytes = (): number => disk.bytes - usedBytes(folder);
    const backend = await PackedBackend.open(folder, 'create', {
      freeBytes,
      rowFileBytes: 3 * MIB,
    });
    t.after(() => backend.close());
    for (let from = 0; from < ROWS; from += 1000) await write(backend, from, from + 1000);
    disk.bytes = usedBytes(folder) + MIB;
    const rowBytes = usedBytes(folder, '.rows');
    await remove(
      backend,
      upTo(ROWS, (number) => !isKept(number)),
    );
    return { folder, disk, freeBytes, backend, rowBytes };
  }

  test('ROWS-I7: removals write nothing to row files', async (t) => {
    const { folder, backend, rowBytes } = await compacted(t);
    assert.equal(usedBytes(folder, '.rows'), rowBytes);
    assert.equal(backend.garbageBytes, rowBytes / 4);
    assert.deepEqual(await numbersIn(backend), upTo(ROWS, isKept));
  });

  test('ROWS-I7: defragmentation frees all garbage and never fills the disk; killed at any step -> all rows', async (t) => {
    const { folder, freeBytes, backend, rowBytes } = await compacted(t);
    const crashes = await newFolder(t);
    let steps = 0;
    t.mock.method(RowFile.prototype, 'sync', async () => {
      assert.ok(freeBytes() > 0);
      cpSync(folder, join(crashes, String(steps++)), { recursive: true });
    });
    await backend.compact({});
    t.mock.restoreAll();
    assert.equal(usedBytes(folder, '.rows'), (rowBytes * 3) / 4);
    assert.ok(steps > 6, `${steps} steps`);
    for (const name of await readdir(crashes)) {
      const copy = await PackedBackend.open(join(crashes, name), 'existing');
      assert.deepEqual(await numbersIn(copy), upTo(ROWS, isKept));
      await copy.close();
    }
  });

  test('too little space -> BACKEND_NO_SPACE, and no removals; writes continue; with space it succeeds', async (t) => {
    const { folder, disk, backend } = await compacted(t);
    disk.bytes = usedBytes(folder) + 100_000;
    assert.equal(await backend.hasSpaceToRemove(1), false);
    await assert.rejects(backend.compact({}), hasCode('BACKEND_NO_SPACE'));
    await write(backend, ROWS, ROWS + 10);
    disk.bytes += MIB;
    assert.equal(await backend.hasSpaceToRemove(1), true);
    await backend.compact({});
    assert.equal(backend.garbageBytes, 0);
    assert.deepEqual(
      await numbersIn(backend),
      upTo(ROWS + 10, (one) => one >= ROWS || isKept(one)),
    );
  });

  test('a view pins the old bytes of a defragmentation -> they are not part of the size', async (t) => {
    const { folder, disk, backend, rowBytes } = await compacted(t);
    disk.bytes = Number.MAX_SAFE_INTEGER;
    const view = backend.view();
    await backend.compact({});
    assert.ok(usedBytes(folder, '.rows') > rowBytes);
    assert.ok((await backend.sizeBytes()) < rowBytes);
    assert.equal(backend.garbageBytes, 0);
    await view.close();
  });

  test('a view pins the old bytes -> BACKEND_NO_SPACE, and the view stays readable', async (t) => {
    const { backend } = await compacted(t);
    const view = backend.view();
    await assert.rejects(backend.compact({}), hasCode('BACKEND_NO_SPACE'));
    const values = await backend.getMany(Bucket.key, upTo(ROWS, isKept).map(keyOf), view);
    assert.ok(values.every((value) => value?.length === VALUE_BYTES));
    await view.close();
    await backend.compact({});
    assert.equal(backend.garbageBytes, 0);
  });

  test('the disk fills during a move -> the partial write is cut off, and the backend stays usable', async (t) => {
    const { folder, backend, rowBytes } = await compacted(t);
    const full = new FileError('FILE_NO_SPACE', { path: folder, message: 'EDQUOT' });
    const append = t.mock.method(
      RowFile.prototype,
      'append',
      async function (this: RowFile, pages: Uint8Array[]) {
        append.mock.restore();
        await this.append(pages.slice(0, 1));
        throw new BackendError('BACKEND_IO', 'backend: EDQUOT', full);
      },
    );
    await assert.rejects(backend.compact({}), hasCode('BACKEND_NO_SPACE'));
    assert.ok(usedBytes(folder, '.rows') <= rowBytes);
    await write(backend, ROWS, ROWS + 10);
    assert.deepEqual(
      await numbersIn(backend),
      upTo(ROWS + 10, (one) => one >= ROWS || isKept(one)),
    );
  });
});
