/** Rows read directly from LevelDB's tables, compared with those of LevelDB's iterator. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { latin1, u64BeBytes } from '../../../../src/base/bytes.ts';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { LevelBackend } from '../../../../src/server/backend/level-backend.ts';
import { currentManifest } from '../../../../src/server/backend/level-files/manifest.ts';
import { addressBytes } from '../../../../src/server/backend/rows/chunk-address.ts';
import { PackedBackend } from '../../../../src/server/backend/rows/packed-backend.ts';
import { allRows } from '../../../../src/server/cluster/stored-membership.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';

const OPTIONS = { unsafeNoFsync: true, rowFileBytes: 1 };
const BUCKETS = [Bucket.cluster, Bucket.key, Bucket.lease];

function temporaryFolder(t: TestContext): string {
  const folder = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-table-rows-'));
  t.after(() => fs.rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Undefined if the tables were not accepted. */
async function visited(backend: LevelBackend, bucket: Bucket): Promise<string[][] | undefined> {
  const rows: string[][] = [];
  const isValid = await backend.tryVisitAll(bucket, (key, value) => {
    rows.push([latin1(key), latin1(value)]);
  });
  return isValid ? rows : undefined;
}

async function assertSameRows(backend: LevelBackend): Promise<void> {
  for (const bucket of BUCKETS) {
    const scanned = await allRows(backend, bucket);
    const expected = scanned.map(({ key, value }) => [latin1(key), latin1(value)]);
    assert.deepEqual(await visited(backend, bucket), expected);
  }
}

/** Puts and removes keys that are prefixes of one another, with values that compress or do not. */
async function change(backend: LevelBackend, random: SeededRandom): Promise<void> {
  const batch = backend.batch();
  for (let left = random.below(400); left > 0; left--) {
    const bucket = BUCKETS[random.below(BUCKETS.length)] as Bucket;
    const keyBytes = random.below(50) === 0 ? 200 : random.below(5);
    const key = Uint8Array.from({ length: keyBytes }, () => (random.below(3) * 255) / 2);
    const length = random.below(random.below(50) === 0 ? 20_000 : 40);
    const symbols = random.below(2) === 0 ? 2 : 256;
    const value = Uint8Array.from({ length }, () => random.below(symbols));
    if (random.below(3) === 0) batch.remove(bucket, key);
    else batch.put(bucket, key, value);
  }
  await batch.commit();
}

async function reopened(backend: LevelBackend, folder: string): Promise<LevelBackend> {
  await backend.close();
  return LevelBackend.open(folder, 'existing', OPTIONS);
}

describe('BACKEND-I4: rows read from the tables', () => {
  it('random puts and removals in overlapping tables -> the rows of a scan', async (t) => {
    for (let seed = 1; seed <= 8; seed++) {
      const [folder, random] = [temporaryFolder(t), new SeededRandom(seed)];
      let backend = await LevelBackend.open(folder, 'create', OPTIONS);
      for (let round = 1; round <= 9; round++) {
        await change(backend, random);
        await change(backend, random);
        // Each start adds a table to level 0. With four, LevelDB would merge them during the read.
        if (round % 3 === 1) await backend.compact({});
        backend = await reopened(backend, folder);
        await assertSameRows(backend);
      }
      await backend.close();
    }
  });

  it('a level of several tables, below newer versions of some rows -> the rows of a scan', async (t) => {
    const [folder, random] = [temporaryFolder(t), new SeededRandom(1)];
    let backend = await LevelBackend.open(folder, 'create', OPTIONS);
    for (const stride of [1, 7]) {
      const batch = backend.batch();
      for (let n = 0; n < 12_000; n += stride) {
        const value = Uint8Array.from({ length: 400 }, () => random.below(256));
        if (n % 14 === stride) batch.remove(Bucket.key, u64BeBytes(BigInt(n)));
        else batch.put(Bucket.key, u64BeBytes(BigInt(n)), value);
      }
      await batch.commit();
      if (stride === 1) await backend.compact({});
    }
    backend = await reopened(backend, folder);
    assert.ok(((await currentManifest(folder))?.tables.size ?? 0) >= 4);
    await assertSameRows(backend);
    await backend.close();
  });

  it('a row is only in the log, or a table is corrupt or gone -> not accepted', async (t) => {
    const folder = temporaryFolder(t);
    let backend = await LevelBackend.open(folder, 'create', OPTIONS);
    for (const value of [1, 2]) {
      const batch = backend.batch();
      batch.put(Bucket.key, Uint8Array.of(1), Uint8Array.of(value));
      await batch.commit();
      assert.equal(await visited(backend, Bucket.key), undefined);
      backend = await reopened(backend, folder);
      await assertSameRows(backend);
    }
    const names = fs.readdirSync(folder).sort();
    const table = join(folder, names.findLast((name) => name.endsWith('.ldb')) ?? '');
    fs.writeFileSync(table, fs.readFileSync(table).fill(0xff, 0, 4), { flag: 'r+' });
    assert.equal(await visited(backend, Bucket.key), undefined);
    fs.rmSync(table);
    assert.equal(await visited(backend, Bucket.key), undefined);
    await backend.close();
  });

  it('not accepted -> a start forgets the chunks that it has seen, and scans', async (t) => {
    const folder = temporaryFolder(t);
    const written = await PackedBackend.open(folder, 'create', OPTIONS);
    for (const n of [1, 3]) {
      const batch = written.batch();
      batch.put(Bucket.key, Uint8Array.of(n), Uint8Array.of(n));
      batch.put(Bucket.key, Uint8Array.of(n + 1), Uint8Array.of(n + 1));
      await batch.commit();
    }
    await written.close();
    const visitStaleChunk: LevelBackend['tryVisitAll'] = async (_, visit) => {
      visit(Uint8Array.of(2), addressBytes({ file: 1, offset: 0, length: 3, crc: 0 }));
      return false;
    };
    t.mock.method(LevelBackend.prototype, 'tryVisitAll', visitStaleChunk);
    const backend = await PackedBackend.open(folder, 'existing', OPTIONS);
    for (const n of [1, 2, 3, 4]) {
      assert.deepEqual(backend.getSync(Bucket.key, Uint8Array.of(n)), Uint8Array.of(n));
    }
    assert.equal(backend.garbageBytes, 0);
    await backend.close();
  });
});
