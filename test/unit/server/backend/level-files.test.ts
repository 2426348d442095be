import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { LevelBackend } from '../../../../src/server/backend/level-backend.ts';
import { tableFault } from '../../../../src/server/backend/level-files/table.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';

interface Store {
  readonly folder: string;
  /** Paths of the newest table and of the manifest. */
  readonly table: string;
  readonly manifest: string;
}

async function putRows(backend: LevelBackend, rows: number): Promise<void> {
  const random = new SeededRandom(rows);
  const batch = backend.batch();
  for (let n = 0; n < rows; n++) {
    const value = Uint8Array.from({ length: 20 }, () => random.below(256));
    batch.put(Bucket.lease, utf8Bytes(`a row with the number ${n}`), value);
  }
  await batch.commit();
}

/** The manifest ends with edits that LevelDB has appended while the store was open. */
async function store(t: TestContext, rows: number): Promise<Store> {
  const folder = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-level-files-'));
  t.after(() => fs.rmSync(folder, { recursive: true, force: true }));
  const backend = await LevelBackend.open(folder, 'create', { unsafeNoFsync: true });
  await putRows(backend, rows);
  await backend.compact({});
  await backend.close();
  const names = fs.readdirSync(folder).sort();
  const last = (pattern: RegExp) => join(folder, names.findLast((one) => pattern.test(one)) ?? '');
  return { folder, table: last(/ldb$/), manifest: last(/^MANIFEST/) };
}

function contents(folder: string): [string, Buffer][] {
  return fs.readdirSync(folder).map((name) => [name, fs.readFileSync(join(folder, name))]);
}

function naming(path: string): object {
  return { code: 'BACKEND_CORRUPT', message: new RegExp(`${path} is corrupt`) };
}

describe("LevelDB's files", () => {
  for (const { rows, step } of [
    { rows: 1, step: 1 },
    { rows: 400, step: 1 },
    { rows: 30_000, step: 9973 },
  ]) {
    it(`a bit flipped in a table of ${rows} rows -> found, except in the footer's padding`, async (t) => {
      const table = fs.readFileSync((await store(t, rows)).table);
      assert.equal(tableFault(table), undefined);
      for (let at = 0; at < table.length; at += step) {
        const byte = table[at] as number;
        table[at] = byte ^ (1 << (at % 7));
        const isPadding = byte === 0 && at >= table.length - 44;
        assert.ok(isPadding || tableFault(table) !== undefined, `offset ${at}`);
        table[at] = byte;
      }
    });
  }

  it('a corrupt or truncated table -> opening fails, names it, and changes no file', async (t) => {
    const { folder, table } = await store(t, 400);
    const bytes = fs.readFileSync(table);
    for (const corrupt of [Buffer.from(bytes).fill(0, 5000, 5004), bytes.subarray(0, -1)]) {
      fs.writeFileSync(table, corrupt);
      const before = contents(folder);
      await assert.rejects(LevelBackend.open(folder, 'existing'), naming(table));
      assert.deepEqual(contents(folder), before);
    }
  });

  it('a table corrupted while the store is open -> verify names it', async (t) => {
    const { folder, table } = await store(t, 400);
    const backend = await LevelBackend.open(folder, 'existing');
    await backend.verify();
    fs.writeFileSync(table, fs.readFileSync(table).fill(0, 5000, 5004), { flag: 'r+' });
    await assert.rejects(backend.verify(), naming(table));
    await backend.close();
  });

  it('the manifest has lost its last edits -> opening fails, and no table is deleted', async (t) => {
    const { folder } = await store(t, 1);
    const backend = await LevelBackend.open(folder, 'existing');
    const manifest = join(folder, fs.readFileSync(join(folder, 'CURRENT'), 'latin1').trim());
    const { size } = fs.statSync(manifest);
    await putRows(backend, 400);
    await backend.compact({});
    await backend.close();
    fs.truncateSync(manifest, size + 10);
    const before = contents(folder);
    await assert.rejects(LevelBackend.open(folder, 'existing'), naming(manifest));
    assert.deepEqual(contents(folder), before);
  });

  it('BACKEND-I3: a crash has left half a table and half an edit -> the store opens', async (t) => {
    const { folder, table, manifest } = await store(t, 400);
    fs.writeFileSync(join(folder, '000099.ldb'), fs.readFileSync(table).subarray(0, 5000));
    fs.appendFileSync(manifest, fs.readFileSync(manifest).subarray(0, 20));
    await (await LevelBackend.open(folder, 'existing')).close();
  });

  it('BACKEND-I3: verify while LevelDB writes and merges tables -> no fault', async (t) => {
    const backend = await LevelBackend.open((await store(t, 1)).folder, 'existing');
    for (let round = 1; round <= 10; round++) {
      const merged = putRows(backend, 300 * round).then(() => backend.compact({}));
      await Promise.all([merged, backend.verify().then(() => backend.verify())]);
    }
    await backend.close();
  });
});
