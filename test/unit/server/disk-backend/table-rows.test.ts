/** Rows read directly from LevelDB's tables, compared with those of LevelDB's iterator. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { latin1, u64BeBytes } from '../../../../src/base/bytes.ts';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { allRows } from '../../../../src/member/cluster/stored-membership.ts';
import { LevelBackend } from '../../../../src/server/disk-backend/level-backend.ts';
import { currentManifest } from '../../../../src/server/disk-backend/level-files/manifest.ts';
import { addressBytes } from '../../../../src/server/disk-backend/rows/chunk-address.ts';
import { PackedBackend } from '../../../../src/server/disk-backend/rows/packed-backend.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';

const OPTIONS = { unsafeNoFsync: true, rowFileBytes: 1 };
const BUCKETS = [Bucket.cluster, Bucket.key, Bucket.lease];

function temporaryDirectory(t: TestContext): string {
  const directory = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-table-rows-'));
  t.after(() => fs.rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** The rows that `tryVisitAll` visits; undefined if it returns false. */
async function visitRows(backend: LevelBackend, bucket: Bucket): Promise<string[][] | undefined> {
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
    assert.deepEqual(await visitRows(backend, bucket), expected);
  }
}

/** Puts and removes random keys, some prefixes of others. Half of the values are compressible. */
async function commitRandomBatch(backend: LevelBackend, random: SeededRandom): Promise<void> {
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

async function reopen(backend: LevelBackend, directory: string): Promise<LevelBackend> {
  await backend.close();
  return LevelBackend.open(directory, 'existing', OPTIONS);
}

describe('BACKEND-I4: rows read from the tables', () => {
  it('random puts and removals in overlapping tables -> the same rows as a scan', async (t) => {
    for (let seed = 1; seed <= 8; seed++) {
      const [directory, random] = [temporaryDirectory(t), new SeededRandom(seed)];
      let backend = await LevelBackend.open(directory, 'create', OPTIONS);
      for (let round = 1; round <= 9; round++) {
        await commitRandomBatch(backend, random);
        await commitRandomBatch(backend, random);
        // Each reopen adds a table to level 0. With four, LevelDB would merge them during the read.
        if (round % 3 === 1) await backend.compact({});
        backend = await reopen(backend, directory);
        await assertSameRows(backend);
      }
      await backend.close();
    }
  });

  it('a level of several tables, some rows overwritten in a newer table -> the same rows as a scan', async (t) => {
    const [directory, random] = [temporaryDirectory(t), new SeededRandom(1)];
    let backend = await LevelBackend.open(directory, 'create', OPTIONS);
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
    backend = await reopen(backend, directory);
    assert.ok(((await currentManifest(directory))?.tables.size ?? 0) >= 4);
    await assertSameRows(backend);
    await backend.close();
  });

  it("a row is only in LevelDB's log, or a table is corrupt or missing -> tryVisitAll returns false", async (t) => {
    const directory = temporaryDirectory(t);
    let backend = await LevelBackend.open(directory, 'create', OPTIONS);
    for (const value of [1, 2]) {
      const batch = backend.batch();
      batch.put(Bucket.key, Uint8Array.of(1), Uint8Array.of(value));
      await batch.commit();
      assert.equal(await visitRows(backend, Bucket.key), undefined);
      backend = await reopen(backend, directory);
      await assertSameRows(backend);
    }
    const names = fs.readdirSync(directory).sort();
    const table = join(directory, names.findLast((name) => name.endsWith('.ldb')) ?? '');
    fs.writeFileSync(table, fs.readFileSync(table).fill(0xff, 0, 4), { flag: 'r+' });
    assert.equal(await visitRows(backend, Bucket.key), undefined);
    fs.rmSync(table);
    assert.equal(await visitRows(backend, Bucket.key), undefined);
    await backend.close();
  });

  it('tryVisitAll returns false -> open discards the visited chunks, and falls back to a scan', async (t) => {
    const directory = temporaryDirectory(t);
    const written = await PackedBackend.open(directory, 'create', OPTIONS);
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
    const backend = await PackedBackend.open(directory, 'existing', OPTIONS);
    for (const n of [1, 2, 3, 4]) {
      assert.deepEqual(backend.getSync(Bucket.key, Uint8Array.of(n)), Uint8Array.of(n));
    }
    assert.equal(backend.garbageBytes, 0);
    await backend.close();
  });
});
