import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EtcdDbFiles } from '../../../../src/member/data-dir/etcd-db-files.ts';
import { MemoryFileSystem, PowerLossError } from '../../../sim/memory-file-system.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const SNAP = '/data/member/snap';
const IMAGE = '000000000000000a.snap.db';
const OURS = '0000000000000002-0000000000000007.snap';

function folderWith(...names: string[]): MemoryFileSystem {
  const files = new MemoryFileSystem();
  files.makeDirectory(SNAP);
  for (const name of names) files.open(`${SNAP}/${name}`, 'create').close();
  return files;
}

describe("etcd's database files", () => {
  const logger = new RecordingLogger();
  const find = (files: MemoryFileSystem) => EtcdDbFiles.find(SNAP, files, logger);

  it('no database -> undefined, whatever other files exist', () => {
    assert.equal(find(folderWith(IMAGE, OURS)), undefined);
    assert.equal(find(new MemoryFileSystem()), undefined);
  });

  it('an empty database file -> found, with index 0', () => {
    const etcdDb = find(folderWith('db', OURS));
    assert.equal(etcdDb?.database, `${SNAP}/db`);
    assert.equal(etcdDb.fingerprint.index, 0);
    assert.equal(etcdDb.snapshotAt(10), undefined);
  });

  it('remove: deletes the database last, and keeps .snap files and files created later', async () => {
    const files = folderWith('db', IMAGE, 'db.tmp.123', OURS);
    const etcdDb = find(files);
    assert.equal(etcdDb?.snapshotAt(10), `${SNAP}/${IMAGE}`);
    const later = '000000000000000b.snap.db';
    files.open(`${SNAP}/${later}`, 'create').close();
    const before = files.calls;
    await etcdDb.remove();
    assert.deepEqual(files.list(SNAP), [OURS, later]);
    const removed = files.trace.slice(before).filter((call) => call.startsWith('remove'));
    assert.equal(removed.at(-1), `remove ${SNAP}/db`);
    assert.equal(files.trace.at(-1), `sync ${SNAP}`);
  });

  it('remove: a snapshot is already gone -> deletes the other files', async () => {
    const files = folderWith('db', IMAGE);
    const etcdDb = find(files);
    files.remove(`${SNAP}/${IMAGE}`);
    await etcdDb?.remove();
    assert.deepEqual(files.list(SNAP), []);
  });

  it('remove: an I/O error is logged, and the database stays; a power loss is thrown', async () => {
    const files = folderWith('db', IMAGE);
    const etcdDb = find(files);
    files.failCall(1, 'FILE_IO');
    await etcdDb?.remove();
    assert.deepEqual(files.list(SNAP), [IMAGE, 'db']);
    assert.equal(logger.lines.at(-1)?.level, 'error');
    files.losePowerAfter(1);
    await assert.rejects(async () => etcdDb?.remove(), PowerLossError);
  });
});
