/** Tests what LevelDB adds to the backend contract: files, locks between processes, corruption. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { cp, mkdtemp, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { Level } from 'level';
import { BackendError, type BackendErrorCode, Bucket } from '../../../../src/base/ports/backend.ts';
import { allRows } from '../../../../src/member/cluster/stored-membership.ts';
import { BackendMeters } from '../../../../src/member/meters/disk-meters.ts';
import { loadMeta } from '../../../../src/mvcc/backend/meta.ts';
import { WriteBuffer } from '../../../../src/mvcc/write-buffer.ts';
import { LevelBackend } from '../../../../src/server/disk-backend/level-backend.ts';
import type { Db } from '../../../../src/server/disk-backend/level-views.ts';
import { PackedBackend } from '../../../../src/server/disk-backend/rows/packed-backend.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { moduleUrl } from '../../../support/project.ts';

function hasCode(code: BackendErrorCode): (error: unknown) => boolean {
  return (error) => error instanceof BackendError && error.code === code;
}

async function temporaryDirectory(t: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'etcd-ts-level-'));
  t.after(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

test('sizeBytes: the directory cannot be listed -> returns the last known size', async (t) => {
  const directory = await temporaryDirectory(t);
  const backend = await LevelBackend.open(directory, 'create');
  const size = await backend.sizeBytes();
  assert.ok(size > 0);
  await rename(directory, `${directory}-away`);
  assert.equal(await backend.sizeBytes(), size);
  await rename(`${directory}-away`, directory);
  await backend.close();
});

const BATCHES = 5;
/** Longer than a block of LevelDB's log (32 KiB), since LevelDB skips the rest of a bad block. */
const VALUE_BYTES = 50_000;

/** Writes five batches of one revision each. All stay in LevelDB's log; none reaches a table. */
async function writeFiveBatches(directory: string): Promise<void> {
  const backend = await LevelBackend.open(directory, 'create');
  const buffer = new WriteBuffer(await loadMeta(backend), backend);
  for (let index = 1; index <= BATCHES; index++) {
    const kv = new Uint8Array(VALUE_BYTES).map((_, at) => (at * at + index * at) >>> 3);
    buffer.putRevision({ main: index + 1, sub: 0, tombstone: false, kv });
    buffer.setApplied(index, 1);
    await buffer.flush();
  }
  await backend.close();
}

/** Flips a bit in the newest file with this extension. */
async function corruptNewest(directory: string, extension: string, at: (size: number) => number) {
  const names = (await readdir(directory)).filter((each) => each.endsWith(extension));
  const name = names.sort().at(-1);
  assert.ok(name !== undefined);
  const path = join(directory, name);
  await flipBit(path, at((await stat(path)).size));
}

/** Finds the table file that contains `bytes`, and their offset in it. */
async function findInTables(
  directory: string,
  bytes: Uint8Array,
): Promise<{ name: string; at: number }> {
  for (const name of await readdir(directory)) {
    const at = (await readFile(join(directory, name))).indexOf(bytes);
    if (at >= 0 && name.endsWith('.ldb')) return { name, at };
  }
  return assert.fail('no table contains the bytes');
}

async function flipBit(path: string, at: number): Promise<void> {
  const bytes = await readFile(path);
  bytes[at] = (bytes[at] ?? 0) ^ 1;
  // In place: LevelDB may have the file mapped.
  await writeFile(path, bytes, { flag: 'r+' });
}

describe('LevelDB backend: corruption', () => {
  test('a bit flipped in an early batch of the log -> open fails with BACKEND_CORRUPT', async (t) => {
    const directory = await temporaryDirectory(t);
    await writeFiveBatches(directory);
    await corruptNewest(directory, '.log', () => VALUE_BYTES * 1.5);
    // LevelDB itself reports nothing: it keeps the last batch, and drops an earlier one.
    await assert.rejects(LevelBackend.open(directory, 'existing'), hasCode('BACKEND_CORRUPT'));
  });

  test('the last batch of the log is corrupt -> the store opens at the previous batch', async (t) => {
    const directory = await temporaryDirectory(t);
    await writeFiveBatches(directory);
    await corruptNewest(directory, '.log', (size) => size - 10);
    const backend = await LevelBackend.open(directory, 'existing');
    assert.equal((await loadMeta(backend)).consistentIndex, BATCHES - 1);
    await backend.close();
  });

  test('a bit flipped anywhere in a row of an open store -> reads and scans fail with BACKEND_CORRUPT', async (t) => {
    const written = await temporaryDirectory(t);
    const key = Uint8Array.of(7, 8, 9);
    // Random bytes, which cannot be compressed.
    const random = new SeededRandom(1);
    const value = Uint8Array.from({ length: 5000 }, () => random.below(256));
    const first = await LevelBackend.open(written, 'create');
    const batch = first.batch();
    batch.put(Bucket.key, key, value);
    await batch.commit();
    await first.compact({});
    await first.close();
    const { name, at } = await findInTables(written, value);
    // Offsets in the key (before LevelDB's 8-byte suffix), the value and the checksum.
    for (const offset of [-9, 0, 2500, 4999, 5000, 5003]) {
      const directory = await temporaryDirectory(t);
      await cp(written, directory, { recursive: true });
      const backend = await LevelBackend.open(directory, 'existing');
      await flipBit(join(directory, name), at + offset);
      const isCorrupt = hasCode('BACKEND_CORRUPT');
      const assertReadsFail = async (): Promise<void> => {
        if (offset >= 0) {
          assert.throws(() => backend.getSync(Bucket.key, key), isCorrupt, `byte ${offset}`);
          await assert.rejects(backend.getMany(Bucket.key, [key]), isCorrupt);
        }
        const cursor = backend.scan({ bucket: Bucket.key });
        await assert.rejects(cursor.next(10), isCorrupt);
        await cursor.close();
      };
      await assertReadsFail();
      // The corruption is still detected after LevelDB has compacted the table.
      await backend.compact({});
      await assertReadsFail();
      await backend.close();
    }
  });

  test('a LevelDB store without the format row -> BACKEND_CORRUPT at open', async (t) => {
    const directory = await temporaryDirectory(t);
    const db = new Level(directory);
    await db.open();
    await db.close();
    await assert.rejects(LevelBackend.open(directory, 'existing'), (error) => {
      assert.ok(hasCode('BACKEND_CORRUPT')(error));
      return error instanceof Error && error.message.includes(directory);
    });
  });

  test('a table missing -> BACKEND_CORRUPT at open', async (t) => {
    const directory = await temporaryDirectory(t);
    await writeFiveBatches(directory);
    await (await LevelBackend.open(directory, 'existing')).close();
    for (const name of await readdir(directory)) {
      if (name.endsWith('.ldb')) await rm(join(directory, name));
    }
    await assert.rejects(LevelBackend.open(directory, 'existing'), hasCode('BACKEND_CORRUPT'));
  });
});

