import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { FileError } from '../../../../src/base/ports/file-system.ts';
import { BboltError } from '../../../../src/bbolt/index.ts';
import { receiveSnapshot } from '../../../../src/member/state-transfer/receive-snapshot.ts';
import { ReceivedSnapshots } from '../../../../src/member/state-transfer/received-snapshots.ts';
import { SnapshotError } from '../../../../src/member/state-transfer/snapshot-error.ts';
import { growingFiles } from '../../../../src/server/platform/files/growing-file.ts';
import { NodeFileSystem } from '../../../../src/server/platform/files/node-file-system.ts';
import { MemoryFileSystem, PowerLossError } from '../../../sim/memory-file-system.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import {
  filledState,
  inParts,
  memoryGrowingFiles,
  noPause,
  PLACE,
  snapshotBytes,
} from '../../../support/server/snapshots.ts';
import { NO_KEPT_STATES } from '../../../support/server/start-ports.ts';

const SNAP = '/member/snap';
const NAME = '000000000000001e.snap.db';
const PART_BYTES = 5000;

let bytes: Uint8Array;
before(async () => {
  bytes = await snapshotBytes(await filledState(300));
});

function machine(): MemoryFileSystem {
  const files = new MemoryFileSystem();
  files.makeDirectory(SNAP);
  files.syncDirectory('/');
  files.syncDirectory('/member');
  return files;
}

const snapshotsOn = (files: MemoryFileSystem): ReceivedSnapshots =>
  new ReceivedSnapshots(SNAP, files, NO_KEPT_STATES);

function save(
  files: MemoryFileSystem,
  body: AsyncIterable<Uint8Array> = inParts(bytes, PART_BYTES),
  metadata = PLACE,
): Promise<void> {
  const received = snapshotsOn(files);
  return receiveSnapshot(metadata, body, {
    received,
    createFile: memoryGrowingFiles(files),
    yieldTurn: noPause,
  });
}

