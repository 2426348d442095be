import assert from 'node:assert/strict';
import { it } from 'node:test';
import { REVISION_KEY_BYTES } from '../../../../src/mvcc/backend/revision-key.ts';
import { SupersededBytes } from '../../../../src/mvcc/index/superseded-bytes.ts';

it('a compaction is never underestimated, and overestimated by at most 1% of the history', () => {
  const superseded = new SupersededBytes();
  const totals = [0];
  let compacted = 0;
  for (let revision = 1; revision <= 200_000; revision++) {
    let total = totals.at(-1) as number;
    for (let row = 0; row < revision % 3; row++) {
      superseded.add(revision, revision % 101);
      total += REVISION_KEY_BYTES + (revision % 101);
    }
    totals.push(total);
    if (revision % 20_000 !== 0) continue;
    const historyBytes = total - (totals[compacted] as number);
    compacted += 15_001;
    const excess = superseded.compact(compacted) - (totals[compacted] as number);
    assert.ok(excess >= 0 && excess <= historyBytes / 100, `${excess} of ${historyBytes} bytes`);
  }
  assert.equal(superseded.compact(200_000), totals.at(-1));
});
