/** Writes must be durable before they are acknowledged. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MemberAddRequest } from '../../../../../src/pb/index.ts';
import { LOG_COMMANDS_MAX, readWal } from '../../../../../src/wal/index.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import type { FakeUnaryCall } from '../../../../support/server/fake-calls.ts';
import { put, range } from '../../../../support/server/requests.ts';

describe('member node: durability', () => {
  it('NODE-I1: reads while a write waits for fsync -> the write is not acknowledged early', async () => {
    const sim = new SimMember(1);
    await sim.start();
    sim.log.isStalled = true;
    const write = put(sim, 'a', '1');
    // Each read produces a Ready with nothing to persist, after the Ready that is being written.
    const reads: FakeUnaryCall[] = [];
    for (let i = 0; i < 5; i++) {
      reads.push(range(sim, 'a'));
      await sim.pass(50);
    }
    assert.equal(write.isOver, false, 'not acknowledged before the fsync');
    assert.equal(sim.member.raft.appliedIndex, sim.member.raft.committedIndex);
    sim.log.isStalled = false;
    await sim.until(() => write.isOver);
    assert.notEqual(write.response, undefined);
    assert.ok(reads.every((read) => read.response !== undefined));
  });

  it('NODE-I21: the commit index -> is written once: with the next entries, on a tick, or at the stop', async () => {
    const sim = new SimMember(1);
    await sim.start();
    await sim.pass(500);
    const appends: string[] = [];
    const append = sim.log.append.bind(sim.log);
    sim.log.append = (batch, done) => {
      appends.push(batch.lastIndex === 0 ? 'commit' : 'entries');
      append(batch, done);
    };
    for (let n = 0; n < 3; n++) {
      const write = put(sim, 'a', String(n));
      await sim.until(() => write.isOver);
    }
    assert.deepEqual(appends, ['entries', 'entries', 'entries']);
    await sim.pass(500);
    assert.deepEqual(appends, ['entries', 'entries', 'entries', 'commit']);
    const last = put(sim, 'a', 'last');
    await sim.until(() => last.isOver);
    await sim.stop();
    assert.deepEqual(appends.slice(4), ['entries', 'commit']);
  });

  it('NODE-I22: power is lost as a membership change is acknowledged -> its commit is on disk', async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const sim = new SimMember(seed);
      await sim.start();
      const request = { peerURLs: ['http://other:2380'], isLearner: true };
      const add = sim.unary('/etcdserverpb.Cluster/MemberAdd', MemberAddRequest, request);
      await sim.until(() => add.isOver);
      assert.notEqual(add.response, undefined);
      const index = sim.member.raft.appliedIndex;
      sim.crash('power');
      const wal = { files: sim.files, directory: '/data/member/wal', start: { index: 0, term: 0 } };
      assert.equal(readWal(wal).hardState.commit, index);
    }
  });

  it('NODE-I21: after a fatal error -> nothing is written, not even the commit index', async () => {
    const sim = new SimMember(1);
    await sim.start();
    const write = put(sim, 'a', '1');
    await sim.until(() => write.isOver);
    let appends = 0;
    sim.log.append = () => appends++;
    sim.member.fatal(new Error('planted'));
    await sim.stop();
    assert.equal(appends, 0);
  });

  it('NODE-I35: the WAL hangs for minutes -> its queue does not grow', async () => {
    const sim = new SimMember(1);
    await sim.start();
    sim.log.isStalled = true;
    await sim.pass(35_000);
    const { pending } = sim.log;
    await sim.pass(90_000);
    assert.deepEqual([pending > 0, sim.log.pending], [true, pending]);
  });

  it('the WAL queue is full -> no busy loop, and linearizable reads still succeed', async () => {
    const sim = new SimMember(1);
    await sim.start();
    sim.log.isStalled = true;
    const writes: FakeUnaryCall[] = [];
    while (sim.log.pending < LOG_COMMANDS_MAX / 2) {
      writes.push(put(sim, 'a', '1'));
      await sim.step();
    }
    writes.push(put(sim, 'a', '2'));
    let isRead = false;
    sim.member.linearizable({ run: () => (isRead = true), fail: (error) => assert.fail(error) });
    let steps = 0;
    const endMs = sim.scheduler.monotonicMs() + 1000;
    while (sim.scheduler.monotonicMs() < endMs && steps < 10_000) {
      await sim.step();
      steps++;
    }
    assert.ok(steps < 500, `${steps} steps in a second in which only timers ran`);
    assert.ok(isRead);
    sim.log.isStalled = false;
    await sim.until(() => writes.every((write) => write.isOver));
    assert.ok(writes.every((write) => write.response !== undefined));
  });
});
