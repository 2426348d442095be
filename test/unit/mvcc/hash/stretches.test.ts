import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { crc32c, RunningCrc32c } from '../../../../src/base/crc32c.ts';
import { revisionKey } from '../../../../src/mvcc/backend/revision-key.ts';
import { Stretches } from '../../../../src/mvcc/hash/stretches.ts';

const ROWS = Array.from({ length: 1000 }, (_, main) => {
  const value = new Uint8Array(main % 50).fill(main);
  return { main, sub: 0, tombstone: false, rowKey: revisionKey(main, 0), value };
});
const CRC = ROWS.reduce((crc, { rowKey, value }) => crc32c(value, crc32c(rowKey, crc)), 0);

function empty(stretchRowsMin: number): Stretches {
  return new Stretches({ rowBytes: 0, rows: 0, stretchRowsMin });
}

function ofRows(stretchRowsMin: number): Stretches {
  const stretches = empty(stretchRowsMin);
  for (const row of ROWS) stretches.addRow(row);
  return stretches;
}

describe('the checksum of stretches', () => {
  it('is the CRC of the rows, however they were split, reused or merged', () => {
    assert.equal(empty(1).checksum(), 0);
    for (const rowsMin of [1, 7, 1000]) {
      const first = ofRows(rowsMin);
      assert.deepEqual([first.checksum(), first.checksum()], [CRC, CRC]);
      const next = empty(100);
      for (const run of first.intactRuns()) for (const one of run.stretches) next.addStretch(one);
      assert.equal(next.checksum(), CRC);
    }
  });

  it('takes one step, since a large store has tens of thousands', (t) => {
    const stretches = ofRows(1);
    const digests = t.mock.method(RunningCrc32c.prototype, 'digest');
    stretches.checksum();
    assert.equal(digests.mock.callCount(), 1);
  });
});
