import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RequestMeters } from '../../../../src/member/meters/request-meters.ts';
import { readDurations } from '../../../../src/server/request-log/read-durations.ts';
import { endedCall } from '../../../support/server/ended-call.ts';

const seen = (meters: RequestMeters): unknown[] =>
  meters.durations().map(({ labels, histogram }) => [labels, histogram.count, histogram.sum]);

describe('RequestMeters', () => {
  it("labels durations by etcd's request type and by success", () => {
    const meters = new RequestMeters();
    assert.deepEqual(seen(meters), []);
    meters.ended('put', true, 1000);
    meters.ended('put', true, 500);
    meters.ended('put', false, 7000);
    meters.ended('authStatus', true, 1000);
    assert.deepEqual(seen(meters), [
      [{ success: 'false', type: 'Put' }, 1, 7],
      [{ success: 'true', type: 'Put' }, 2, 1.5],
      [{ success: 'true', type: 'AuthStatus' }, 1, 1],
    ]);
  });
});

describe('the durations of reads', () => {
  it('only ranges and read-only txns are recorded, timed from their arrival', () => {
    const meters = new RequestMeters();
    const failure = { code: 'OutOfRange', message: 'compacted' } as const;
    readDurations(meters)(
      [
        endedCall({ reads: 'range', startMs: 1000 }),
        endedCall({ reads: 'range', startMs: 2000, failure }),
        endedCall({ reads: 'txn', startMs: 2500 }),
        endedCall({}),
      ],
      3000,
    );
    assert.deepEqual(seen(meters), [
      [{ success: 'false', type: 'Range' }, 1, 1],
      [{ success: 'true', type: 'Range' }, 1, 2],
      [{ success: 'true', type: 'ReadonlyTxn' }, 1, 0.5],
    ]);
  });
});
