import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeBatch, entriesBefore } from '../../../src/wal/index.ts';
import {
  appendEach,
  entry,
  hardState,
  newLog,
  WAL,
  walSnapshot,
} from '../../support/wal-fixture.ts';

function indexesBefore({ files }: ReturnType<typeof newLog>, index: number, term: number) {
  return entriesBefore({ files, directory: WAL, start: { index, term } }).map((one) => one.index);
}

test('entriesBefore: local snapshot -> the entries up to it; none if the term differs', () => {
  const log = newLog();
  appendEach(log.writer, 1, 4);
  log.writer.saveSnapshot(walSnapshot(3));
  assert.deepEqual(indexesBefore(log, 3, 1), [1, 2, 3]);
  assert.deepEqual(indexesBefore(log, 3, 2), []);
});

test("entriesBefore: entries superseded by a leader's snapshot -> omitted", () => {
  const log = newLog();
  log.writer.append([encodeBatch([entry(1, 1), entry(2, 1)], hardState(1, 0))]);
  log.writer.saveSnapshot(walSnapshot(2, 2));
  log.writer.append([encodeBatch([entry(3, 2), entry(4, 2)], hardState(2, 4))]);
  log.writer.saveSnapshot(walSnapshot(4, 2));
  assert.deepEqual(indexesBefore(log, 4, 2), [3, 4]);
});

test('entriesBefore: --force-new-cluster has replaced entries in a later segment -> its entries', () => {
  const { files, writer } = newLog();
  appendEach(writer, 1, 2);
  for (let index = 3; index < 200; index++) writer.append([encodeBatch([entry(index)])]);
  assert.ok(files.list(WAL).filter((name) => name.endsWith('.wal')).length > 1);
  writer.append([encodeBatch([entry(3, 1, 'forced')], hardState(1, 3))]);
  writer.saveSnapshot(walSnapshot(3));
  const found = entriesBefore({ files, directory: WAL, start: { index: 3, term: 1 } });
  assert.deepEqual(found, [entry(1), entry(2), entry(3, 1, 'forced')]);
});
