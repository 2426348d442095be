/** OFFLINE-I5 on the real disk, with directories that a start would change. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { processPorts } from '../../../../src/etcdutl/commands/process-ports.ts';
import { runEtcdutl } from '../../../../src/etcdutl/run-etcdutl.ts';
import { snapshotFileName } from '../../../../src/member/state-transfer/received-snapshots.ts';
import { PackedBackend } from '../../../../src/server/disk-backend/rows/packed-backend.ts';
import { openShadowBackend } from '../../../../src/server/disk-backend/shadow-backend.ts';
import { ScratchDirectory } from '../../../../src/server/platform/files/scratch-directory.ts';
import { writeCopies } from '../../../crash/real-directory.ts';
import { directoryDigests } from '../../../support/directory-digests.ts';

const root = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-read-only-'));
const [data, temporary] = [`${root}/data`, `${root}/tmp`];
const [kv, snap, wal] = ['kv', 'snap', 'wal'].map((name) => `${data}/member/${name}`) as [
  string,
  string,
  string,
];
const lastIn = (directory: string, end: string): string =>
  `${directory}/${fs
    .readdirSync(directory)
    .sort()
    .findLast((name) => name.endsWith(end))}`;

function copy(from: string, to: string): void {
  fs.rmSync(to, { recursive: true, force: true });
  fs.cpSync(from, to, { recursive: true });
}

async function utl(...argv: string[]): Promise<string> {
  let text = '';
  const print = (part: string): void => void (text += part);
  const ending = await runEtcdutl(
    { argv, print, printError: print, hasTerminal: false },
    processPorts(),
  );
  return `${'code' in ending && ending.code} ${text}`;
}

/** The snapshot must have the keys of `expected`, and its command must log `repair`. */
async function assertOnlyReads(expected: string, repair: RegExp): Promise<void> {
  const digests = directoryDigests(data);
  await utl('usage', data);
  await utl('hashkv', data);
  await utl('check', '--data-dir', data);
  assert.match(await utl('snapshot', 'save', `${root}/saved`, '--data-dir', data), repair);
  assert.deepEqual(directoryDigests(data), digests);
  assert.deepEqual(fs.readdirSync(temporary), []);
  assert.equal(await utl('hashkv', `${root}/saved`), await utl('hashkv', expected));
  fs.rmSync(`${root}/saved`);
}

