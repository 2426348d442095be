import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ZEROED_STEP_BYTES } from '../../../src/wal/first-segment.ts';
import { createWal, encodeBatch, readWal } from '../../../src/wal/index.ts';
import { WalWriter } from '../../../src/wal/wal-writer.ts';
import { RecordingLogger } from '../../support/fakes/recording-logger.ts';
import { entry, FIRST_SEGMENT, METADATA, memoryFiles, WAL } from '../../support/wal-fixture.ts';

const SEGMENT_BYTES = 3.5 * ZEROED_STEP_BYTES;

function newWal() {
  const files = memoryFiles();
  const options = { files, logger: new RecordingLogger(), segmentBytes: SEGMENT_BYTES };
  const position = createWal({ ...options, directory: WAL, metadata: METADATA });
  return { files, writer: new WalWriter(options, position) };
}

test('first segment: zeros are written once per step, over no record, and within the segment', () => {
  const { files, writer } = newWal();
  const start = files.trace.length;
  const written = Array.from({ length: 85 }, (_, at) => entry(at + 1, 1, 'x'.repeat(10_001)));
  for (const one of written) writer.append([encodeBatch([one])]);
  assert.equal(files.trace.slice(start).filter((call) => call.startsWith('preallocate')).length, 3);
  assert.equal(files.stat(FIRST_SEGMENT)?.sizeBytes, SEGMENT_BYTES);
  const read = readWal({ files, directory: WAL, start: { index: 0, term: 0 } });
  assert.deepEqual(read.entries, written);
});

test('first segment: barely used -> the second is not prepared yet', () => {
  const { writer } = newWal();
  writer.append([encodeBatch([entry(1)])]);
  assert.equal(writer.prepareNext(), false);
  writer.append([encodeBatch([entry(2, 1, 'x'.repeat(SEGMENT_BYTES / 64))])]);
  assert.equal(writer.prepareNext(), true);
});
