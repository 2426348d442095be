import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FileError } from '../../../src/base/ports/file-system.ts';
import { encodeBatch, type WalBatch } from '../../../src/wal/batch.ts';
import { validSnapshots } from '../../../src/wal/valid-snapshots.ts';
import { WalError, type WalErrorCode } from '../../../src/wal/wal-error.ts';
import { WalWriter } from '../../../src/wal/wal-writer.ts';
import type { MemoryFileSystem } from '../../sim/memory-file-system.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { RecordingLogger } from '../../support/fakes/recording-logger.ts';
import {
  appendEach,
  create,
  entries,
  entry,
  FIRST_SEGMENT,
  hardState,
  memoryFiles,
  newLog,
  open,
  SEGMENT_BYTES,
  WAL,
  walSnapshot,
  writerAt,
} from '../../support/wal-fixture.ts';

const isCode = (code: WalErrorCode) => (error: unknown) =>
  error instanceof WalError && error.code === code;

/** Number of mutating file system calls that `operation` makes. */
function callsOf(files: MemoryFileSystem, operation: () => void): number {
  const before = files.calls;
  operation();
  return files.calls - before;
}

test('wal writer: WAL-I2 one write and one sync for entries, a new term, a new vote', () => {
  const { files, writer } = newLog();
  const batches = [
    encodeBatch([entry(1)]),
    encodeBatch([], hardState(1, 1)),
    encodeBatch([], hardState(2, 1)),
    encodeBatch([], { ...hardState(2, 1), vote: 1n }),
  ];
  for (const batch of batches) {
    assert.equal(
      callsOf(files, () => {
        writer.append([batch]);
      }),
      2,
    );
  }
  writer.checkInvariants();
});

test('wal writer: WAL-I2 commit index alone -> written, not synced; the next sync covers it', () => {
  const { files, writer } = newLog();
  writer.append([encodeBatch(entries(1, 3), hardState(1, 1))]);
  const commitOnly = callsOf(files, () => {
    writer.append([encodeBatch([], hardState(1, 2))]);
  });
  assert.equal(commitOnly, 1);
  const close = callsOf(files, () => {
    writer.close();
  });
  assert.equal(close, 1);
  assert.equal(open(files.afterPowerLoss(new SeededRandom(1))).hardState.commit, 2);
});

test('wal writer: nothing to write -> no file system call', () => {
  const { files, writer } = newLog();
  const calls = callsOf(files, () => {
    writer.append([encodeBatch([])]);
  });
  assert.equal(calls, 0);
});

test('wal writer: several batches at once -> one write, one sync, and all are in the WAL', () => {
  const { files, writer } = newLog();
  const batches = [1, 2, 3].map((index) => encodeBatch([entry(index)], hardState(1, index)));
  const calls = callsOf(files, () => {
    writer.append(batches);
  });
  assert.equal(calls, 2);
  assert.deepEqual(open(files).entries, entries(1, 3));
});

test('wal writer: WAL-I3 segment full -> cut, chained, named by sequence and next index', () => {
  const { files, writer } = newLog();
  writer.append([encodeBatch([entry(1, 1, 'x'.repeat(SEGMENT_BYTES))], hardState(1, 1))]);
  appendEach(writer, 2, 3);
  writer.checkInvariants();
  assert.deepEqual(files.list(WAL), [
    '0000000000000000-0000000000000000.wal',
    '0000000000000001-0000000000000002.wal',
  ]);
  const opened = open(files);
  assert.equal(opened.entries.length, 3);
  assert.deepEqual(opened.hardState, hardState(1, 3));
});

test('wal writer: next segment preallocated -> the cut allocates no space', () => {
  const { files, writer } = newLog();
  while (writer.prepareNext());
  assert.equal(files.stat(`${WAL}/0.tmp`)?.sizeBytes, SEGMENT_BYTES);
  const big = encodeBatch([entry(1, 1, 'x'.repeat(SEGMENT_BYTES))]);
  const calls = callsOf(files, () => {
    writer.append([big]);
  });
  // write, sync | header, sync | rename, directory sync
  assert.equal(calls, 6);
  appendEach(writer, 2, 30);
  assert.equal(writer.prepareNext(), true);
  writer.close();
  assert.ok(files.list(WAL).every((name) => name.endsWith('.wal')));
});

