/** Tests that key files spare reads at startup, and never change the rows that a scan returns. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Bucket } from '../../../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import { revisionKey } from '../../../../../src/mvcc/index.ts';
import { KeyValue } from '../../../../../src/pb/index.ts';
import { COLLECT_MS_MAX } from '../../../../../src/server/disk-backend/rows/key-files.ts';
import {
  PackedBackend,
  type PackedBackendOptions,
} from '../../../../../src/server/disk-backend/rows/packed-backend.ts';
import { RowFile } from '../../../../../src/server/disk-backend/rows/row-file.ts';
import { realClock } from '../../../../../src/server/platform/real-ports.ts';

const BATCHES = 5;
const BATCH_ROWS = 20;

function open(directory: string, options: PackedBackendOptions = {}): Promise<PackedBackend> {
  const defaults = { rowFileBytes: 1, unsafeNoFsync: true, freeBytes: () => 2 ** 40 };
  return PackedBackend.open(directory, 'existing', { ...defaults, ...options });
}

const MEMBER = { onKeyFileError: assert.ifError };

/** Creates a store without key files, as an older release would, with one row file per batch. */
async function createStore(
  t: TestContext,
  valueBytes = (_revision: number) => 5000,
): Promise<string> {
  const directory = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-keys-'));
  t.after(() => fs.rmSync(directory, { recursive: true, force: true }));
  const backend = await PackedBackend.open(directory, 'create', {
    rowFileBytes: 1,
    unsafeNoFsync: true,
  });
  await fill(backend, valueBytes);
  await backend.close();
  return directory;
}

async function fill(backend: PackedBackend, valueBytes: (revision: number) => number) {
  for (let first = 0; first < BATCHES * BATCH_ROWS; first += BATCH_ROWS) {
    const batch = backend.batch();
    for (let main = first + 2; main < first + 2 + BATCH_ROWS; main++) {
      const counters = {
        createRevision: main,
        modRevision: main,
        version: 1,
        lease: BigInt(-main),
      };
      const value = new Uint8Array(randomBytes(valueBytes(main)));
      batch.put(
        Bucket.key,
        revisionKey(main, 0),
        KeyValue.encode({ ...counters, key: utf8Bytes(`k${main}`), value }),
      );
    }
    await batch.commit();
    await backend.writeKeyFiles();
  }
}

async function withKeyFiles(t: TestContext, valueBytes?: (revision: number) => number) {
  const directory = await createStore(t, valueBytes);
  const backend = await open(directory, MEMBER);
  await backend.writeKeyFiles();
  await backend.close();
  return directory;
}

const keyFiles = (directory: string) =>
  fs
    .readdirSync(directory)
    .filter((name) => name.endsWith('.keys'))
    .sort();

/** Asserts that `scanKeys` agrees with `scan`. Returns how many values `scanKeys` omitted. */
async function omittedValues(backend: PackedBackend): Promise<number> {
  const all = async (cursor: ReturnType<PackedBackend['scanKeys']>) => {
    const rows = [];
    for (let some = await cursor.next(7); some.length > 0; some = await cursor.next(7))
      rows.push(...some);
    await cursor.close();
    const facts = rows.map(({ key, value, omittedBytes = 0 }) => {
      return {
        ...KeyValue.decode(value),
        value: undefined,
        at: key,
        bytes: value.length + omittedBytes,
      };
    });
    return { facts, omitted: rows.filter(({ omittedBytes }) => omittedBytes !== undefined).length };
  };
  const keys = await all(backend.scanKeys());
  assert.deepEqual(keys.facts, (await all(backend.scan({ bucket: Bucket.key }))).facts);
  return keys.omitted;
}

function flipBit(path: string, at: number): void {
  const bytes = fs.readFileSync(path);
  bytes.writeUInt8(bytes.readUInt8(at) ^ 0x10, at);
  fs.writeFileSync(path, bytes);
}