describe('save a snapshot', () => {
  it('a valid snapshot is stored as <index>.snap.db, and can be opened', async () => {
    const files = machine();
    await save(files);
    assert.deepEqual(files.list(SNAP), [NAME]);
    assert.deepEqual(files.readFile(`${SNAP}/${NAME}`), bytes);
    const snapshot = await snapshotsOn(files).open(PLACE.index);
    assert.deepEqual(snapshot.facts, { ...PLACE, storageVersion: '3.6.0' });
    await snapshot.close();
  });

  it('a snapshot is rejected and deleted if the disk has no space to import it', async () => {
    const files = machine();
    const saving = receiveSnapshot(PLACE, inParts(bytes, PART_BYTES), {
      received: snapshotsOn(files),
      createFile: memoryGrowingFiles(files),
      yieldTurn: noPause,
      checkSpace: async (path, needed) => {
        if (needed > 300 * 20) throw new FileError('FILE_NO_SPACE', { path, message: 'full' });
      },
    });
    await assert.rejects(saving, { code: 'FILE_NO_SPACE' });
    assert.deepEqual(files.list(SNAP), []);
  });

  it('receiving the same snapshot twice leaves one file', async () => {
    const files = machine();
    await save(files);
    await save(files);
    assert.deepEqual(files.list(SNAP), [NAME]);
  });

  it('a retry after a failed sync of the directory syncs it', async (t) => {
    const files = machine();
    const { mock } = t.mock.method(files.background, 'syncDirectory');
    mock.mockImplementationOnce(() => Promise.reject(new TypeError('EIO')));
    await assert.rejects(save(files), /EIO/);
    await save(files);
    assert.deepEqual(
      mock.calls.map((call) => call.arguments),
      [[SNAP], [SNAP]],
    );
  });

  it("an aborted transfer rejects with the stream's error, and leaves no file", async () => {
    const files = machine();
    const gone = new FileError('FILE_IO', { path: 'network', message: 'gone' });
    const body = (async function* () {
      yield bytes.subarray(0, 3 * PART_BYTES);
      throw gone;
    })();
    await assert.rejects(save(files, body), gone);
    assert.deepEqual(files.list(SNAP), []);
  });

  it('IMAGE-I4: a truncated or corrupt file is rejected and deleted', async () => {
    const files = machine();
    for (const length of [0, 4096, bytes.length - 4096, bytes.length - 1]) {
      await assert.rejects(save(files, inParts(bytes.subarray(0, length), PART_BYTES)), BboltError);
    }
    const corrupt = bytes.slice();
    corrupt.fill(0xff, 3 * 4096, 3 * 4096 + 40);
    await assert.rejects(save(files, inParts(corrupt, PART_BYTES)), BboltError);
    assert.deepEqual(files.list(SNAP), []);
  });

  it("a consistent index that differs from the message's -> SNAPSHOT_OTHER_INDEX", async () => {
    for (const index of [PLACE.index - 1, PLACE.index + 1]) {
      const files = machine();
      const isOther = (error: unknown): boolean =>
        error instanceof SnapshotError && error.code === 'SNAPSHOT_OTHER_INDEX';
      await assert.rejects(save(files, undefined, { ...PLACE, index }), isOther);
      assert.deepEqual(files.list(SNAP), []);
    }
  });

  it('a failure of any file operation rejects, and startup cleanup leaves no file', async () => {
    const probe = machine();
    const before = probe.calls;
    await save(probe);
    for (let nth = 1; nth <= probe.calls - before; nth++) {
      const files = machine();
      files.failCall(nth, 'FILE_NO_SPACE');
      await assert.rejects(save(files), FileError);
      await snapshotsOn(files).removeFiles();
      assert.deepEqual(files.list(SNAP), [], `call ${nth}`);
    }
  });

  it('IMAGE-I5: after a power loss at any call, the snapshot is complete or absent', async () => {
    const probe = machine();
    const before = probe.calls;
    await save(probe);
    const calls = probe.calls - before;
    let kept = 0;
    for (let count = 0; count <= calls; count++) {
      const files = machine();
      files.losePowerAfter(count);
      if (count < calls) await assert.rejects(save(files), PowerLossError);
      else await save(files);
      const left = files.afterPowerLoss(new SeededRandom(count));
      const snapshots = snapshotsOn(left);
      if (await snapshots.isOnDisk(PLACE.index)) {
        kept++;
        assert.deepEqual(left.readFile(`${SNAP}/${NAME}`), bytes);
      } else {
        assert.ok(count < calls, 'an acknowledged snapshot must survive');
      }
      await snapshots.removeFiles();
      assert.deepEqual(left.list(SNAP), []);
    }
    assert.ok(kept > 0);
  });

  it('on a real disk, the file has mode 0600 and the received bytes', async (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-image-'));
    t.after(() => rmSync(directory, { recursive: true }));
    for (const unsafeNoFsync of [false, true]) {
      const received = new ReceivedSnapshots(directory, new NodeFileSystem(), NO_KEPT_STATES);
      const ports = { received, createFile: growingFiles({ unsafeNoFsync }), yieldTurn: noPause };
      await receiveSnapshot(PLACE, inParts(bytes, PART_BYTES), ports);
      assert.deepEqual(readdirSync(directory), [NAME]);
      assert.deepEqual(new Uint8Array(readFileSync(join(directory, NAME))), bytes);
      assert.equal(statSync(join(directory, NAME)).mode & 0o777, 0o600);
      await received.removeThrough(PLACE.index - 1);
      assert.equal(received.has(PLACE.index), true);
      await received.removeThrough(PLACE.index);
      assert.deepEqual(readdirSync(directory), []);
    }
  });

  it('creating a GrowingFile at an existing path -> FILE_EXISTS', async (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-image-'));
    t.after(() => rmSync(directory, { recursive: true }));
    const create = growingFiles();
    const file = await create(join(directory, 'x'));
    await file.close();
    const isTaken = (error: unknown): boolean =>
      error instanceof FileError && error.code === 'FILE_EXISTS';
    await assert.rejects(create(join(directory, 'x')), isTaken);
  });
});
