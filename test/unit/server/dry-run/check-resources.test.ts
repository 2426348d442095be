import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkDiskSpace, checkMemory } from '../../../../src/server/dry-run/check-resources.ts';
import { Report } from '../../../../src/server/dry-run/report.ts';

const SIZE = { rowBytes: 1e9, revisions: 2e6, keys: 1e6, keyBytes: 60e6, deletions: 0, leases: 0 };

it('dry run: too little disk or memory is an error, and less memory than advised a warning', () => {
  const levels: string[] = [];
  const report = new Report((line) => levels.push(line.split(' ')[0] ?? ''));
  for (const freeBytes of [2e9, 1e9]) checkDiskSpace(SIZE, freeBytes, report);
  for (const bytes of [1e9, 5e8, 1e8])
    checkMemory(SIZE, { indexBytesMax: bytes, budgetBytes: bytes, source: 'cgroup' }, report);
  assert.deepEqual(levels, ['ok', 'error', 'ok', 'warning', 'error']);
});