describe('key files', () => {
  it('ROWS-I8: key files for newly written row files are built without reading the rows back', async (t) => {
    const directory = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-keys-'));
    t.after(() => fs.rmSync(directory, { recursive: true, force: true }));
    await (await PackedBackend.open(directory, 'create')).close();
    const backend = await open(directory, MEMBER);
    const reads = t.mock.method(RowFile.prototype, 'read');
    await fill(backend, () => 5000);
    assert.equal(reads.mock.callCount(), 0);
    assert.equal(await omittedValues(backend), 4 * BATCH_ROWS);
    await backend.close();
  });

  it('ROWS-I8: a row file that fills slowly keeps no records in memory, and is read back for its key file', async (t) => {
    const directory = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-keys-'));
    t.after(() => fs.rmSync(directory, { recursive: true, force: true }));
    await (await PackedBackend.open(directory, 'create')).close();
    let nowMs = realClock.monotonicMs();
    t.mock.method(realClock, 'monotonicMs', () => nowMs);
    const backend = await open(directory, { ...MEMBER, rowFileBytes: 150_000 });
    const reads = t.mock.method(RowFile.prototype, 'read');
    await fill(backend, () => {
      nowMs += COLLECT_MS_MAX;
      return 5000;
    });
    assert.ok(reads.mock.callCount() > 0);
    assert.equal(await omittedValues(backend), 4 * BATCH_ROWS);
    await backend.close();
  });

  it('ROWS-I8: a member writes missing key files, which do not count towards the backend size', async (t) => {
    const directory = await createStore(t);
    const backend = await open(directory, MEMBER);
    const sizeBytes = await backend.sizeBytes();
    assert.equal(await omittedValues(backend), 0);
    await backend.writeKeyFiles();
    assert.deepEqual(keyFiles(directory), ['1.keys', '2.keys', '3.keys', '4.keys']);
    assert.equal(await omittedValues(backend), 4 * BATCH_ROWS);
    assert.equal(await backend.sizeBytes(), sizeBytes);
    await backend.close();
  });

  it('ROWS-I8: short values, alone or between long ones -> their chunks are read whole', async (t) => {
    const backend = await open(
      await withKeyFiles(t, (main) => (main < 22 || main % 5 > 0 ? 50 : 9000)),
    );
    const omitted = await omittedValues(backend);
    assert.ok(omitted > 0 && omitted < 3 * BATCH_ROWS, `${omitted} rows`);
    await backend.close();
  });

  it('ROWS-I8: a corrupt, truncated, empty or mismatched key file -> scanKeys is correct, and the file is rewritten', async (t) => {
    const [directory, other] = [await withKeyFiles(t), await withKeyFiles(t)];
    const path = join(directory, '2.keys');
    const intact = fs.readFileSync(path);
    const changes = [
      ...[0, 4, 8, 12, 16, 21, 24, 30, intact.length - 1].map((at) => () => flipBit(path, at)),
      ...[0, 10, 40, intact.length - 1].map((length) => () => fs.truncateSync(path, length)),
      () => fs.copyFileSync(join(other, '2.keys'), path),
      () => fs.copyFileSync(join(directory, '3.keys'), path),
    ];
    for (const [at, change] of changes.entries()) {
      fs.writeFileSync(path, intact);
      change();
      const backend = await open(directory, MEMBER);
      assert.ok((await omittedValues(backend)) < 4 * BATCH_ROWS, `change ${at}`);
      await backend.writeKeyFiles();
      assert.equal(await omittedValues(backend), 4 * BATCH_ROWS, `rewritten after change ${at}`);
      await backend.close();
    }
  });

  it('ROWS-I8: rows are removed and moved -> scanKeys is correct, and no key file is orphaned', async (t) => {
    for (const freeBytes of [2 ** 40, 2 ** 26]) {
      const directory = await withKeyFiles(t);
      const backend = await open(directory, { ...MEMBER, freeBytes: () => freeBytes });
      const batch = backend.batch();
      for (let main = 2; main < 70; main++) {
        if (main < 22 || main % 3 === 0) batch.remove(Bucket.key, revisionKey(main, 0));
      }
      await batch.commit();
      assert.ok((await omittedValues(backend)) > 0);
      await backend.compact({});
      assert.ok(backend.garbageBytes < 5000, 'a key file being written delays no defragmentation');
      await backend.writeKeyFiles();
      await omittedValues(backend);
      await backend.close();
      for (const name of keyFiles(directory))
        assert.ok(fs.existsSync(join(directory, name.replace('keys', 'rows'))), name);
    }
  });

  it("ROWS-I8: chunks alternate between files, with gaps -> a key file's records take one read", async (t) => {
    const backend = await open(await withKeyFiles(t), { ...MEMBER, rowFileBytes: 2 ** 20 });
    const batch = backend.batch();
    for (let main = 2; main < 82; main += 4) batch.remove(Bucket.key, revisionKey(main, 0));
    await batch.commit();
    const reads = t.mock.method(RowFile.prototype, 'read');
    assert.equal(await omittedValues(backend), 2 * BATCH_ROWS);
    const paths = reads.mock.calls.map((call) => (call.this as RowFile).path);
    // One read each for the header, the table and the records.
    assert.equal(paths.filter((path) => path.endsWith('2.keys')).length, 3);
    await backend.close();
  });

  it('ROWS-I3: scanKeys skips a corrupt value; once a read detects it, scanKeys fails after a restart', async (t) => {
    const directory = await withKeyFiles(t);
    flipBit(join(directory, '2.rows'), 3000);
    const scanKeys = async (backend: PackedBackend): Promise<void> => {
      const cursor = backend.scanKeys();
      try {
        while ((await cursor.next(1000)).length > 0);
      } finally {
        await cursor.close();
      }
    };
    const backend = await open(directory, MEMBER);
    await scanKeys(backend);
    await assert.rejects(backend.getMany(Bucket.key, [revisionKey(22, 0)]), {
      code: 'BACKEND_CORRUPT',
    });
    await backend.writeKeyFiles();
    await backend.close();
    const again = await open(directory, MEMBER);
    await assert.rejects(scanKeys(again), { code: 'BACKEND_CORRUPT' });
    await again.close();
  });

  it('an orphaned key file or a 0.4.0 index checkpoint -> removed by a member, but not by an offline tool', async (t) => {
    const directory = await createStore(t);
    const obsolete = ['99.keys', 'index.keys', 'index.tmp.keys'];
    for (const name of obsolete) fs.writeFileSync(join(directory, name), '');
    const tool = await open(directory);
    await tool.writeKeyFiles();
    await tool.close();
    assert.deepEqual(keyFiles(directory), obsolete);
    await (await open(directory, MEMBER)).close();
    assert.deepEqual(keyFiles(directory), []);
  });

  it('low disk space -> no key file is written; a failed write -> reported once, and commits continue', async (t) => {
    const directory = await createStore(t);
    const tight = await open(directory, { ...MEMBER, freeBytes: () => 2 ** 26 });
    await tight.writeKeyFiles();
    await tight.close();
    assert.deepEqual(keyFiles(directory), []);
    const errors: unknown[] = [];
    const backend = await open(directory, { onKeyFileError: (error) => errors.push(error) });
    fs.mkdirSync(join(directory, '1.keys'));
    for (const main of [500, 501]) {
      const batch = backend.batch();
      batch.put(Bucket.key, revisionKey(main, 0), new Uint8Array());
      await batch.commit();
      await backend.writeKeyFiles();
    }
    assert.match(errors.join('\n'), /^[^\n]*EEXIST[^\n]*$/);
    await backend.close();
  });
});
