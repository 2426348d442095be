/**
 * A follower applies entries while its WAL hangs and its backend works. Then the WAL resumes. The
 * power fails, or a call does, at each disk call of both phases: the next start must succeed.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CompactionRequest, Message, MessageType, Snapshot } from '../../src/pb/index.ts';
import { PowerLossError } from '../sim/memory-file-system.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { AMPLE_SPACE } from '../sim/sim-row-files.ts';
import { assertEqual, call, writeMany } from '../support/server/installs.ts';
import { MemberPair } from '../support/server/member-pair.ts';

const SNAPSHOTS = {
  snapshotCount: 20,
  snapshotCatchupEntries: 30,
  logBytesMax: 1 << 20,
  maxWals: 2,
  maxSnapshots: 2,
};

/** Each starts work that would make applied state durable, and must not wait for it. */
const OPERATIONS: Record<string, (pair: MemberPair) => Promise<void> | void> = {
  'a log snapshot': (pair) => writeMany(pair, 22),
  'a compaction and a defragmentation': async (pair) => {
    const revision = pair.leader.member.store.currentRevision;
    await call(pair, '/etcdserverpb.KV/Compact', CompactionRequest, { revision });
    await pair.caughtUp();
    pair.follower.member.defragment().catch(() => undefined);
  },
  'a stop': ({ follower }) => void follower.member.stop().catch(() => undefined),
  "the leader's snapshot": async (pair) => {
    pair.isCut = true;
    await writeMany(pair, 70);
    await pair.pass(500);
    pair.isCut = false;
  },
  'a resync': async (pair) => {
    const { leader, follower } = pair;
    const { id: from, term } = leader.member.raft;
    const fields = { type: MessageType.MsgSnap, from, to: follower.identity.id, term };
    follower.member.raft.resync.expect(from);
    pair.carry(leader, Message.create({ ...fields, snapshot: Snapshot.create() }));
    await pair.pass(0);
  },
};

async function start(): Promise<MemberPair> {
  const pair = await MemberPair.start(1, { snapshots: SNAPSHOTS }, AMPLE_SPACE);
  await writeMany(pair, 8);
  await pair.pass(500);
  return pair;
}

async function hang(pair: MemberPair, name: string): Promise<void> {
  const { log, member } = pair.follower;
  log.isStalled = true;
  await writeMany(pair, 8);
  await pair.caughtUp();
  assert.equal(member.raft.appliedIndex - member.raft.status.persistedIndex, 8);
  await OPERATIONS[name]?.(pair);
  await pair.pass(500);
}

async function run(pair: MemberPair, name: string): Promise<void> {
  await hang(pair, name);
  pair.follower.log.isStalled = false;
  await pair.pass(1000);
}

async function restart(pair: MemberPair, seed: number): Promise<void> {
  pair.isCut = false;
  pair.follower.losePower(new SeededRandom(seed));
  pair.follower.fatals.length = 0;
  await pair.follower.start();
  await writeMany(pair, 3);
  await assertEqual(pair);
}

async function countCalls(name: string): Promise<number> {
  const pair = await start();
  const { files } = pair.follower.disks;
  const before = files.calls;
  await run(pair, name);
  assert.deepEqual(pair.follower.fatals, []);
  return files.calls - before;
}

for (const name of Object.keys(OPERATIONS)) {
  describe(`crash: ${name} while the follower is ahead of its WAL`, () => {
    it('NODE-I1, WB-I10: power loss during the hang, or at any call -> it restarts and catches up', async (t) => {
      const hung = await start();
      await hang(hung, name);
      await restart(hung, 0);
      const calls = await countCalls(name);
      for (let count = 0; count < calls; count++) {
        const pair = await start();
        pair.follower.disks.files.losePowerAfter(count);
        await assert.rejects(run(pair, name), PowerLossError, `call ${count}`);
        await restart(pair, count);
      }
      t.diagnostic(`${calls} points`);
    });

    it('NODE-I1: the hung write fails -> the backend is not written, and a stop completes', async () => {
      const pair = await start();
      const { follower } = pair;
      await hang(pair, name);
      follower.disks.files.failCall(1, 'FILE_IO');
      follower.log.isStalled = false;
      await pair.pass(1000);
      assert.match(follower.disks.files.refused.join(), /member\/wal/);
      await pair.settled(follower.member.stop().catch(() => undefined));
      await restart(pair, 1);
    });
  });
}
