import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import type { Worker } from 'node:worker_threads';
import { WalMeters } from '../../src/member/meters/disk-meters.ts';
import { NodeFileSystem } from '../../src/server/platform/files/node-file-system.ts';
import { WalLock } from '../../src/server/platform/files/wal-lock.ts';
import { WalThread } from '../../src/server/platform/wal-thread/wal-thread.ts';
import { createWal, encodeBatch, type WalError, type WalPosition } from '../../src/wal/index.ts';
import { DirectLogWriter } from '../sim/direct-log-writer.ts';
import { RecordingLogger } from '../support/fakes/recording-logger.ts';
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
const locks: WalLock[] = [];
after(() => {
  for (const lock of locks) lock.release();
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

function threadLog(meters = new WalMeters(), segmentBytes = SEGMENT_BYTES): ThreadLog {
  const files = new NodeFileSystem();
  const data = fs.mkdtempSync(path.join(scratch, 'test-'));
  const [directory, snapshotDirectory] = [`${data}/wal`, `${data}/snap`];
  files.makeDirectory(snapshotDirectory);
  const position = createWal({ files, directory, metadata: METADATA, segmentBytes });
  const logger = new RecordingLogger();
  const fatal: WalError[] = [];
  const writer = new WalThread({
    segmentBytes,
    logger,
    meters,
    onFatal: (error) => fatal.push(error),
  });
  const lock = new WalLock(directory, logger);
  locks.push(lock);
  writer.open({ position, snapshotDirectory }, lock);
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

test('log writer (thread): idle after some appends -> the second segment is prepared', async () => {
  const segmentBytes = 256 * SEGMENT_BYTES;
  const { files, walDirectory, writer } = threadLog(new WalMeters(), segmentBytes);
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

test('log writer (thread): a cut -> the lock moves to the new segment', async (t) => {
  const follow = t.mock.method(WalLock.prototype, 'follow');
  const { walDirectory, logger, writer } = threadLog();
  writer.append(encodeBatch([entry(1, 1, 'x'.repeat(SEGMENT_BYTES))]), () => undefined);
  await new Promise((resolve) => writer.close(resolve));
  await follow.mock.calls[0]?.result;
  fs.rmSync(`${walDirectory}/0000000000000000-0000000000000000.wal`);
  assert.throws(() => new WalLock(walDirectory, logger).acquire(), /2\.wal is in use/);
});

test('log writer (thread): never opened -> stops without a failure', async () => {
  const fatal: WalError[] = [];
  const started = once(process, 'worker');
  const writer = new WalThread({
    logger: new RecordingLogger(),
    onFatal: (error) => fatal.push(error),
  });
  const [worker] = (await started) as [Worker];
  await once(worker, 'online');
  await writer.stopIfUnused();
  assert.equal(worker.threadId, -1);
  assert.deepEqual(fatal, []);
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
    new WalThread({ logger, onFatal: resolve }).open({ position, snapshotDirectory });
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
      segmentBytes,
      logger: new RecordingLogger(),
      onFatal: (error) => {
        errors.push(error.code);
        resolve();
      },
    });
    // Without metadata, writing the next segment's header throws.
    const broken = { ...position, metadata: undefined } as unknown as WalPosition;
    writer.open({ position: broken, snapshotDirectory: scratch });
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
