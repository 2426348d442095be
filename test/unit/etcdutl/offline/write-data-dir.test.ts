import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  FileError,
  type FileHandle,
  type FileSystem,
} from '../../../../src/base/ports/file-system.ts';
import { utf8Bytes, utf8Text } from '../../../../src/base/utf8.ts';
import { OfflineError } from '../../../../src/etcdutl/offline/errors.ts';
import { type DataDirPlan, writeDataDir } from '../../../../src/etcdutl/offline/write-data-dir.ts';
import { ConfState, type Entry, HardState, WalMetadata } from '../../../../src/pb/index.ts';
import { bootstrapLog } from '../../../../src/raft/index.ts';
import { openWal, SnapshotFiles, validSnapshots } from '../../../../src/wal/index.ts';
import { MemoryFileSystem, PowerLossError } from '../../../sim/memory-file-system.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const SEGMENT_BYTES = 4096;
const CONTENT = utf8Bytes('the database');

async function database(file: FileHandle): Promise<void> {
  file.write(CONTENT, 0);
  file.dataSync();
}

/** The plan for member 5 of a new cluster with members 3 and 5. */
function newClusterPlan(): DataDirPlan {
  const log = bootstrapLog([3n, 5n].map((id) => ({ id, context: utf8Bytes(`member ${id}`) })));
  return {
    dataDir: '/a/data',
    member: 5n,
    cluster: 77n,
    place: { index: 2, term: 1, confState: ConfState.create({ voters: [3n, 5n] }) },
    hardState: { ...log.hardState, vote: 3n },
    entries: log.entries,
    membership: { members: [], removed: [9n], version: '3.6.0' },
    database,
    segmentBytes: SEGMENT_BYTES,
  };
}

/** A member that has been running: entry 41 is not known to be committed. */
function existingMemberPlan(): DataDirPlan {
  const entry: Entry = { type: 0, term: 7, index: 41, data: utf8Bytes('x') };
  return {
    ...newClusterPlan(),
    place: { index: 40, term: 6, confState: ConfState.create({ voters: [3n, 5n] }) },
    hardState: HardState.create({ term: 7, vote: 3n, commit: 40 }),
    entries: [entry],
  };
}

const write = (plan: DataDirPlan, files: FileSystem): Promise<void> =>
  writeDataDir(plan, { files, logger: new RecordingLogger() });

/** Reads the WAL and the snapshot as at startup. */
function read(files: FileSystem, walDir = '/a/data/member/wal') {
  const logger = new RecordingLogger();
  const valid = validSnapshots(files, walDir);
  const directory = '/a/data/member/snap';
  const snapshot = new SnapshotFiles({ files, logger, directory }).loadNewest(valid);
  assert.ok(snapshot);
  const { index, term } = snapshot.metadata;
  const segments = { directory: walDir, segmentBytes: SEGMENT_BYTES };
  const log = openWal({ ...segments, files, logger, start: { index, term } });
  assert.deepEqual(logger.lines, []);
  return { snapshot, log };
}

