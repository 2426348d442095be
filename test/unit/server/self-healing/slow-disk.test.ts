import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { TaskPorts } from '../../../../src/server/member/task-ports.ts';
import { SlowDisk } from '../../../../src/server/self-healing/slow-disk.ts';
import { RecordingLogger } from '../../../support/recording-logger.ts';

/** A leader that never steps down, and two followers with the given fsync latencies. */
function leaderWithFollowers(...othersMs: [number, number]) {
  const syncsMs: number[] = [];
  const moves: bigint[] = [];
  const member = {
    conditions: {},
    leaderPriority: { hasSlowDisk: false },
    clock: { monotonicMs: () => 500 * syncsMs.length },
    health: {
      disk: { syncsMs },
      peers: new Map(othersMs.map((syncMs, id) => [BigInt(id), { report: { syncMs } }])),
      isSynced: () => true,
    },
    cluster: { localId: 2n, members: [0n, 1n, 2n].map((id) => ({ id, name: `m${id}` })) },
    raft: {
      isLeader: true,
      committedIndex: 1,
      lastIndex: 1,
      status: { id: 2n, persistedIndex: 1, progressOf: () => ({ match: 1 }) },
    },
    moveLeader: (to: bigint, done: () => void) => [moves.push(to), done()],
  };
  const ports = {
    member,
    peers: { activeSince: () => 0 },
    logger: new RecordingLogger(),
  };
  const disk = new SlowDisk(100, ports as unknown as TaskPorts);
  const sync = async (ms: number, times: number) => {
    for (let at = 0; at < times; at++) {
      syncsMs.push(ms);
      await disk.run();
    }
  };
  return { member, disk, moves, sync };
}

describe('a leader with a slow disk', () => {
  it('only a long stall transfers leadership, to the fastest disk, once a minute', async () => {
    const { disk, moves, sync } = leaderWithFollowers(20, 2);
    for (const ms of [300, 1, 300]) await sync(ms, 3);
    assert.deepEqual(moves, []);
    await sync(300, 120);
    assert.deepEqual(moves, [1n]);
    await sync(1, 1);
    assert.equal(disk.isSlow, false);
  });

  it('priority does not return leadership while it could not be transferred again', async () => {
    const { member, sync } = leaderWithFollowers(20, 2);
    await sync(300, 4);
    await sync(1, 119);
    assert.equal(member.leaderPriority.hasSlowDisk, true);
    await sync(1, 1);
    assert.equal(member.leaderPriority.hasSlowDisk, false);
  });

  it('no peer has a clearly faster disk -> an error, and no transfer', async () => {
    const { moves, sync } = leaderWithFollowers(60, 300);
    await assert.rejects(sync(300, 4), /no up-to-date voter/);
    assert.deepEqual(moves, []);
  });
});
