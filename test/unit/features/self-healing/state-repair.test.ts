import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  StateRepair,
  type StateRepairPorts,
} from '../../../../src/features/self-healing/state-repair.ts';

const ignore = (): void => undefined;
const INTERVAL_MS = 1000;
const [OWN, LEADER, MAJORITY_HASH] = [1n, 2n, 7];
const REPORT = {
  history: '',
  isOutvoted: false,
  mountPoints: {},
  isCopy: false,
  isTrusted: true,
  term: 1,
  appliedIndex: 5,
  revision: 5,
  nonces: [],
};

/** A follower whose hash differs from its two peers', even after it has installed their state. */
function outvotedMember(intervalMs = INTERVAL_MS) {
  const world = { nowMs: 0, hash: 8, leader: LEADER, mayTransfer: true, transfers: 0 };
  const savedAtMs: number[] = [];
  let replaceState = ignore;
  let rejection: string | undefined;
  const members = [OWN, LEADER, 3n].map((id) => ({ id }));
  const member = {
    clock: { monotonicMs: () => world.nowMs },
    events: {
      stateReplaced: { on: (listener: () => void) => (replaceState = listener) },
      servingChanged: { on: ignore },
    },
    cluster: { localId: OWN, members, member: (id: bigint) => members[Number(id) - 1] },
    raft: {
      id: OWN,
      appliedIndex: 5,
      resync: { cancel: ignore, expect: ignore },
      get leader() {
        return world.leader;
      },
      get isLeader() {
        return world.leader === OWN;
      },
    },
    leadership: {
      request: () => {
        world.transfers++;
        if (world.mayTransfer) world.leader = LEADER;
      },
    },
    store: {
      currentRevision: 5,
      scanHashKv: () => ({ hash: world.hash, compactRevision: 0, isComparable: true }),
    },
    stateSnapshot: () => ({ close: ignore }),
    alarms: { list: () => [], isActive: () => false },
    divergence: {},
    health: { stateCondition: { set: (_source: string, why?: string) => (rejection = why) } },
  };
  const record = { isOutvoted: false, dissenters: [], copyIndex: 0 };
  const ports = {
    member,
    provenance: { record, save: ignore, update: (part: object) => Object.assign(record, part) },
    logger: { info: ignore, warn: ignore, error: ignore },
    askPeers: () =>
      members.slice(1).map(({ id }) => ({ id, hash: { hash: MAJORITY_HASH, compactRevision: 0 } })),
    callPeer: (_peer: unknown, request: string) =>
      request === 'report' ? JSON.stringify(REPORT) : replaceState(),
    putAside: () => savedAtMs.push(world.nowMs),
  };
  const repair = new StateRepair(intervalMs, ports as unknown as StateRepairPorts);
  const runFor = async (durationMs: number): Promise<void> => {
    const endMs = world.nowMs + durationMs;
    for (; world.nowMs < endMs; world.nowMs += repair.intervalMs) await repair.run();
  };
  return { world, savedAtMs, runFor, serves: () => rejection === undefined };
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

  it('elected during the pause -> transfers leadership at once, and saves no copy', async () => {
    const { world, savedAtMs, runFor } = outvotedMember();
    await runFor(50_000);
    world.leader = OWN;
    await runFor(1);
    assert.deepEqual([world.leader, savedAtMs.length], [LEADER, 5]);
  });

  it('that transfer fails -> it is repeated after each comparison, not at each run', async () => {
    const { world, runFor } = outvotedMember();
    await runFor(50_000);
    Object.assign(world, { leader: OWN, mayTransfer: false });
    await runFor(4 * INTERVAL_MS);
    assert.equal(world.transfers, 4);
  });
});
