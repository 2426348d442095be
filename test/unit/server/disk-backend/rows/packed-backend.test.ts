/** Tests what packing adds to the backend contract: row files, crash recovery, reclaiming space. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, statSync } from 'node:fs';
import { appendFile, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { readU64Be } from '../../../../../src/base/bytes.ts';
import {
  BackendError,
  type BackendErrorCode,
  Bucket,
} from '../../../../../src/base/ports/backend.ts';
import { FileError } from '../../../../../src/base/ports/file-system.ts';
import { allRows } from '../../../../../src/member/cluster/stored-membership.ts';
import { BucketDigests } from '../../../../../src/server/disk-backend/bucket-digests.ts';
import { PackedBackend } from '../../../../../src/server/disk-backend/rows/packed-backend.ts';
import { RowFile } from '../../../../../src/server/disk-backend/rows/row-file.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import {
  keyOf,
  numbersIn,
  remove,
  temporaryDirectory,
  upTo,
  VALUE_BYTES,
  write,
} from './numbered-rows.ts';

function hasCode(code: BackendErrorCode): (error: unknown) => boolean {
  return (error) => error instanceof BackendError && error.code === code;
}

async function rowFiles(directory: string): Promise<string[]> {
  return (await readdir(directory)).filter((name) => name.endsWith('.rows')).sort();
}

describe('packed backend', () => {
  test('large rows of varying length round-trip through reused pages', async (t) => {
    const backend = await PackedBackend.open(await temporaryDirectory(t), 'create');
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

  test('rows are packed into a row file with less than 20 bytes of overhead each', async (t) => {
    const directory = await temporaryDirectory(t);
    const backend = await PackedBackend.open(directory, 'create');
    await write(backend, 0, 1000);
    assert.deepEqual(await numbersIn(backend), upTo(1000));
    backend.checkInvariants();
    await backend.close();
    const bytes = await readFile(join(directory, '1.rows'));
    assert.ok(bytes.length > 1000 * VALUE_BYTES && bytes.length < 1000 * (VALUE_BYTES + 20));
  });

  test('ROWS-I2: a crash left bytes after the last chunk, and unreferenced row files -> they are ignored', async (t) => {
    const directory = await temporaryDirectory(t);
    const first = await PackedBackend.open(directory, 'create');
    await write(first, 0, 100);
    await first.close();
    await appendFile(join(directory, '1.rows'), 'half a page');
    await writeFile(join(directory, '2.rows'), 'another one');
    await writeFile(join(directory, '3.rows'), 'and a third');
    const second = await PackedBackend.open(directory, 'existing');
    await write(second, 100, 200);
    assert.deepEqual(await numbersIn(second), upTo(200));
    second.checkInvariants();
    await second.close();
    const third = await PackedBackend.open(directory, 'existing');
    assert.deepEqual(await numbersIn(third), upTo(200));
    await third.close();
    assert.deepEqual(await rowFiles(directory), ['1.rows', '3.rows']);
  });

  test('a missing or truncated row file -> BACKEND_CORRUPT at open, and the lock is released', async (t) => {
    const directory = await temporaryDirectory(t);
    const backend = await PackedBackend.open(directory, 'create');
    await write(backend, 0, 100);
    await backend.close();
    const path = join(directory, '1.rows');
    const bytes = await readFile(path);
    await writeFile(path, bytes.subarray(0, -1));
    await assert.rejects(PackedBackend.open(directory, 'existing'), hasCode('BACKEND_CORRUPT'));
    await rm(path);
    await assert.rejects(PackedBackend.open(directory, 'existing'), hasCode('BACKEND_CORRUPT'));
    await writeFile(path, bytes);
    await (await PackedBackend.open(directory, 'existing')).close();
  });

  test('ROWS-I3: a bit flipped anywhere in a row file -> reads of that chunk fail, other chunks are served', async (t) => {
    const directory = await temporaryDirectory(t);
    const backend = await PackedBackend.open(directory, 'create');
    await write(backend, 0, 100);
    const path = join(directory, '1.rows');
    const bytes = await readFile(path);
    for (const at of [0, 1, 9, 5000, bytes.length - 1]) {
      await writeFile(path, bytes.with(at, (bytes[at] as number) ^ 1));
      const corruptRow = Math.floor((at / bytes.length) * 100);
      const isCorrupt = hasCode('BACKEND_CORRUPT');
      assert.throws(() => backend.getSync(Bucket.key, keyOf(corruptRow)), isCorrupt);
      await assert.rejects(backend.getMany(Bucket.key, [keyOf(corruptRow)]), isCorrupt);
      await assert.rejects(numbersIn(backend), isCorrupt);
      const far = (corruptRow + 50) % 100;
      assert.equal(backend.getSync(Bucket.key, keyOf(far))?.[0], far);
    }
    await backend.close();
  });

  test('half of the rows removed -> compact reclaims their space, and the rest survive a restart', async (t) => {
    const directory = await temporaryDirectory(t);
    const backend = await PackedBackend.open(directory, 'create');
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
    const again = await PackedBackend.open(directory, 'existing');
    assert.deepEqual(await numbersIn(again), odd);
    await again.close();
  });

  test('ROWS-I6: sustained writes and removals -> disk usage stays below 2.5 times the live data', async (t) => {
    const directory = await temporaryDirectory(t);
    const options = { unsafeNoFsync: true, rowFileBytes: 100_000 };
    const backend = await PackedBackend.open(directory, 'create', options);
    // Keeps one row in ten permanently, and removes the others after the next batch.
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

  // Without a quota, each removed row also has its chunk of 8 KiB copied.
  for (const [quotaBytes, rowsPerCommit, sizeMax] of [
    [-1, 5, 1.5 * 3_200_000],
    [4_000_000, 40, 3_800_000],
  ] as const) {
    test(`ROWS-I6: every commit replaces random rows, quota ${quotaBytes} -> at most ${sizeMax} bytes for 3.2 MB`, async (t) => {
      const options = { unsafeNoFsync: true, rowFileBytes: 100_000, drainStepBytes: 40_000 };
      const directory = await temporaryDirectory(t);
      const backend = await PackedBackend.open(directory, 'create', options);
      backend.setQuota({ bytes: quotaBytes });
      const random = new SeededRandom(1);
      const live = upTo(10_000);
      for (let from = 0; from < live.length; from += 200) await write(backend, from, from + 200);
      const rowBytes = (): number =>
        readdirSync(directory)
          .filter((name) => name.endsWith('.rows'))
          .reduce(
            (sum, name) =>
              sum + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0),
            0,
          );
      const [before, reclaimedBefore] = [rowBytes(), backend.reclaimedBytes];
      const addedBytes = (rows: number): number => (before / live.length) * rows;
      let next = live.length;
      for (let commits = 0; commits < 300; commits++) {
        const batch = backend.batch();
        for (const at of new Set(upTo(rowsPerCommit).map(() => random.below(live.length)))) {
          batch.remove(Bucket.key, keyOf(live[at] as number));
          batch.put(Bucket.key, keyOf(next), new Uint8Array(VALUE_BYTES).fill(next));
          live[at] = next++;
        }
        await batch.commit();
        const bytes = addedBytes(next) - (backend.reclaimedBytes - reclaimedBefore);
        assert.ok(bytes < sizeMax, `${bytes} bytes after ${commits} commits`);
      }
      assert.deepEqual(
        await numbersIn(backend),
        live.sort((a, b) => a - b),
      );
      backend.checkInvariants();
      await backend.close();
      assert.equal(
        rowBytes(),
        Math.round(addedBytes(next)) - (backend.reclaimedBytes - reclaimedBefore),
      );
    });
  }

  test('ROWS-I6: each commit writes more than one file has garbage -> the files stay within the quota', async (t) => {
    const options = { unsafeNoFsync: true, rowFileBytes: 100_000, drainStepBytes: 100_000 };
    const backend = await PackedBackend.open(await temporaryDirectory(t), 'create', options);
    backend.setQuota({ bytes: 4_200_000 });
    const random = new SeededRandom(1);
    const live = upTo(10_000);
    for (let from = 0; from < live.length; from += 200) await write(backend, from, from + 200);
    for (let next = live.length, round = 0; round < 40; round++) {
      const places = [...new Set(upTo(400).map(() => random.below(live.length)))];
      await write(backend, next, next + places.length);
      await remove(
        backend,
        places.map((at) => live[at] as number).sort((a, b) => a - b),
      );
      for (const at of places) live[at] = next++;
      const bytes = live.length * VALUE_BYTES + backend.garbageBytes;
      assert.ok(bytes < 4_200_000, `${bytes} bytes after ${round} rounds`);
    }
    assert.deepEqual(
      await numbersIn(backend),
      live.sort((a, b) => a - b),
    );
    backend.checkInvariants();
    await backend.close();
  });

  test('a view stays open near the quota -> urgent collection does not multiply the files', async (t) => {
    const directory = await temporaryDirectory(t);
    const options = { unsafeNoFsync: true, rowFileBytes: 100_000, drainStepBytes: 40_000 };
    const backend = await PackedBackend.open(directory, 'create', options);
    backend.setQuota({ bytes: 3_500_000 });
    for (let from = 0; from < 10_000; from += 200) await write(backend, from, from + 200);
    const view = backend.view();
    for (let round = 0; round < 250; round++) {
      await write(backend, 10_000 + 20 * round, 10_020 + 20 * round);
      await remove(
        backend,
        upTo(20).map((at) => 500 * at + 2 * round),
      );
    }
    const sizes = (await rowFiles(directory)).map((name) => statSync(join(directory, name)).size);
    const bytes = sizes.reduce((sum, size) => sum + size);
    // 4.8 MB of rows were written.
    assert.ok(bytes < 1.5 * 4_800_000, `${bytes} bytes`);
    await view.close();
    await backend.close();
  });

  test('ROWS-I5: a failed sync -> that commit and all later commits fail, even after the disk recovers', async (t) => {
    const directory = await temporaryDirectory(t);
    const backend = await PackedBackend.open(directory, 'create');
    await write(backend, 0, 100);
    const failed = new BackendError('BACKEND_IO', 'backend: sync: EIO');
    const sync = t.mock.method(RowFile.prototype, 'sync', () => Promise.reject(failed));
    await assert.rejects(write(backend, 100, 200), failed);
    sync.mock.restore();
    await assert.rejects(write(backend, 200, 300), hasCode('BACKEND_IO'));
    await assert.rejects(backend.compact({}), hasCode('BACKEND_IO'));
    await backend.close();
    const again = await PackedBackend.open(directory, 'existing');
    assert.deepEqual(await numbersIn(again), upTo(100));
    await again.close();
  });

  test('deferred syncs -> a commit does not wait for its sync, but the end of the import does', async (t) => {
    const backend = await PackedBackend.open(await temporaryDirectory(t), 'create');
    const pendingSyncs: (() => void)[] = [];
    t.mock.method(
      RowFile.prototype,
      'sync',
      () => new Promise<void>((end) => pendingSyncs.push(end)),
    );
    const completeSyncs = backend.deferSyncs();
    await write(backend, 0, 100);
    let isComplete = false;
    const completing = completeSyncs().then(() => (isComplete = true));
    await backend.sizeBytes();
    assert.deepEqual([pendingSyncs.length, isComplete], [1, false]);
    pendingSyncs[0]?.();
    await completing;
    await backend.close();
  });

  test('ROWS-I5: a deferred sync fails -> so do the next commit and the end of the import', async (t) => {
    const backend = await PackedBackend.open(await temporaryDirectory(t), 'create');
    const failed = new BackendError('BACKEND_IO', 'backend: sync: EIO');
    const sync = t.mock.method(RowFile.prototype, 'sync', () => Promise.reject(failed));
    const completeSyncs = backend.deferSyncs();
    await write(backend, 0, 100);
    sync.mock.restore();
    await assert.rejects(write(backend, 100, 200), failed);
    await assert.rejects(completeSyncs(), failed);
    await backend.close();
  });

  test('a file with little garbage -> is rewritten only if all garbage must go', async (t) => {
    const directory = await temporaryDirectory(t);
    const backend = await PackedBackend.open(directory, 'create');
    t.after(() => backend.close());
    await write(backend, 0, 5000);
    await remove(backend, [7]);
    await backend.compact({}, 'worthwhile');
    assert.deepEqual(await rowFiles(directory), ['1.rows']);
    assert.ok(backend.garbageBytes > 0);
    await backend.compact({});
    assert.equal(backend.garbageBytes, 0);
  });

  test('a view still scans rows that were removed and reclaimed after it was opened', async (t) => {
    const backend = await PackedBackend.open(await temporaryDirectory(t), 'create');
    await write(backend, 0, 500);
    const view = backend.view();
    await remove(backend, upTo(400));
    await backend.compact({});
    await write(backend, 500, 600);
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
    const backend = await PackedBackend.open(await temporaryDirectory(t), 'create');
    t.after(() => backend.close());
    for (let number = 0; number < 10; number++) await write(backend, number, number + 1);
    await remove(backend, [0, 1]);
    const firstRows: (number | undefined)[] = [];
    // A batch becomes visible in LevelDB before its commit resolves on the main thread.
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

  test('a drained row file is removed only after the reader thread has released the backend', async (t) => {
    const directory = await temporaryDirectory(t);
    const backend = await PackedBackend.open(directory, 'create');
    t.after(() => backend.close());
    await write(backend, 0, 100);
    const reader = { release: () => Promise.resolve() };
    assert.equal(backend.addReader(reader), directory);
    await remove(backend, upTo(99));
    await backend.compact({});
    const filesWhilePinned = (await rowFiles(directory)).length;
    backend.removeReader(reader);
    while ((await rowFiles(directory)).length === filesWhilePinned)
      await new Promise((done) => setTimeout(done, 5));
    assert.deepEqual(await numbersIn(backend), [99]);
  });
});

describe('packed backend on a nearly full disk', () => {
  const ROWS = 30_000;
  const MIB = 2 ** 20;
  const isKept = (number: number): boolean => number % 40 >= 10;

  function usedBytes(directory: string, ending = ''): number {
    return readdirSync(directory)
      .filter((name) => name.endsWith(ending))
      .reduce(
        (sum, name) =>
          sum + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0),
        0,
      );
  }

  /** Writes 9 MB of rows to three files, then removes a quarter of them with only 1 MiB free. */
  async function createWithGarbage(t: TestContext) {
    const directory = await temporaryDirectory(t);
    const disk = { bytes: Infinity };
    const freeBytes = (): number => disk.bytes - usedBytes(directory);
    const backend = await PackedBackend.open(directory, 'create', {
      freeBytes,
      rowFileBytes: 3 * MIB,
    });
    t.after(() => backend.close());
    for (let from = 0; from < ROWS; from += 1000) await write(backend, from, from + 1000);
    disk.bytes = usedBytes(directory) + MIB;
    const rowBytes = usedBytes(directory, '.rows');
    await remove(
      backend,
      upTo(ROWS, (number) => !isKept(number)),
    );
    return { directory, disk, freeBytes, backend, rowBytes };
  }

  test('ROWS-I7: removals write nothing to row files', async (t) => {
    const { directory, backend, rowBytes } = await createWithGarbage(t);
    assert.equal(usedBytes(directory, '.rows'), rowBytes);
    assert.equal(backend.garbageBytes, rowBytes / 4);
    assert.deepEqual(await numbersIn(backend), upTo(ROWS, isKept));
  });

  test('ROWS-I7: defragmentation frees all garbage, never fills the disk, and loses no row if killed at any step', async (t) => {
    const { directory, freeBytes, backend, rowBytes } = await createWithGarbage(t);
    const crashes = await temporaryDirectory(t);
    let steps = 0;
    t.mock.method(RowFile.prototype, 'sync', async () => {
      assert.ok(freeBytes() > 0);
      cpSync(directory, join(crashes, String(steps++)), { recursive: true });
    });
    await backend.compact({});
    t.mock.restoreAll();
    assert.equal(usedBytes(directory, '.rows'), (rowBytes * 3) / 4);
    assert.ok(steps > 6, `${steps} steps`);
    for (const name of await readdir(crashes)) {
      const copy = await PackedBackend.open(join(crashes, name), 'existing');
      assert.deepEqual(await numbersIn(copy), upTo(ROWS, isKept));
      await copy.close();
    }
  });

  test('too little space -> compact fails with BACKEND_NO_SPACE until space is freed, and writes continue', async (t) => {
    const { directory, disk, backend } = await createWithGarbage(t);
    disk.bytes = usedBytes(directory) + 100_000;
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

  test('garbage that an open view pins after a defragmentation is excluded from sizeBytes', async (t) => {
    const { directory, disk, backend, rowBytes } = await createWithGarbage(t);
    disk.bytes = Number.MAX_SAFE_INTEGER;
    const view = backend.view();
    await backend.compact({});
    assert.ok(usedBytes(directory, '.rows') > rowBytes);
    assert.ok((await backend.sizeBytes()) < rowBytes);
    assert.equal(backend.garbageBytes, 0);
    await view.close();
  });

  test('an open view pins the garbage -> compact fails with BACKEND_NO_SPACE, and the view stays readable', async (t) => {
    const { backend } = await createWithGarbage(t);
    const view = backend.view();
    await assert.rejects(backend.compact({}), hasCode('BACKEND_NO_SPACE'));
    const lengths = (await allRows(backend, Bucket.key, view)).map(({ value }) => value.length);
    assert.deepEqual(
      lengths,
      upTo(ROWS, isKept).map(() => VALUE_BYTES),
    );
    await view.close();
    await backend.compact({});
    assert.equal(backend.garbageBytes, 0);
  });

  test('the disk fills while chunks are moved -> the partial write is truncated, and the backend stays usable', async (t) => {
    const { directory, backend, rowBytes } = await createWithGarbage(t);
    const full = new FileError('FILE_NO_SPACE', { path: directory, message: 'EDQUOT' });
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
    assert.ok(usedBytes(directory, '.rows') <= rowBytes);
    await write(backend, ROWS, ROWS + 10);
    assert.deepEqual(
      await numbersIn(backend),
      upTo(ROWS + 10, (one) => one >= ROWS || isKept(one)),
    );
  });
});
