import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { planMemory } from '../../../../../src/member/config/memory-plan.ts';
import {
  headroomOf,
  ReplayBudget,
} from '../../../../../src/member/runtime/catch-up/replay-budget.ts';
import { Entry } from '../../../../../src/pb/index.ts';

const MIB = 1 << 20;

/** Why a follower with this memory budget gets a snapshot of `snapshotMib`, and not the entries. */
function excess(
  count: number,
  bytes: number,
  snapshotMib: number,
  [memoryMib = 2048, indexMib = 0]: number[] = [],
) {
  const cgroup = { maxBytes: Infinity, highBytes: Infinity };
  const { plan } = planMemory({ flagBytes: memoryMib * MIB, cgroup, goMemLimit: undefined });
  const headroom = headroomOf(plan, { indexBytes: indexMib * MIB, quotaFreeBytes: Infinity });
  const budget = new ReplayBudget(snapshotMib * MIB, headroom);
  // A membership change is not decoded.
  const entry = Entry.create({ type: 1, index: 1, data: new Uint8Array(bytes) });
  for (let left = count; left > 0 && budget.add(entry);) left--;
  return budget.excess;
}

describe('CATCHUP-I3 replay budget', () => {
  it('12,000 entries of 6 kB, and a database of 600 MiB -> replayed', () => {
    assert.equal(excess(12_000, 6000, 600), undefined);
    assert.equal(excess(12_000, 6000, 600, [512]), undefined);
  });

  it('700,000 tiny entries that are smaller than the database -> a snapshot', () => {
    assert.equal(excess(700_000, 40, 100), 'a snapshot is quicker');
  });

  it("more entries or data than the follower's memory holds -> a snapshot", () => {
    const reason = "they may exceed the follower's memory budget";
    assert.equal(excess(100_000, 40, 4000, [512]), undefined);
    assert.equal(excess(100_000, 40, 4000, [256]), reason);
    assert.equal(excess(100_000, 40, 4000, [512, 200]), reason);
    assert.equal(excess(12_000, 6000, 4000, [128]), reason);
  });
});
