import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CompactionLog } from '../../../../../src/member/runtime/state/compaction-report.ts';
import type { StateSize } from '../../../../../src/member/runtime/state/state-size.ts';
import type { FinishedCompaction } from '../../../../../src/mvcc/index.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { ManualTime } from '../../../../support/peer/manual-time.ts';

describe('compaction log', () => {
  it("a compaction -> is reported to the meters, and logged with etcd's message", () => {
    const clock = new ManualTime();
    const logger = new RecordingLogger();
    const calls: (FinishedCompaction | string)[] = [];
    const meters = {
      began: () => calls.push('began'),
      slice: (part: string, work: () => void) => {
        calls.push(part);
        work();
      },
      ended: (compaction: FinishedCompaction) => calls.push(compaction),
    };
    const report = new CompactionLog({ meters, clock, logger });
    report.began();
    report.slice('rows', () => clock.advance(1500));
    const compaction = { revision: 4, removedRows: 3, hash: 0xd6353c8d };
    report.ended(compaction, { totalBytes: 20_480, inUseBytes: 16_384 } as StateSize);
    assert.deepEqual(calls, ['began', 'rows', compaction]);
    assert.deepEqual(logger.lines, [
      {
        level: 'info',
        message: 'finished scheduled compaction',
        fields: {
          'compact-revision': 4,
          took: '1.5s',
          'number-of-keys-compacted': 3,
          hash: 3_593_813_133,
          'current-db-size-bytes': 20_480,
          'current-db-size': '20 kB',
          'current-db-size-in-use-bytes': 16_384,
          'current-db-size-in-use': '16 kB',
        },
      },
    ]);
  });
});
