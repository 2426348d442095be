import assert from 'node:assert/strict';
import { mkdtempSync, promises, readdirSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  FREE_BYTES_MIN,
  SpoolFiles,
} from '../../../../../src/server/platform/files/spool-files.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';

const BYTES = Uint8Array.of(1, 2, 3, 4);

function open(t: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-test-'));
  const disk = { freeBytes: Infinity, check: undefined as (() => void) | undefined };
  const every = (_periodMs: number, check: () => void) => {
    disk.check = check;
    return { cancel: () => (disk.check = undefined) };
  };
  const files = new SpoolFiles(directory, {
    scheduler: { every },
    // High enough that the descriptors of other tests in this process do not matter.
    openFilesLimit: 4000,
    logger: new RecordingLogger(),
    freeBytes: () => Promise.resolve(disk.freeBytes),
  });
  t.after(() => {
    files.closeAll();
    rmSync(directory, { recursive: true, force: true });
  });
  return { directory, disk, files };
}

describe('spool files', () => {
  it('store data without a directory entry, and release their space on close', async (t) => {
    const { directory, disk, files } = open(t);
    const file = files.create();
    await Promise.all([file.write(0, [BYTES, BYTES]), file.write(8, [BYTES])]);
    assert.deepEqual(await file.read(7, 3), Uint8Array.of(4, 1, 2));
    assert.deepEqual([readdirSync(directory), files.bytes], [[], 12]);
    file.close();
    assert.deepEqual([disk.check, files.bytes], [undefined, 0]);
    await assert.rejects(file.write(12, [BYTES]));
  });

  it('are created and unlinked if the file system lacks O_TMPFILE', async (t) => {
    const { directory, files } = open(t);
    const { open: openFile } = promises;
    t.mock.method(promises, 'open', (path: string, flags: string | number, mode: number) =>
      path === directory ? Promise.reject(new Error('ENOTSUP')) : openFile(path, flags, mode),
    );
    syncBuiltinESMExports();
    t.after(() => {
      t.mock.restoreAll();
      syncBuiltinESMExports();
    });
    const file = files.create();
    await file.write(0, [BYTES]);
    assert.deepEqual([await file.read(0, 4), readdirSync(directory)], [BYTES, []]);
  });

  it('take at most a quarter of the file descriptors', async (t) => {
    const { files } = open(t);
    const kept = Array.from({ length: 1000 }, () => files.create());
    for (const file of kept) await file.write(0, [BYTES]);
    await assert.rejects(files.create().write(0, [BYTES]), /too many open files/);
    for (const file of kept) assert.deepEqual(await file.read(0, 4), BYTES);
  });

  it('a write that would leave too little space is rejected, and later ones work', async (t) => {
    const { disk, files } = open(t);
    disk.freeBytes = FREE_BYTES_MIN + BYTES.length - 1;
    await assert.rejects(files.create().write(0, [BYTES]), { code: 'FILE_NO_SPACE' });
    disk.freeBytes++;
    await files.create().write(0, [BYTES]);
  });

  it('the disk fills up -> the file that was read longest ago is deleted first', async (t) => {
    const { disk, files } = open(t);
    const [reading, stalled] = [files.create(), files.create()];
    for (const file of [reading, stalled]) await file.write(0, [BYTES]);
    await reading.read(0, 1);
    disk.freeBytes = FREE_BYTES_MIN / 2 - BYTES.length;
    disk.check?.();
    await nextTurn();
    await assert.rejects(stalled.read(0, 1), /deleted to free space/);
    assert.deepEqual(await reading.read(0, 4), BYTES);
  });

  it('a directory in which no file can be created -> the write is rejected', async (t) => {
    const { directory, files } = open(t);
    rmSync(directory, { recursive: true });
    await assert.rejects(files.create().write(0, [BYTES]), { code: 'ENOENT' });
  });
});
