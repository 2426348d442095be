import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOBODY } from '../../../../src/auth/index.ts';
import type { LoggedRequest } from '../../../../src/member/apply/requests.ts';
import { ApplyMeters, RangeMeters } from '../../../../src/member/meters/apply-meters.ts';
import { MvccError } from '../../../../src/mvcc/index.ts';
import { PutResponse } from '../../../../src/pb/index.ts';

const ignored = (): void => undefined;
/** An entry of that kind; its content does not matter here. */
const entry = (kind: LoggedRequest['kind']): LoggedRequest =>
  ({ kind, request: {}, id: 1n, identity: NOBODY }) as LoggedRequest;
const done = { response: PutResponse.create() };
const failure = (code: 'MVCC_COMPACTED' | 'MVCC_KEY_NOT_FOUND') => ({
  error: new MvccError(code, 'no'),
});

describe('ApplyMeters', () => {
  it('labels durations by operation and success; MVCC_COMPACTED is a success', () => {
    const meters = new ApplyMeters(100, ignored);
    assert.deepEqual(meters.durations(), []);
    meters.ended(entry('put'), done, { sinceMs: 1000, nowMs: 1000.05 });
    meters.ended(entry('put'), failure('MVCC_KEY_NOT_FOUND'), { sinceMs: 2000, nowMs: 2000.15 });
    meters.ended(entry('compaction'), failure('MVCC_COMPACTED'), { sinceMs: 3000, nowMs: 3001 });
    meters.ended(entry('authStatus'), done, { sinceMs: 4000, nowMs: 4001 });
    const seen = meters.durations().map(({ labels, histogram }) => ({
      ...labels,
      buckets: histogram.cumulativeCounts().slice(0, 2),
      count: histogram.count,
    }));
    const version = 'v3';
    assert.deepEqual(seen, [
      { op: 'Put', success: 'false', version, buckets: [0, 1], count: 1 },
      { op: 'Put', success: 'true', version, buckets: [1, 1], count: 1 },
      { op: 'Compaction', success: 'true', version, buckets: [0, 0], count: 1 },
      { op: 'unknown', success: 'true', version, buckets: [0, 0], count: 1 },
    ]);
  });

  it('an apply longer than the warning duration is counted and reported as slow', () => {
    const reported: number[] = [];
    const meters = new ApplyMeters(100, (_request, _outcome, tookMs) => reported.push(tookMs));
    for (const [at, tookMs] of [99, 100, 101].entries()) {
      const sinceMs = at * 1000;
      meters.ended(entry('put'), done, { sinceMs, nowMs: sinceMs + tookMs });
    }
    assert.equal(meters.slow, 1);
    assert.deepEqual(reported, [101]);
  });
});

describe('ApplyMeters: entries applied in one batch', () => {
  it('each entry is timed from the end of the previous entry', () => {
    const meters = new ApplyMeters(100, ignored);
    for (const nowMs of [60, 120, 230]) meters.ended(entry('put'), done, { sinceMs: 0, nowMs });
    assert.equal(meters.slow, 1);
  });
});

describe('RangeMeters', () => {
  it('labels range durations by success', () => {
    const meters = new RangeMeters();
    assert.deepEqual(meters.durations(), []);
    meters.ended(true, 0.05);
    meters.ended(true, 101);
    meters.ended(false, 1);
    assert.deepEqual(
      meters.durations().map(({ labels, histogram }) => [labels['success'], histogram.count]),
      [
        ['false', 1],
        ['true', 2],
      ],
    );
  });
});
