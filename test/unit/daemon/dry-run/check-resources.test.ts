import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkDiskSpace, checkMemory } from '../../../../src/daemon/dry-run/check-resources.ts';
import { DistinctKeys } from '../../../../src/daemon/dry-run/distinct-keys.ts';
import { Report } from '../../../../src/daemon/dry-run/report.ts';

const SIZE = {
  rowBytes: 1e9,
  revisions: 2e6,
  keys: 1e6,
  keyBytes: 60e6,
  deletions: 0,
  leases: 0,
  distinct: { count: 1e6, bytes: 60e6 },
};

it('dry run: too little disk or memory is an error, and less memory than advised a warning', () => {
  const levels: string[] = [];
  const report = new Report((line) => levels.push(line.split(' ')[0] ?? ''));
  for (const freeBytes of [2e9, 1e9]) checkDiskSpace(SIZE, freeBytes, report);
  for (const bytes of [1e9, 5e8, 1e8])
    checkMemory(SIZE, { indexBytesMax: bytes, budgetBytes: bytes, source: 'cgroup' }, report);
  assert.deepEqual(levels, ['ok', 'error', 'ok', 'warning', 'error']);
});

it('dry run: a recreated key counts once, also beyond the sample and beside a few long keys', () => {
  const distinct = new DistinctKeys();
  const add = (count: number, length: number): void => {
    for (let at = 0; at < count; at++) distinct.add(Buffer.from(`${at}`.padEnd(length, 'x')));
  };
  for (const _ of [1, 2]) add(1000, 10);
  assert.deepEqual(distinct.estimate(), { count: 1000, bytes: 10_000 });
  add(20, 100_000);
  for (const _ of [1, 2]) add(200_000, 10);
  const { count, bytes } = distinct.estimate();
  assert.ok(Math.abs(count / 200_020 - 1) < 0.02, `${count} keys`);
  assert.ok(Math.abs(bytes / 4e6 - 1) < 0.02, `${bytes} bytes`);
});