describe('write data dir', () => {
  it('writes the IDs, WAL, snapshot and database for a new cluster', async () => {
    const files = new MemoryFileSystem();
    await write(newClusterPlan(), files);
    const { snapshot, log } = read(files);
    assert.deepEqual(WalMetadata.decode(log.metadata), { nodeID: 5n, clusterID: 77n });
    assert.deepEqual(log.hardState, { term: 1, vote: 3n, commit: 2 });
    assert.deepEqual(log.entries, []);
    assert.deepEqual(snapshot.metadata, newClusterPlan().place);
    assert.match(
      utf8Text(snapshot.data ?? new Uint8Array()) ?? '',
      /removed_members\/9.*"Value":"3.6.0"/,
    );
    assert.deepEqual(files.readFile('/a/data/member/snap/db'), CONTENT);
    assert.deepEqual(files.list('/a/data'), ['member']);
    assert.deepEqual(files.list('/a/data/member'), ['snap', 'wal']);
    assert.deepEqual(files.list('/a/data/member/snap'), [
      '0000000000000001-0000000000000002.snap',
      'db',
    ]);
    assert.deepEqual(files.list('/a/data/member/wal'), ['0000000000000000-0000000000000000.wal']);
  });

  it("keeps an existing member's hard state and its entries after the snapshot", async () => {
    const files = new MemoryFileSystem();
    await write(existingMemberPlan(), files);
    const { snapshot, log } = read(files);
    assert.equal(snapshot.metadata.index, 40);
    assert.deepEqual(log.entries, existingMemberPlan().entries);
    assert.deepEqual(log.hardState, existingMemberPlan().hardState);
  });

  it('creates a separate WAL directory, including its parents', async () => {
    const files = new MemoryFileSystem();
    await write({ ...newClusterPlan(), walDir: '/b/c/log' }, files);
    read(files, '/b/c/log');
    assert.deepEqual(files.list('/a/data/member'), ['snap']);
    assert.deepEqual(files.list('/b/c'), ['log']);
  });

  for (const walDir of [undefined, '/b/log']) {
    const where = walDir === undefined ? 'inside' : 'elsewhere';
    it(`OFFLINE-I2: power loss at any call, WAL ${where} -> complete, or has no WAL`, async () => {
      const whole = { found: false };
      for (let calls = 0; !whole.found; calls++) {
        const files = new MemoryFileSystem();
        files.losePowerAfter(calls);
        await write({ ...newClusterPlan(), walDir }, files).catch((error: unknown) => {
          assert.ok(error instanceof PowerLossError, String(error));
        });
        whole.found = files.calls < calls;
        for (let seed = 0; seed < 4; seed++) {
          const durable = files.afterPowerLoss(new SeededRandom(seed));
          const log = walDir ?? '/a/data/member/wal';
          const hasMember = durable.stat('/a/data/member') !== undefined;
          if (durable.stat(log) !== undefined) {
            read(durable, log);
            assert.deepEqual(durable.readFile('/a/data/member/snap/db'), CONTENT);
          } else if (walDir === undefined) assert.ok(!hasMember);
          assert.ok(!whole.found || durable.stat(log) !== undefined, 'durable when it resolves');
        }
      }
    });

    it(`OFFLINE-I3: any call fails, WAL ${where} -> cleans up, and a retry succeeds`, async () => {
      for (let call = 1; ; call++) {
        const files = new MemoryFileSystem();
        files.failCall(call, 'FILE_NO_SPACE');
        const failure = await write({ ...newClusterPlan(), walDir }, files).then(
          () => undefined,
          (error: unknown) => error,
        );
        if (failure === undefined) break;
        assert.ok(failure instanceof Error && 'code' in failure);
        const left = files.stat('/a/data') === undefined ? [] : files.list('/a/data');
        assert.deepEqual(left, [], `call ${call}: ${files.trace[call - 1]}`);
        await write({ ...newClusterPlan(), walDir }, files);
        read(files, walDir);
      }
    });
  }

  it('OFFLINE-I3: accepts an existing empty directory, and keeps it after a failure', async () => {
    const files = new MemoryFileSystem();
    files.makeDirectory('/a/data');
    const failure = new FileError('FILE_IO', { path: '/db', message: 'read /db: EIO' });
    const plan = { ...newClusterPlan(), database: () => Promise.reject(failure) };
    await assert.rejects(write(plan, files), failure);
    assert.deepEqual(files.list('/a/data'), []);
    await write(newClusterPlan(), files);
    read(files);
  });

  const assertRejected = async (
    files: FileSystem,
    plan: DataDirPlan,
    text: RegExp,
  ): Promise<void> => {
    await assert.rejects(write(plan, files), (error: unknown) => {
      assert.ok(error instanceof OfflineError && error.code === 'OFFLINE_REFUSED');
      assert.match(error.message, text);
      return true;
    });
  };

  it('rejects an occupied data or WAL directory without changing it', async () => {
    const files = new MemoryFileSystem();
    files.makeDirectory('/a/data/x');
    await assertRejected(
      files,
      newClusterPlan(),
      /^data-dir "\/a\/data" not empty or could not be read$/,
    );
    assert.deepEqual(files.list('/a/data'), ['x']);
    files.open('/file', 'create').close();
    await assertRejected(
      files,
      { ...newClusterPlan(), dataDir: '/file' },
      /^data-dir "\/file" not empty/,
    );
    files.makeDirectory('/log');
    const elsewhere = { ...newClusterPlan(), dataDir: '/new', walDir: '/log' };
    await assertRejected(files, elsewhere, /^wal-dir "\/log" exists$/);
    assert.equal(files.stat('/new'), undefined);
  });

  it('rejects the leftovers of a crashed run, and says what to remove', async () => {
    const files = new MemoryFileSystem();
    files.makeDirectory('/a/data/member.unfinished');
    await assertRejected(
      files,
      newClusterPlan(),
      /^\/a\/data\/member.unfinished .* remove it and .*run this command again$/,
    );
    files.makeDirectory('/log.unfinished');
    const elsewhere = { ...newClusterPlan(), dataDir: '/new', walDir: '/log' };
    await assertRejected(
      files,
      elsewhere,
      /^\/log.unfinished .* remove it and .*run this command again$/,
    );
  });
});
