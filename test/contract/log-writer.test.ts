import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { WalMeters } from '../../src/server/meters/disk-meters.ts';
import { NodeFileSystem } from '../../src/server/platform/node-file-system.ts';
import { DiskPace } from '../../src/server/platform/wal-thread/inline-appends.ts';
import { WalThread } from '../../src/server/platform/wal-thread/wal-thread.ts';
import {
  createWal,
  encodeBatch,
  openWal,
  type WalError,
  type WalPosition,
} from '../../src/wal/index.ts';
import { DirectLogWriter } from '../sim/direct-log-writer.ts';
import { RecordingLogger } from '../support/recording-logger.ts';
import { until } from '../support/until.ts';
import {
  create,
  entry,
  METADATA,
  memoryFiles,
  SEGMENT_BYTES,
  snapshot,
  WAL,
} from '../support/wal-fixture.ts';
import { logWriterSuite } from './log-writer-suite.ts';

const scratch = fs.mkdtempSync(path.join(os.tmpdir(), 'etcd-ts-log-'));
after(() => {
  fs.rmSync(scratch, { recursive: true });
});

interface ThreadLog {
  readonly files: NodeFileSystem;
  readonly walDirectory: string;
  readonly snapshotDirectory: string;
  readonly logger: RecordingLogger;
  readonly fatal: WalError[];
  readonly writer: WalThread;
}

/** Leaves every append to the thread. */
class NeverQuick extends DiskPace {
  override isQuick(): boolean {
    return false;
  }
}

function threadLog(
  meters = new WalMeters(),
  { pace = new NeverQuick() as DiskPace, segmentBytes = SEGMENT_BYTES } = {},
): ThreadLog {
  const files = new NodeFileSystem();
  const data = fs.mkdtempSync(path.join(scratch, 'test-'));
  const [directory, snapshotDirectory] = [`${data}/wal`, `${data}/snap`];
  files.makeDirectory(snapshotDirectory);
  const position = createWal({ files, directory, metadata: METADATA, segmentBytes });
  const logger = new RecordingLogger();
  const fatal: WalError[] = [];
  const writer = new WalThread({
    position,
    snapshotDirectory,
    segmentBytes,
    logger,
    meters,
    pace,
    onFatal: (error) => fatal.push(error),
  });
  return { files, walDirectory: directory, snapshotDirectory, logger, fatal, writer };
}

logWriterSuite('direct', () => {
  const files = memoryFiles();
  const options = {
    files,
    logger: new RecordingLogger(),
    position: create(files),
    snapshotDirectory: '/data/snap',
    segmentBytes: SEGMENT_BYTES,
  };
  return {
    writer: new DirectLogWriter(options, setImmediate),
    files,
    walDirectory: WAL,
    snapshotDirectory: '/data/snap',
    breakFiles: () => {
      files.failCall(1, 'FILE_IO');
    },
  };
});

logWriterSuite('thread', () => {
  const log = threadLog();
  return {
    ...log,
    breakFiles: () => {
      log.files.removeTree(log.snapshotDirectory);
    },
  };
});

/** Treats every disk as fast, so that the main thread appends inline whenever it is allowed to. */
class AlwaysQuick extends DiskPace {
  override isQuick(): boolean {
    return true;
  }
}

logWriterSuite('thread, alternating with inline appends', () => {
  const log = threadLog(new WalMeters(), { pace: new AlwaysQuick() });
  return {
    ...log,
    breakFiles: () => {
      log.files.removeTree(log.snapshotDirectory);
    },
  };
});

test('log writer (thread): small batches one at a time -> each is written inline, within the same turn', async () => {
  const segmentBytes = 64 * SEGMENT_BYTES;
  const { files, walDirectory, writer } = threadLog(new WalMeters(), {
    pace: new AlwaysQuick(),
    segmentBytes,
  });
  await new Promise<void>((resolve) => writer.append(encodeBatch([entry(1)]), () => resolve()));
  for (let index = 2; index <= 200; index++) {
    let isDone = false;
    writer.append(encodeBatch([entry(index)]), () => {
      isDone = true;
    });
    assert.equal(isDone, false);
    await Promise.resolve();
    assert.equal(isDone, true, 'no message of the thread can have come by now');
  }
  const read = openWal({
    files,
    logger: new RecordingLogger(),
    directory: walDirectory,
    start: { index: 0, term: 0 },
    segmentBytes,
  });
  assert.equal(read.entries.length, 200);
  await new Promise<void>((resolve) => writer.close(() => resolve()));
});

