import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  StateRepair,
  type StateRepairPorts,
} from '../../../../src/features/self-healing/state-repair.ts';
import {
  afterComparison,
  afterSnapshot,
  TRUSTED,
} from '../../../../src/member/runtime/divergence/verdict.ts';

const ignore = (): void => undefined;
const INTERVAL_MS = 1000;
const [OWN, LEADER, MAJORITY_HASH] = [1n, 2n, 7];

/** A follower whose hash differs from its two peers', even after it has installed their state. */
function outvotedMember(intervalMs = INTERVAL_MS) {
  const world = { nowMs: 0, hash: 8 };
  const savedAtMs: number[] = [];
  let onReplaced = ignore;
  const members = [OWN, LEADER, 3n].map((id) => ({ id }));
  const verdict = { current: TRUSTED, setAutoRepair: ignore, load: ignore };
  const serves = () => verdict.current.state === 'trusted';
  const compareHashes = () => {
    const isConfirmed = world.hash === MAJORITY_HASH;
    const [agreeing, differing] = isConfirmed ? [[LEADER, 3n], []] : [[], [LEADER, 3n]];
    const comparison = {
      isConfirmed,
      agreeing,
      differing,
      differingVoters: differing,
      outvotedBy: differing,
      donors: differing,
      voters: [OWN, LEADER, 3n],
      evidence: 'hashes' as const,
      sightings: new Map(),
      hashes: new Map(),
    };
    verdict.current = afterComparison(verdict.current, comparison);
    return comparison;
  };
  const member = {
    clock: { monotonicMs: () => world.nowMs },
    events: {
      stateReplaced: { observe: (listener: () => void) => (onReplaced = listener) },
      servingChanged: { observe: ignore },
    },
    cluster: { members, member: (id: bigint) => members[Number(id) - 1] },
    raft: { id: OWN, leader: LEADER, resync: { cancel: ignore, expect: ignore } },
    stateSnapshot: () => ({ close: ignore }),
    alarms: { list: () => [], isActive: () => false },
    divergence: { compareHashes },
    verdict,
    health: { stateCondition: {} },
  };
  const ports = {
    member,
    provenance: { save: ignore, isCopy: () => false },
    logger: { info: ignore, warn: ignore, error: ignore },
    callPeer: () => {
      verdict.current = afterSnapshot(verdict.current, true);
      onReplaced();
    },
    putAside: () => savedAtMs.push(world.nowMs),
  };
  const repair = new StateRepair(intervalMs, ports as unknown as StateRepairPorts);
  const runFor = async (durationMs: number): Promise<void> => {
    const endMs = world.nowMs + durationMs;
    for (; world.nowMs < endMs; world.nowMs += repair.intervalMs) await repair.run();
  };
  return { world, savedAtMs, runFor, serves };
}

describe('a repair that does not help', () => {
  it('is repeated after growing pauses', async () => {
    const { savedAtMs, runFor } = outvotedMember();
    await runFor(100_000);
    assert.deepEqual(savedAtMs, [0, 250, 2250, 10_250, 42_250]);
  });

  it('the cause goes away -> serves within an interval, and repairs a new fault at once', async () => {
    const { world, savedAtMs, runFor, serves } = outvotedMember();
    await runFor(50_000);
    assert.equal(serves(), false);
    world.hash = MAJORITY_HASH;
    await runFor(INTERVAL_MS);
    assert.equal(serves(), true);
    world.hash++;
    await runFor(INTERVAL_MS);
    assert.ok(savedAtMs.length > 5);
  });

  it('with a long interval -> the comparisons after each repair begin at a short one', async () => {
    const { world, savedAtMs, runFor, serves } = outvotedMember(600_000);
    await runFor(43_000);
    assert.equal(savedAtMs.length, 5);
    world.hash = MAJORITY_HASH;
    await runFor(1000);
    assert.equal(serves(), true);
  });
});
