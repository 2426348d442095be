/** The zeros that a WAL writes on a file system that allocates blocks only when they are written. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createWal, encodeBatch, openWal } from '../../../src/wal/index.ts';
import { WalWriter } from '../../../src/wal/wal-writer.ts';
import { RecordingLogger } from '../../support/fakes/recording-logger.ts';
import { entry, hardState, METADATA, memoryFiles, WAL } from '../../support/wal-fixture.ts';

const MIB = 1024 * 1024;
const SEGMENT_BYTES = 2 * MIB;

/** `allocatableBytes` of each file can be allocated without writing them. */
function newWal(allocatableBytes = 0) {
  const files = memoryFiles();
  const zeros = { bytes: 0 };
  const open = files.open.bind(files);
  files.open = (path, mode) => {
    const file = open(path, mode);
    const [tryAllocate, preallocate] = [file.tryAllocate.bind(file), file.preallocate.bind(file)];
    file.tryAllocate = (start, end) => {
      if (end <= allocatableBytes) preallocate(end);
      return end <= allocatableBytes && tryAllocate(start, end);
    };
    file.writeZeros = (start, end) => {
      zeros.bytes += Math.max(0, end - start);
      preallocate(end);
    };
    file.preallocate = (sizeBytes) => file.writeZeros(file.sizeBytes(), sizeBytes);
    return file;
  };
  const options = { files, logger: new RecordingLogger(), segmentBytes: SEGMENT_BYTES };
  const reopen = () => openWal({ ...options, directory: WAL, start: { index: 0, term: 0 } });
  let writer = new WalWriter(
    options,
    createWal({ ...options, directory: WAL, metadata: METADATA }),
  );
  let index = 0;
  return {
    files,
    zeros,
    reopen,
    /** Appends about `bytes`, and returns the last index. */
    append(bytes: number): number {
      for (let done = 0; done < bytes; done += 16_384) {
        writer.append([encodeBatch([entry(++index, 1, 'x'.repeat(16_384))], hardState(1, index))]);
        while (writer.prepareNext());
      }
      return index;
    },
    restart(): void {
      writer.close();
      writer = new WalWriter(options, reopen().position);
      while (writer.prepareNext());
    },
  };
}

test('without fallocate: an idle restart writes no zeros, in either half of a segment', () => {
  const wal = newWal();
  for (const bytes of [MIB / 2, MIB]) {
    wal.append(bytes);
    const before = wal.zeros.bytes;
    wal.restart();
    assert.equal(wal.zeros.bytes, before);
  }
});

test('without fallocate: each segment is zeroed once, and in full before its cut', () => {
  const wal = newWal();
  const firstBytes = wal.zeros.bytes;
  assert.ok(firstBytes <= SEGMENT_BYTES);
  const lastIndex = wal.append(2.25 * SEGMENT_BYTES);
  assert.equal(wal.files.list(WAL).length, 3);
  assert.equal(wal.zeros.bytes - firstBytes, 2 * SEGMENT_BYTES);
  assert.equal(wal.reopen().entries.length, lastIndex);
});

test('fallocate fails halfway -> the reserved part is freed', () => {
  const wal = newWal(MIB);
  wal.append(MIB / 4);
  assert.ok(wal.files.trace.includes(`preallocate ${WAL}/0.tmp`));
  assert.equal(wal.files.list(WAL).length, 1);
});