describe('commands that only read', () => {
  let [older, newest] = ['', ''];
  before(async () => {
    fs.mkdirSync(temporary);
    process.env['TMPDIR'] = temporary;
    [older = '', newest = ''] = (await writeCopies(root)).killed.slice(-2);
  });
  const previous = tmpdir();
  after(() => {
    process.env['TMPDIR'] = previous;
    fs.rmSync(root, { recursive: true });
  });

  it('OFFLINE-I5: unlisted tables, whose numbers LevelDB reuses, and other leftovers stay', async () => {
    copy(newest, data);
    const last = Math.max(
      ...fs.readdirSync(`${kv}/1`).map((name) => Number.parseInt(name, 10) || 0),
    );
    for (let number = last + 1; number < last + 6; number++)
      fs.writeFileSync(`${kv}/1/${String(number).padStart(6, '0')}.ldb`, 'of an interrupted merge');
    fs.mkdirSync(`${kv}/2`);
    fs.writeFileSync(`${snap}/tmp-image-1`, 'partial');
    fs.writeFileSync(`${snap}/00000000000000ff-00000000000fffff.snap`, 'corrupt');
    await assertOnlyReads(newest, /^0 .*the data directory is unchanged/s);
  });

  it('OFFLINE-I5: a torn WAL that is ahead of the backend is applied only to the snapshot and the hash', async () => {
    copy(older, data);
    fs.cpSync(`${newest}/member/wal`, wal, { recursive: true });
    const segment = fs.readFileSync(lastIn(wal, '.wal'));
    // The length of a record, whose bytes were never written.
    segment.writeUInt16LE(1024, (segment.findLastIndex((byte) => byte !== 0) + 8) & ~7);
    fs.writeFileSync(lastIn(wal, '.wal'), segment);
    await assertOnlyReads(newest, /^0 .*repairing WAL.*applying WAL entries/s);
    assert.equal(await utl('hashkv', data), await utl('hashkv', newest));
  });

  it('a WAL that is elsewhere, or corrupt -> usage and hashkv say that they have not read it', async () => {
    const commands = ['usage', 'hashkv'];
    copy(newest, data);
    for (const command of commands) assert.doesNotMatch(await utl(command, data), /WAL/);
    fs.writeFileSync(lastIn(wal, '.wal'), Buffer.alloc(4096, 1));
    for (const command of commands)
      assert.match(await utl(command, data), /^0 .*the WAL is not read/);
    fs.rmSync(wal, { recursive: true });
    for (const command of commands)
      assert.match(await utl(command, data), /^0 .*the WAL is not read.*wal does not exist/);
  });

  it('OFFLINE-I5: logs that are newer than a restored copy are ignored, but not moved', async () => {
    copy(older, data);
    fs.cpSync(`${newest}/member/kv`, kv, { recursive: true, force: false });
    await assertOnlyReads(older, /^0 .*overwritten with an earlier copy/s);
  });

  for (const kind of ['file', 'backend']) {
    it(`OFFLINE-I5: a received snapshot ${kind} is saved, but not installed`, async () => {
      copy(newest, data);
      assert.match(await utl('migrate', '--data-dir', data, '--target-version=3.7'), /^0 /);
      const index = Number.parseInt(lastIn(snap, '.snap').slice(-21), 16);
      copy(`${older}/member/kv`, kv);
      if (kind === 'file') fs.renameSync(`${snap}/db`, `${snap}/${snapshotFileName(index)}`);
      else {
        fs.rmSync(`${snap}/db`);
        copy(`${newest}/member/kv/1`, `${kv}/2`);
        fs.writeFileSync(`${kv}/2/snapshot-${index}`, '');
      }
      await assertOnlyReads(newest, /^0 .*installing a received snapshot/s);
    });
  }

  it('a corrupt table -> the error names the original, not the shadow', async () => {
    copy(newest, data);
    const table = lastIn(`${kv}/1`, '.ldb');
    fs.truncateSync(table, 10);
    assert.ok((await utl('hashkv', data)).includes(`${table} is corrupt`));
    assert.deepEqual(fs.readdirSync(temporary), []);
  });

  it('a shadow reclaims no space in the original, and keeps a member out until it closes', async () => {
    copy(newest, data);
    const digests = directoryDigests(data);
    const shadow = await openShadowBackend(`${kv}/1`, 'existing', processPorts());
    const [cursor, batch] = [shadow.scan({ bucket: Bucket.key }), shadow.batch()];
    const rows = await cursor.next(1000);
    await cursor.close();
    for (const [at, { key }] of rows.entries()) if (at % 3 > 0) batch.remove(Bucket.key, key);
    await batch.commit();
    await shadow.compact({});
    for (const [at, { key, value }] of rows.entries())
      assert.equal(shadow.getSync(Bucket.key, key)?.length, at % 3 > 0 ? undefined : value.length);
    assert.deepEqual(directoryDigests(data), digests);
    await assert.rejects(PackedBackend.open(`${kv}/1`, 'existing'), { code: 'BACKEND_LOCKED' });
    await shadow.close();
    await (await PackedBackend.open(`${kv}/1`, 'existing')).close();
  });

  it('an unusable temporary directory -> the next one, or an error that names it', () => {
    const missing = `${root}/missing`;
    const scratch = ScratchDirectory.create([missing, temporary], () => undefined);
    assert.ok(scratch.path.startsWith(temporary));
    scratch.remove();
    assert.throws(() => ScratchDirectory.create([missing], () => undefined), {
      message: /missing: ENOENT/,
      hint: /TMPDIR/,
    });
  });
});
