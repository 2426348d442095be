import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { LevelBackend } from '../../../../src/server/disk-backend/level-backend.ts';
import { tableFault } from '../../../../src/server/disk-backend/level-files/table.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';

interface Store {
  readonly directory: string;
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

/** Creates a store whose manifest ends with edits that LevelDB appended while it was open. */
async function createStore(t: TestContext, rows: number): Promise<Store> {
  const directory = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-level-files-'));
  t.after(() => fs.rmSync(directory, { recursive: true, force: true }));
  const backend = await LevelBackend.open(directory, 'create', { unsafeNoFsync: true });
  await putRows(backend, rows);
  await backend.compact({});
  await backend.close();
  const names = fs.readdirSync(directory).sort();
  const last = (pattern: RegExp) =>
    join(directory, names.findLast((one) => pattern.test(one)) ?? '');
  return { directory, table: last(/ldb$/), manifest: last(/^MANIFEST/) };
}

function contents(directory: string): [string, Buffer][] {
  return fs.readdirSync(directory).map((name) => [name, fs.readFileSync(join(directory, name))]);
}

function corruptionIn(path: string): object {
  return { code: 'BACKEND_CORRUPT', message: new RegExp(`${path} is corrupt`) };
}

describe("LevelDB's files", () => {
  for (const { rows, step } of [
    { rows: 1, step: 1 },
    { rows: 400, step: 1 },
    { rows: 30_000, step: 9973 },
  ]) {
    it(`a bit flipped in a table of ${rows} rows -> detected, except in the footer's padding`, async (t) => {
      const table = fs.readFileSync((await createStore(t, rows)).table);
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

  it('a corrupt or truncated table -> open fails with its path, and changes no file', async (t) => {
    const { directory, table } = await createStore(t, 400);
    const bytes = fs.readFileSync(table);
    for (const corrupt of [Buffer.from(bytes).fill(0, 5000, 5004), bytes.subarray(0, -1)]) {
      fs.writeFileSync(table, corrupt);
      const before = contents(directory);
      await assert.rejects(LevelBackend.open(directory, 'existing'), corruptionIn(table));
      assert.deepEqual(contents(directory), before);
    }
  });

  it('a table corrupted while the store is open -> verify fails with its path', async (t) => {
    const { directory, table } = await createStore(t, 400);
    const backend = await LevelBackend.open(directory, 'existing');
    await backend.verify();
    fs.writeFileSync(table, fs.readFileSync(table).fill(0, 5000, 5004), { flag: 'r+' });
    await assert.rejects(backend.verify(), corruptionIn(table));
    await backend.close();
  });

  it('the manifest has lost its last edits -> opening fails, and no table is deleted', async (t) => {
    const { directory } = await createStore(t, 1);
    const backend = await LevelBackend.open(directory, 'existing');
    const manifest = join(directory, fs.readFileSync(join(directory, 'CURRENT'), 'latin1').trim());
    const { size } = fs.statSync(manifest);
    await putRows(backend, 400);
    await backend.compact({});
    await backend.close();
    fs.truncateSync(manifest, size + 10);
    const before = contents(directory);
    await assert.rejects(LevelBackend.open(directory, 'existing'), corruptionIn(manifest));
    assert.deepEqual(contents(directory), before);
  });

  it('BACKEND-I3: a crash left a partial table and a torn manifest edit -> the store opens', async (t) => {
    const { directory, table, manifest } = await createStore(t, 400);
    fs.writeFileSync(join(directory, '000099.ldb'), fs.readFileSync(table).subarray(0, 5000));
    fs.appendFileSync(manifest, fs.readFileSync(manifest).subarray(0, 20));
    await (await LevelBackend.open(directory, 'existing')).close();
  });

  it('BACKEND-I3: verify while LevelDB writes and compacts tables -> no false alarm', async (t) => {
    const backend = await LevelBackend.open((await createStore(t, 1)).directory, 'existing');
    for (let round = 1; round <= 10; round++) {
      const merged = putRows(backend, 300 * round).then(() => backend.compact({}));
      await Promise.all([merged, backend.verify().then(() => backend.verify())]);
    }
    await backend.close();
  });
});
