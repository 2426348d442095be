import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type LogSnapshotPorts,
  LogSnapshots,
} from '../../../../../src/member/runtime/state/log-snapshots.ts';
import { ConfState } from '../../../../../src/pb/index.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';

const OPTIONS = {
  sendsOlderEntries: false,
  snapshotCount: 100,
  snapshotCatchupEntries: 50,
  logBytesMax: 1 << 20,
  maxWals: 0,
  maxSnapshots: 0,
};

/** Takes a snapshot every 100 entries. `compacted` records the raft log compactions. */
function setUp(options = OPTIONS) {
  const compacted: number[] = [];
  const raft = {
    logBytes: 0,
    firstIndex: 1,
    pendingSnapshotIndex: Infinity,
    replicatedIndex: Infinity,
    compactIndexToFit: (_bytes: number) => 0,
    compact: (index: number) => compacted.push(index),
  };
  const ports = {
    raft,
    log: { saveSnapshot: (_: unknown, done: () => void) => done() },
    buffer: { flush: () => Promise.resolve() },
    cluster: { members: [], removed: [], version: '3.5.0' },
    logger: new RecordingLogger(),
    fatal: (error: unknown) => assert.fail(String(error)),
  };
  const snapshots = new LogSnapshots(options, 100, ports as unknown as LogSnapshotPorts);
  const make = async (index: number): Promise<void> => {
    snapshots.make({ index, term: 2, confState: ConfState.create({}) });
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { snapshots, compacted, make };
}

describe('snapshots', () => {
  it('a snapshot after snapshotCount entries -> keeps snapshotCatchupEntries for slow followers', async () => {
    const { snapshots, compacted, make } = setUp();
    assert.deepEqual([snapshots.isDue(200), snapshots.isDue(201)], [false, true]);
    await make(201);
    assert.deepEqual([compacted, snapshots.catchUpFloor], [[151], 151]);
  });

  it('NODE-I15: a forced snapshot -> is due once, at the next entry, and keeps no catch-up entries', async () => {
    const { snapshots, compacted, make } = setUp({ ...OPTIONS, sendsOlderEntries: true });
    snapshots.force();
    assert.deepEqual([snapshots.isDue(100), snapshots.isDue(101)], [false, true]);
    await make(101);
    assert.deepEqual(compacted, [101]);
    assert.equal(snapshots.isDue(102), false);
    await make(300);
    assert.equal(snapshots.catchUpFloor, 101);
  });

  it('NODE-I15: forced during a snapshot -> a second snapshot follows', async () => {
    const { snapshots, compacted, make } = setUp();
    const making = make(201);
    snapshots.force();
    assert.equal(snapshots.isDue(202), false);
    await making;
    assert.equal(snapshots.isDue(202), true);
    await make(202);
    assert.deepEqual(compacted, [151, 202]);
  });
});
