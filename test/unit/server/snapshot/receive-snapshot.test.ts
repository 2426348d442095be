import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { FileError } from '../../../../src/base/ports/file-system.ts';
import { BboltError } from '../../../../src/bbolt/index.ts';
import { growingFiles } from '../../../../src/server/platform/growing-file.ts';
import { NodeFileSystem } from '../../../../src/server/platform/node-file-system.ts';
import { receiveSnapshot } from '../../../../src/server/snapshot/receive-snapshot.ts';
import { ReceivedSnapshots } from '../../../../src/server/snapshot/received-snapshots.ts';
import { SnapshotError } from '../../../../src/server/snapshot/snapshot-error.ts';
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
  place = PLACE,
): Promise<void> {
  const received = snapshotsOn(files);
  return receiveSnapshot(place, body, {
    received,
    createFile: memoryGrowingFiles(files),
    yieldTurn: noPause,
  });
}

describe('save a snapshot', () => {
  it('a sound one -> on disk under the name of its snapshot, and readable', async () => {
    const files = machine();
    await save(files);
    assert.deepEqual(files.list(SNAP), [NAME]);
    assert.deepEqual(files.readFile(`${SNAP}/${NAME}`), bytes);
    const snapshot = snapshotsOn(files).open(PLACE.index);
    assert.deepEqual(snapshot.facts, { ...PLACE, storageVersion: '3.6.0' });
    snapshot.close();
  });

  it('the file fits, but not its import -> rejected, and nothing is left', async () => {
    const files = machine();
    const saving = receiveSnapshot(PLACE, inParts(bytes, PART_BYTES), {
      received: snapshotsOn(files),
      createFile: memoryGrowingFiles(files),
      yieldTurn: noPause,
      checkSpace: (path, needed) => {
        if (needed > 300 * 20) throw new FileError('FILE_NO_SPACE', { path, message: 'full' });
      },
    });
    await assert.rejects(saving, { code: 'FILE_NO_SPACE' });
    assert.deepEqual(files.list(SNAP), []);
  });

  it('one that is there already -> stays as it is', async () => {
    const files = machine();
    await save(files);
    await save(files);
    assert.deepEqual(files.list(SNAP), [NAME]);
  });

  it('the sender breaks off -> its error, and nothing is left', async () => {
    const files = machine();
    const gone = new FileError('FILE_IO', { path: 'network', message: 'gone' });
    const body = (async function* () {
      yield bytes.subarray(0, 3 * PART_BYTES);
      throw gone;
    })();
    await assert.rejects(save(files, body), gone);
    assert.deepEqual(files.list(SNAP), []);
  });

  it('IMAGE-I4: cut off or damaged -> refused, and nothing is left', async () => {
    const files = machine();
    for (const length of [0, 4096, bytes.length - 4096, bytes.length - 1]) {
      await assert.rejects(save(files, inParts(bytes.subarray(0, length), PART_BYTES)), BboltError);
    }
    const damaged = bytes.slice();
    damaged.fill(0xff, 3 * 4096, 3 * 4096 + 40);
    await assert.rejects(save(files, inParts(damaged, PART_BYTES)), BboltError);
    assert.deepEqual(files.list(SNAP), []);
  });

  it('the state at another entry than the snapshot s -> SNAPSHOT_OTHER_INDEX', async () => {
    for (const index of [PLACE.index - 1, PLACE.index + 1]) {
      const files = machine();
      const isOther = (error: unknown): boolean =>
        error instanceof SnapshotError && error.code === 'SNAPSHOT_OTHER_INDEX';
      await assert.rejects(save(files, undefined, { ...PLACE, index }), isOther);
      assert.deepEqual(files.list(SNAP), []);
    }
  });

  it('any file call fails -> rejected, and the next start finds nothing of it', async () => {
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

  it('IMAGE-I5: power lost at any call -> a snapshot is there whole, or not at all', async () => {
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
      if (snapshots.has(PLACE.index)) {
        kept++;
        assert.deepEqual(left.readFile(`${SNAP}/${NAME}`), bytes);
      } else {
        assert.ok(count < calls, 'what was answered is there');
      }
      await snapshots.removeFiles();
      assert.deepEqual(left.list(SNAP), []);
    }
    assert.ok(kept > 0);
  });

  it('on a real disk: mode 0600, the same bytes', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'etcd-ts-image-'));
    t.after(() => rmSync(folder, { recursive: true }));
    for (const unsafeNoFsync of [false, true]) {
      const received = new ReceivedSnapshots(folder, new NodeFileSystem(), NO_KEPT_STATES);
      const ports = { received, createFile: growingFiles({ unsafeNoFsync }), yieldTurn: noPause };
      await receiveSnapshot(PLACE, inParts(bytes, PART_BYTES), ports);
      assert.deepEqual(readdirSync(folder), [NAME]);
      assert.deepEqual(new Uint8Array(readFileSync(join(folder, NAME))), bytes);
      assert.equal(statSync(join(folder, NAME)).mode & 0o777, 0o600);
      await received.removeThrough(PLACE.index - 1);
      assert.equal(received.has(PLACE.index), true);
      await received.removeThrough(PLACE.index);
      assert.deepEqual(readdirSync(folder), []);
    }
  });

  it('a growing file whose name is taken -> FILE_EXISTS', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'etcd-ts-image-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const create = growingFiles();
    const file = await create(join(folder, 'x'));
    await file.close();
    const isTaken = (error: unknown): boolean =>
      error instanceof FileError && error.code === 'FILE_EXISTS';
    await assert.rejects(create(join(folder, 'x')), isTaken);
  });
});