test('wal writer: WAL-I3 next segment partly preallocated -> the cut writes no zeros, and is durable', () => {
  const files = memoryFiles();
  const segmentBytes = 2 * 1024 * 1024;
  const writer = new WalWriter(
    { files, logger: new RecordingLogger(), segmentBytes },
    create(files),
  );
  let index = 0;
  const append = (): void => writer.append([encodeBatch([entry(++index, 1, 'x'.repeat(16_000))])]);
  while (!writer.prepareNext()) append();
  let start = 0;
  while (files.stat(`${WAL}/0.tmp`) !== undefined) {
    start = files.calls;
    append();
  }
  assert.deepEqual(
    files.trace.slice(start).map((call) => call.split(' ')[0]),
    ['write', 'sync', 'truncate', 'write', 'sync', 'rename', 'sync'],
  );
  for (let more = 0; more < 30; more++) append();
  assert.equal(open(files.afterPowerLoss(new SeededRandom(1))).entries.length, index);
});

test('wal writer: the next segment is reserved early, and filled only by appends near the cut', () => {
  const files = memoryFiles();
  const options = { files, logger: new RecordingLogger(), segmentBytes: 2 * 1024 * 1024 };
  let writer = new WalWriter(options, create(files));
  let index = 0;
  const stepsAfter = (appends: number): number => {
    for (let count = 0; count < appends; count++)
      writer.append([encodeBatch([entry(++index, 1, 'x'.repeat(16_000))])]);
    let steps = 0;
    while (writer.prepareNext()) steps++;
    return steps;
  };
  assert.deepEqual([stepsAfter(10), stepsAfter(50), stepsAfter(60)], [2, 0, 8]);
  writer.close();
  writer = new WalWriter(options, open(files).position);
  assert.equal(stepsAfter(0), 2, 'a restart only reserves');
});

test('wal writer: WAL-I3 an unsynced commit index fills the segment -> synced before the cut', () => {
  const { files, writer } = newLog();
  writer.append([encodeBatch([entry(1)], hardState(1, 1))]);
  const start = files.calls;
  while (files.list(WAL).length === 1) writer.append([encodeBatch([], hardState(1, 1))]);
  assert.equal(
    files.trace.slice(start).find((call) => call.startsWith('sync')),
    `sync ${FIRST_SEGMENT}`,
  );
});

test('wal writer: WAL-I3 a segment with zeros after its last record -> truncated and synced at the cut', () => {
  const files = memoryFiles();
  const segmentBytes = SEGMENT_BYTES / 2;
  const writer = new WalWriter(
    { files, logger: new RecordingLogger(), segmentBytes },
    create(files),
  );
  writer.append([encodeBatch([entry(1, 1, 'x'.repeat(segmentBytes))])]);
  const truncatedAt = files.trace.indexOf(`truncate ${FIRST_SEGMENT}`);
  assert.equal(files.trace[truncatedAt + 1], `sync ${FIRST_SEGMENT}`);
});

test('wal writer: large appends -> no preallocation until appends are small again', () => {
  const { files, writer } = newLog();
  const large = (index: number): WalBatch =>
    encodeBatch([entry(index, 1, 'x'.repeat(SEGMENT_BYTES))]);
  writer.append([large(1)]);
  assert.equal(writer.prepareNext(), false);
  const start = files.calls;
  writer.append([large(2)]);
  assert.ok(files.trace.slice(start).includes(`truncate ${WAL}/1.tmp`));
  appendEach(writer, 3, 60);
  assert.equal(writer.prepareNext(), true);
});

test('wal writer: no space to preallocate -> logged, and retried at the cut, where failure is fatal', () => {
  const files = memoryFiles();
  const logger = new RecordingLogger();
  const writer = new WalWriter({ files, logger, segmentBytes: SEGMENT_BYTES }, create(files));
  files.failCall(2, 'FILE_NO_SPACE');
  while (writer.prepareNext());
  assert.equal(logger.lines[0]?.message, 'failed to preallocate the next WAL segment');
  assert.deepEqual(files.list(WAL), ['0000000000000000-0000000000000000.wal']);
  writer.append([encodeBatch([entry(1)])]);
  files.failCall(5, 'FILE_NO_SPACE');
  assert.throws(() => {
    writer.append([encodeBatch([entry(2, 1, 'x'.repeat(SEGMENT_BYTES))])]);
  }, isCode('WAL_IO'));
});

test('wal writer: too little space for a whole segment -> none is preallocated, and the cut succeeds', () => {
  const files = memoryFiles();
  const checkSpace = (path: string): void => {
    throw new FileError('FILE_NO_SPACE', { path, message: 'no space' });
  };
  const options = { files, logger: new RecordingLogger(), segmentBytes: SEGMENT_BYTES, checkSpace };
  const writer = new WalWriter(options, create(files));
  const start = files.trace.length;
  while (writer.prepareNext());
  appendEach(writer, 1, 60);
  assert.ok(files.list(WAL).length > 1);
  assert.deepEqual(
    files.trace.slice(start).filter((call) => call.startsWith('preallocate')),
    [],
  );
  assert.deepEqual(open(files).entries, entries(1, 60));
});