describe('LevelDB backend: syncs', () => {
  for (const unsafeNoFsync of [false, true]) {
    test(`a commit is ${unsafeNoFsync ? 'not synced with unsafeNoFsync' : 'synced'}`, async (t) => {
      const batches = t.mock.method(Level.prototype, 'batch');
      const directory = await temporaryDirectory(t);
      const backend = await LevelBackend.open(directory, 'create', { unsafeNoFsync });
      const batch = backend.batch();
      const levelBatch = batches.mock.calls.at(-1)?.result as { write(options: object): unknown };
      const write = t.mock.method(levelBatch, 'write');
      batch.put(Bucket.key, Uint8Array.of(1), Uint8Array.of(1));
      await batch.commit();
      assert.deepEqual(write.mock.calls.at(-1)?.arguments, [{ sync: !unsafeNoFsync }]);
      await backend.close();
    });
  }
});

describe('LevelDB backend: open', () => {
  test('an empty directory in mode existing -> BACKEND_CORRUPT', async (t) => {
    const directory = await temporaryDirectory(t);
    await assert.rejects(LevelBackend.open(directory, 'existing'), hasCode('BACKEND_CORRUPT'));
  });

  test('the directory cannot be created -> BACKEND_IO with its path', async (t) => {
    const file = join(await temporaryDirectory(t), 'file');
    await writeFile(file, '');
    await assert.rejects(LevelBackend.open(join(file, 'kv'), 'create'), (error) => {
      assert.ok(hasCode('BACKEND_IO')(error));
      return error instanceof Error && error.message.includes(join(file, 'kv'));
    });
  });

  test('already open in another process -> BACKEND_LOCKED with the path', async (t) => {
    const directory = await temporaryDirectory(t);
    const module = moduleUrl('src/server/disk-backend/level-backend');
    const script = `
      const { LevelBackend } = await import(${JSON.stringify(module.href)});
      await LevelBackend.open(${JSON.stringify(directory)}, 'create');
      console.log('open');
      process.stdin.resume();`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    t.after(() => child.kill('SIGKILL'));
    await new Promise((resolve) => child.stdout.once('data', resolve));
    await assert.rejects(LevelBackend.open(directory, 'existing'), (error) => {
      assert.ok(hasCode('BACKEND_LOCKED')(error));
      return (
        error instanceof Error && error.message === `${directory} is in use by another process`
      );
    });
    const exited = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await exited;
    // The lock is released when its process exits, even on SIGKILL.
    await (await LevelBackend.open(directory, 'existing')).close();
  });
});

describe('LevelDB backend: meters', () => {
  test('counts commits and open views', async (t) => {
    const meters = new BackendMeters();
    const backend = await PackedBackend.open(await temporaryDirectory(t), 'create', { meters });
    const batch = backend.batch();
    batch.put(Bucket.meta, Uint8Array.of(1), Uint8Array.of(2));
    await batch.commit();
    await backend.batch().discard();
    assert.equal(meters.commitSeconds.count, 1);
    const [one, two] = [backend.view(), backend.view()];
    assert.equal(meters.openViews, 2);
    await one.close();
    await one.close();
    assert.equal(meters.openViews, 1);
    await two.close();
    assert.equal(meters.openViews, 0);
    await backend.close();
  });
});

test('LevelDB holds its mutex -> views and scans wait without taking it, and see no later write', async (t) => {
  const backend = await LevelBackend.open(await temporaryDirectory(t), 'create');
  let unlock = (): void => undefined;
  const unlocked = new Promise<number>((resolve) => (unlock = () => resolve(0)));
  const level = Level.prototype as unknown as Db;
  t.mock.method(level, 'approximateSize', () => unlocked);
  const locking = (['snapshot', 'iterator', 'getMany'] as const).map(
    (name) => t.mock.method(level, name).mock,
  );
  const key = Uint8Array.of(1);
  await backend.view().close();
  const [view, cursor, batch] = [
    backend.view(),
    backend.scan({ bucket: Bucket.meta }),
    backend.batch(),
  ];
  batch.put(Bucket.meta, key, key);
  const committed = batch.commit();
  await new Promise(setImmediate);
  assert.deepEqual(
    locking.map((mock) => mock.callCount()),
    [0, 0, 0],
  );
  unlock();
  await committed;
  assert.deepEqual([await allRows(backend, Bucket.meta, view), await cursor.next(1)], [[], []]);
  await Promise.all([view.close(), cursor.close()]);
  await backend.close();
});
