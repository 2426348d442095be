import assert from 'node:assert/strict';
import { it } from 'node:test';
import { UsageReports } from '../../../../../src/member/runtime/tasks/usage-reports.ts';
import { StoreHarness, turn } from '../../../../support/core/mvcc/store-harness.ts';

it('write rates cover five minutes, but nothing compacted, and during NOSPACE the time before it', async (t) => {
  const harness = await StoreHarness.open();
  t.after(() => harness.close());
  const now = { ms: 0, isFull: false };
  const reports = new UsageReports('m', {
    store: harness.store,
    size: { totalBytes: 1e6, inUseBytes: 1e6 },
    quota: { bytes: -1 },
    alarms: { isActive: () => now.isFull },
    clock: { monotonicMs: () => now.ms },
  } as never);
  const after = async (intervals: number) => {
    for (let i = 0; i < intervals; i++) {
      reports.run();
      if (!now.isFull) harness.put('k', '');
      now.ms += reports.intervalMs;
    }
    const report = await reports.scan(new Uint8Array(), { cancelled: false }).report;
    assert.ok(!(report instanceof Error));
    return [report.rows[0]?.recentWrites, report.recentMs, report.isBeforeAlarm];
  };
  assert.deepEqual(await after(0), [0, 0, false]);
  assert.deepEqual(await after(100), [30, 300_000, false]);
  harness.compact(harness.store.currentRevision - 5);
  do {
    const report = await reports.scan(Buffer.from('k'), { cancelled: false }).report;
    assert.ok(!(report instanceof Error) && report.outsideBytes === 0);
    await turn();
  } while (harness.store.tasks.length > 0);
  assert.deepEqual(await after(0), [5, 50_000, false]);
  now.isFull = true;
  assert.deepEqual(await after(100), [5, 50_000, true]);
  now.isFull = false;
  assert.deepEqual(await after(2), [2, 20_000, false]);
});

it('a compaction during the report -> it is noted, adds nothing outside the prefix, and voids the rates', async (t) => {
  const harness = await StoreHarness.open();
  t.after(() => harness.close());
  const { store } = harness;
  let nowMs = 0;
  const reports = new UsageReports('m', {
    store,
    size: { totalBytes: 1e7, inUseBytes: 1e7 },
    quota: { bytes: 2e7 },
    alarms: { isActive: () => false },
    clock: { monotonicMs: () => nowMs++ },
  } as never);
  reports.run();
  harness.put('other', 'v');
  const outsideBytes = store.rowBytes;
  for (let i = 0; i < 20_000; i++) harness.put(`k${i % 10_000}`, 'v');
  const scan = reports.scan(Buffer.from('k'), { cancelled: false });
  await turn();
  harness.compact(store.currentRevision);
  const report = await scan.report;
  assert.ok(!(report instanceof Error));
  assert.ok((report.rows[0]?.historyRevisions ?? Infinity) < 10_000);
  const expected = { outsideBytes, isCompacting: true, recentMs: 0, quotaBytes: 2e7 };
  assert.deepEqual(report, { ...report, ...expected });
});