test('wal writer: WAL-I8 any failed call -> WAL_IO, and nothing is written after it', () => {
  for (let nth = 1; nth <= 6; nth++) {
    const { files, writer } = newLog();
    while (writer.prepareNext());
    files.failCall(nth, 'FILE_IO');
    assert.throws(() => {
      writer.append([encodeBatch([entry(1, 1, 'x'.repeat(SEGMENT_BYTES))])]);
    }, isCode('WAL_IO'));
    const calls = callsOf(files, () => {
      for (const operation of [
        () => {
          writer.append([encodeBatch([entry(2)])]);
        },
        () => {
          writer.saveSnapshot(walSnapshot(1));
        },
        () => {
          writer.purge(1);
        },
        () => {
          writer.close();
        },
      ]) {
        assert.throws(operation, isCode('WAL_FAILED'));
      }
      assert.equal(writer.prepareNext(), false);
    });
    assert.equal(calls, 0);
  }
});

test('wal writer: closed -> WAL_CLOSED for every call except close', () => {
  const { writer } = newLog();
  writer.close();
  writer.close();
  assert.throws(() => {
    writer.append([encodeBatch([entry(1)])]);
  }, isCode('WAL_CLOSED'));
});

test('wal writer: snapshot ahead of the commit index -> the append that reaches it syncs', () => {
  const { files, writer } = newLog();
  writer.append([encodeBatch(entries(1, 3), hardState(1, 3))]);
  writer.saveSnapshot(walSnapshot(9));
  assert.equal(writer.startIndex, 0);
  writer.append([encodeBatch([], hardState(1, 9))]);
  assert.equal(writer.startIndex, 9);
  writer.checkInvariants();
  const found = files.afterPowerLoss(new SeededRandom(2));
  assert.equal(validSnapshots(found, WAL).at(-1)?.index, 9);
  assert.deepEqual(open(found, { index: 9, term: 1 }).entries, []);
});

test('wal writer: WAL-I7 purge -> keeps the newest segments, and all that the newest snapshot needs', () => {
  const { files, writer } = newLog();
  const count = (): number => files.list(WAL).filter((name) => name.endsWith('.wal')).length;
  appendEach(writer, 1, 300);
  const all = count();
  assert.ok(all > 5);
  writer.purge(1);
  assert.equal(count(), all, 'without a snapshot, every entry is needed');
  writer.saveSnapshot(walSnapshot(250));
  for (const maxWals of [0, all, all + 1, all + 9]) {
    writer.purge(maxWals);
    assert.equal(count(), all);
  }
  writer.purge(5);
  assert.equal(count(), 5);
  writer.purge(1);
  assert.deepEqual(open(files, { index: 250, term: 1 }).entries, entries(251, 300));
  const needed = count();
  assert.ok(needed >= 2 && needed < 5);
  files.remove(`${WAL}/${files.list(WAL)[0]}`);
  assert.throws(() => open(files, { index: 250, term: 1 }), isCode('WAL_NO_SEGMENT'));
});

test('wal writer: purge interrupted by a power loss -> no gap in the sequence', () => {
  for (let count = 0; count < 12; count++) {
    const { files, writer } = newLog();
    appendEach(writer, 1, 300);
    writer.saveSnapshot(walSnapshot(290));
    files.losePowerAfter(count);
    try {
      writer.purge(1);
    } catch {
      assert.ok(count < 12);
    }
    for (let seed = 0; seed < 8; seed++) {
      const found = files.afterPowerLoss(new SeededRandom(seed));
      assert.equal(validSnapshots(found, WAL).at(-1)?.index, 290);
      assert.equal(open(found, { index: 290, term: 1 }).entries.length, 10);
    }
  }
});

test('wal writer: purge after a restart -> may remove segments before the snapshot it was opened at', () => {
  const { files, writer } = newLog();
  appendEach(writer, 1, 300);
  writer.saveSnapshot(walSnapshot(290));
  writer.close();
  const next = writerAt(files, open(files, { index: 290, term: 1 }).position);
  next.purge(1);
  assert.ok(files.list(WAL).length <= 2);
});

test('wal writer: last segment cannot be opened -> WAL_IO', () => {
  const files = memoryFiles();
  const position = create(files);
  files.remove(FIRST_SEGMENT);
  assert.throws(() => writerAt(files, position), isCode('WAL_IO'));
});