test('log writer (thread): only the main thread appends -> the second segment is prepared', async () => {
  const segmentBytes = 256 * SEGMENT_BYTES;
  const { files, walDirectory, writer } = threadLog(new WalMeters(), {
    pace: new AlwaysQuick(),
    segmentBytes,
  });
  await new Promise((resolve) => writer.purge({ maxWals: 0, maxSnapshots: 0 }, resolve));
  for (let index = 1; index <= 8; index++) {
    const batch = encodeBatch([entry(index, 1, 'x'.repeat(SEGMENT_BYTES))]);
    await new Promise((resolve) => writer.append(batch, resolve));
  }
  await until(
    '0.tmp is prepared',
    () => files.stat(`${walDirectory}/0.tmp`)?.sizeBytes === segmentBytes,
  );
  await new Promise((resolve) => writer.close(resolve));
});

test('log writer (thread): a slow disk -> left to the thread once that has loaded', async () => {
  const pace = new DiskPace();
  pace.synced(1000);
  const { writer } = threadLog(new WalMeters(), { pace });
  assert.equal(pace.isQuick(0), true);
  await new Promise((resolve) => writer.close(resolve));
  assert.equal(pace.isQuick(0), false);
});

test('log writer (thread): first failure -> onFatal once, after the callbacks', async () => {
  const { files, snapshotDirectory, fatal, writer } = threadLog();
  files.removeTree(snapshotDirectory);
  for (let i = 0; i < 2; i++) {
    await new Promise<void>((resolve) => {
      writer.saveSnapshot(snapshot(1), (error) => {
        assert.equal(error?.code, 'WAL_IO');
        assert.equal(fatal.length, i);
        resolve();
      });
    });
  }
  assert.deepEqual(
    fatal.map((error) => error.code),
    ['WAL_IO'],
  );
});

test('log writer (thread): WAL cannot be opened -> onFatal, although nothing is pending', async () => {
  const { files, walDirectory, snapshotDirectory, writer } = threadLog();
  await new Promise<void>((resolve) => {
    writer.close(() => {
      resolve();
    });
  });
  const directory = `${walDirectory}2`;
  const segmentBytes = SEGMENT_BYTES;
  const position = createWal({ files, directory, metadata: METADATA, segmentBytes });
  files.removeTree(directory);
  const error = await new Promise<WalError>((resolve) => {
    const logger = new RecordingLogger();
    new WalThread({ position, snapshotDirectory, logger, onFatal: resolve });
  });
  assert.equal(error.code, 'WAL_IO');
});

test('log writer (thread): log lines of the thread -> forwarded to the main thread', async () => {
  const { logger, writer } = threadLog();
  writer.append(encodeBatch([entry(1, 1, 'x'.repeat(SEGMENT_BYTES))]), () => undefined);
  await new Promise<void>((resolve) => {
    writer.close(() => {
      resolve();
    });
  });
  assert.deepEqual(
    logger.lines.map(({ level, message }) => [level, message]),
    [['info', 'created a new WAL segment']],
  );
});

test('log writer (thread): thread crashes -> pending commands fail with WAL_FAILED, then onFatal', async () => {
  const errors: (string | undefined)[] = [];
  const files = new NodeFileSystem();
  const directory = `${fs.mkdtempSync(path.join(scratch, 'crash-'))}/wal`;
  const segmentBytes = SEGMENT_BYTES;
  const position = createWal({ files, directory, metadata: METADATA, segmentBytes });
  await new Promise<void>((resolve) => {
    const writer = new WalThread({
      // Without metadata, writing the next segment's header throws.
      position: { ...position, metadata: undefined } as unknown as WalPosition,
      segmentBytes,
      snapshotDirectory: scratch,
      logger: new RecordingLogger(),
      onFatal: (error) => {
        errors.push(error.code);
        resolve();
      },
    });
    writer.append(encodeBatch([entry(1, 1, 'x'.repeat(SEGMENT_BYTES))]), (error) =>
      errors.push(error?.code),
    );
  });
  assert.deepEqual(errors, ['WAL_FAILED', 'WAL_FAILED']);
});

test('log writer (thread): metrics of the thread -> visible on the main thread', async () => {
  const meters = new WalMeters();
  const { writer } = threadLog(meters);
  const batch = encodeBatch([entry(1, 1, 'x')]);
  await new Promise<void>((resolve) => writer.append(batch, () => resolve()));
  assert.equal(meters.writeSeconds.count, 1);
  assert.equal(meters.syncSeconds.count, 1);
  assert.ok(meters.writtenBytes > 0);
  await new Promise<void>((resolve) => writer.saveSnapshot(snapshot(1, 1), () => resolve()));
  assert.equal(meters.snapshotSyncSeconds.count, 1);
  assert.equal(meters.snapshotEncodeSeconds.count, 1);
  assert.equal(meters.snapshotSaveSeconds.count, 1);
  assert.equal(meters.syncSeconds.count, 2, 'the record of the snapshot');
  await new Promise<void>((resolve) => writer.close(() => resolve()));
});
