/** The contract of {@link LogWriter}, on a thread or in the simulator. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvariantError } from '../../src/base/assert.ts';
import type { FileSystem } from '../../src/base/ports/file-system.ts';
import {
  encodeBatch,
  LOG_COMMANDS_MAX,
  type LogWriter,
  openWal,
  SnapshotFiles,
  validSnapshots,
  type WalError,
} from '../../src/wal/index.ts';
import { RecordingLogger } from '../support/fakes/recording-logger.ts';
import { entries, entry, hardState, SEGMENT_BYTES, snapshot } from '../support/wal-fixture.ts';

export interface LogWriterUnderTest {
  /** A writer on a new WAL. */
  readonly writer: LogWriter;
  readonly files: FileSystem;
  readonly walDirectory: string;
  readonly snapshotDirectory: string;
  /** Makes all further file modifications fail. */
  breakFiles(): void;
}

/** Defines the contract tests for one implementation. `make` is called once per test. */
export function logWriterSuite(name: string, make: () => LogWriterUnderTest): void {
  const check = (title: string, run: (under: LogWriterUnderTest) => Promise<void>): void => {
    test(`log writer (${name}): ${title}`, () => run(make()));
  };

  check('appends -> complete asynchronously and in order; all are in the WAL', async (under) => {
    const order: number[] = [];
    for (let index = 1; index <= 50; index++) {
      under.writer.append(encodeBatch([entry(index)], hardState(1, index)), (error) => {
        assert.equal(error, undefined);
        order.push(index);
      });
    }
    assert.equal(under.writer.pending, 50);
    assert.deepEqual(order, []);
    await close(under.writer);
    assert.equal(under.writer.pending, 0);
    assert.deepEqual(
      order,
      entries(1, 50).map((e) => e.index),
    );
    assert.deepEqual(read(under).entries, entries(1, 50));
  });

  check(
    'snapshots between appends -> .snap file and WAL record; purge keeps the newest',
    async (under) => {
      for (let index = 1; index <= 300; index++) {
        under.writer.append(encodeBatch([entry(index)], hardState(1, index)), ok);
        if (index % 100 === 0) under.writer.saveSnapshot(snapshot(index), ok);
      }
      under.writer.purge({ maxWals: 1, maxSnapshots: 1 }, ok);
      await close(under.writer);
      const valid = validSnapshots(under.files, under.walDirectory);
      assert.equal(valid.at(-1)?.index, 300);
      const snapshots = new SnapshotFiles({
        files: under.files,
        logger: new RecordingLogger(),
        directory: under.snapshotDirectory,
      });
      assert.deepEqual(snapshots.loadNewest(valid), snapshot(300));
      assert.equal(under.files.list(under.snapshotDirectory).length, 1);
      assert.ok(under.files.list(under.walDirectory).length <= 2);
      assert.deepEqual(read(under, { index: 300, term: 1 }).entries, []);
    },
  );

  check('large batches -> several segments, nothing lost', async (under) => {
    const text = 'x'.repeat(3 * SEGMENT_BYTES);
    for (let index = 1; index <= 4; index++) {
      under.writer.append(encodeBatch([entry(index, 1, text)], hardState(1, index)), ok);
    }
    await close(under.writer);
    assert.equal(read(under).entries.length, 4);
  });

  check('file system error -> all pending and later commands fail', async (under) => {
    await append(under.writer, 1);
    under.breakFiles();
    const errors: (WalError | undefined)[] = [];
    await new Promise<void>((resolve) => {
      under.writer.saveSnapshot(snapshot(1), (error) => errors.push(error));
      under.writer.append(encodeBatch([entry(2)]), (error) => errors.push(error));
      under.writer.append(encodeBatch([entry(3)]), (error) => {
        errors.push(error);
        resolve();
      });
    });
    const late = await new Promise<WalError | undefined>((resolve) => {
      under.writer.append(encodeBatch([entry(4)]), resolve);
    });
    assert.deepEqual(
      [...errors, late].map((error) => error?.code),
      ['WAL_IO', 'WAL_IO', 'WAL_IO', 'WAL_IO'],
    );
    assert.equal(under.writer.pending, 0);
    await new Promise<void>((resolve) => {
      under.writer.close(() => {
        resolve();
      });
    });
  });

  check(
    'more than LOG_COMMANDS_MAX pending, or a command after close -> assertion fails',
    async (under) => {
      for (let index = 1; index < LOG_COMMANDS_MAX; index++) {
        under.writer.append(encodeBatch([entry(index)]), ok);
      }
      const closed = close(under.writer);
      for (let i = 0; i < 2; i++) {
        assert.throws(() => {
          under.writer.append(encodeBatch([entry(LOG_COMMANDS_MAX)]), ok);
        }, InvariantError);
        await closed;
      }
    },
  );

  check('full queue -> the next command fails an assertion', async (under) => {
    await new Promise<void>((resolve) => {
      for (let index = 1; index <= LOG_COMMANDS_MAX; index++) {
        under.writer.append(encodeBatch([entry(index)]), (error) => {
          ok(error);
          if (index === LOG_COMMANDS_MAX) resolve();
        });
      }
      assert.throws(() => {
        under.writer.append(encodeBatch([entry(LOG_COMMANDS_MAX + 1)]), ok);
      }, InvariantError);
    });
    await close(under.writer);
    assert.equal(read(under).entries.length, LOG_COMMANDS_MAX);
  });
}

function read(under: LogWriterUnderTest, start = { index: 0, term: 0 }) {
  return openWal({
    files: under.files,
    logger: new RecordingLogger(),
    directory: under.walDirectory,
    start,
    segmentBytes: SEGMENT_BYTES,
  });
}

function ok(error?: WalError): void {
  assert.equal(error, undefined);
}

function append(writer: LogWriter, index: number): Promise<void> {
  return new Promise((resolve) => {
    writer.append(encodeBatch([entry(index)], hardState(1, index)), (error) => {
      ok(error);
      resolve();
    });
  });
}

function close(writer: LogWriter): Promise<void> {
  return new Promise((resolve) => {
    writer.close((error) => {
      ok(error);
      resolve();
    });
  });
}
