/** The checkpoint file of a real backend: it is read as it was written, or not at all. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Bucket } from '../../../../../src/base/ports/backend.ts';
import { revisionKey } from '../../../../../src/mvcc/index.ts';
import { PackedBackend } from '../../../../../src/server/backend/rows/packed-backend.ts';

const BLOCKS = [30, 0, 1, 17].map((length) => new Uint8Array(randomBytes(length)));

async function* blocksOf(blocks: readonly Uint8Array[]) {
  yield* blocks;
}

async function opened(t: TestContext, freeBytes = () => 2 ** 40) {
  const directory = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-checkpoint-'));
  const options = { unsafeNoFsync: true, freeBytes, onKeyFileError: assert.ifError };
  const backend = await PackedBackend.open(directory, 'create', options);
  t.after(async () => {
    await backend.close();
    fs.rmSync(directory, { recursive: true, force: true });
  });
  const file = backend.checkpointFile;
  assert.ok(file !== undefined);
  const checksum = (await file.write(blocksOf(BLOCKS), () => true)) as number;
  const read = async (wanted = checksum) => {
    const blocks = await file.read(wanted);
    const all = [];
    for await (const block of blocks ?? []) all.push(block);
    return blocks && all;
  };
  const names = () => fs.readdirSync(directory).filter((name) => name.startsWith('index.'));
  return { backend, file, checksum, read, names, directory, path: join(directory, 'index.keys') };
}

async function putRows(backend: PackedBackend, count: number) {
  const batch = backend.batch();
  for (let main = 2; main < 2 + count; main++) {
    batch.put(Bucket.key, revisionKey(main, 0), new Uint8Array(3000));
  }
  await batch.commit();
}

describe('checkpoint file (ROWS-I9)', () => {
  it('written -> the same blocks for its checksum only, outside the quota', async (t) => {
    const { backend, file, checksum, read } = await opened(t);
    assert.deepEqual(await read(), BLOCKS);
    assert.equal(await read(checksum ^ 1), undefined);
    const before = await backend.sizeBytes();
    const large = [1, 2, 3].map(() => new Uint8Array(randomBytes(3 << 20)));
    assert.deepEqual(await read(await file.write(blocksOf(large), () => true)), large);
    assert.equal(await read(), undefined);
    assert.equal(await backend.sizeBytes(), before);
  });

  it('any flipped bit, truncation or deletion -> the same blocks, or none', async (t) => {
    const { read, path } = await opened(t);
    const intact = fs.readFileSync(path);
    for (let at = 0; at < intact.length; at++) {
      const flipped = Buffer.from(intact);
      flipped.writeUInt8(flipped.readUInt8(at) ^ (1 << (at % 8)), at);
      for (const bytes of [flipped, intact.subarray(0, at)]) {
        fs.writeFileSync(path, bytes);
        assert.deepEqual((await read()) ?? BLOCKS, BLOCKS);
      }
    }
    fs.rmSync(path);
    assert.equal(await read(), undefined);
  });

  it('corrupted after it was verified -> a FileError, and the file is removed', async (t) => {
    const { file, checksum, names, path } = await opened(t);
    const blocks = await file.read(checksum);
    fs.truncateSync(path, 20);
    await assert.rejects(
      async () => {
        for await (const block of blocks ?? []) assert.fail(`a block of ${block.length} bytes`);
      },
      { name: 'FileError' },
    );
    assert.deepEqual(names(), []);
  });

  it('an aborted write, or too little space -> the previous file stays, and no other', async (t) => {
    let freeBytes = 2 ** 40;
    const { file, read, names } = await opened(t, () => freeBytes);
    assert.equal(await file.write(blocksOf(BLOCKS.slice(1)), () => false), undefined);
    freeBytes = 600 << 20;
    assert.equal(await file.write(blocksOf(BLOCKS.slice(1)), () => true), undefined);
    assert.deepEqual(names(), ['index.keys']);
    assert.deepEqual(await read(), BLOCKS);
  });

  it('a failed write -> a FileError, which is not fatal', async (t) => {
    const { file, directory } = await opened(t);
    fs.mkdirSync(join(directory, 'index.tmp.keys'));
    await assert.rejects(
      file.write(blocksOf(BLOCKS), () => true),
      { name: 'FileError' },
    );
  });

  it('a corrupt row is read -> no checkpoint from then on, so that a start finds the row', async (t) => {
    const { backend, file, names, directory } = await opened(t);
    await putRows(backend, 1);
    fs.writeFileSync(join(directory, '1.rows'), 'x', { flag: 'r+' });
    assert.throws(() => backend.getSync(Bucket.key, revisionKey(2, 0)), {
      code: 'BACKEND_CORRUPT',
    });
    assert.deepEqual(names(), []);
    assert.equal(await file.write(blocksOf(BLOCKS), () => true), undefined);
    assert.deepEqual(names(), []);
  });

  it('a scan of keys from a revision -> all rows from there on, and their size is known', async (t) => {
    const { backend } = await opened(t);
    await putRows(backend, 20);
    assert.equal(backend.rowBytes(20), 20 * (17 + 3000));
    for (let from = 1; from < 24; from++) {
      const cursor = backend.scanKeys(revisionKey(from, 0));
      const mains = [];
      for (let rows = await cursor.next(5); rows.length > 0; rows = await cursor.next(5)) {
        mains.push(...rows.map(({ key }) => key[7] as number));
      }
      await cursor.close();
      const later = Array.from({ length: 20 }, (_, at) => at + 2).filter((main) => main >= from);
      assert.deepEqual(mains.slice(mains.length - later.length), later);
      assert.ok(mains.length <= later.length + 3);
    }
  });

  it('a backend that a tool opens -> no checkpoint file', async (t) => {
    const directory = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-checkpoint-'));
    t.after(() => fs.rmSync(directory, { recursive: true, force: true }));
    const backend = await PackedBackend.open(directory, 'create');
    await backend.close();
    assert.equal(backend.checkpointFile, undefined);
  });
});
