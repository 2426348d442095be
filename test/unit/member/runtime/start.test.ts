import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MemberWorkload } from '../../../sim/member-workload.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { put, range, written } from '../../../support/server/requests.ts';

/** Starts a member, stops it and starts it again; returns before it leads. */
async function restart(sim: SimMember): Promise<void> {
  await sim.start();
  await sim.stop();
  await sim.run(await sim.open());
}

describe('member: start', () => {
  it('a new data directory -> leader in term 2, with its name published and a cluster version', async () => {
    const sim = new SimMember(1);
    await sim.start();
    const { cluster, raft } = sim.member;
    assert.deepEqual([raft.isLeader, raft.term], [true, 2]);
    assert.deepEqual(
      cluster.members.map(({ name }) => name),
      ['default'],
    );
    assert.deepEqual([cluster.version, cluster.storageVersion], ['3.7.0', '3.7.0']);
    assert.equal(await written(sim, 'a', '1'), 2);
  });

  it('a restart -> leader in the next term, with the same data and cluster version', async () => {
    const sim = new SimMember(1);
    await sim.start();
    for (let i = 0; i < 10; i++) await written(sim, 'a', String(i));
    await sim.stop();
    await sim.start();
    assert.deepEqual([sim.member.raft.term, sim.member.store.currentRevision], [3, 11]);
    assert.equal(sim.member.cluster.version, '3.7.0');
    sim.checkInvariants();
  });

  it('NODE-I7: WAL entries before and after consistent_index -> each is applied exactly once', async () => {
    const sim = new SimMember(1);
    await sim.start();
    for (let i = 0; i < 5; i++) await written(sim, 'a', String(i));
    await sim.pass(1000);
    sim.holdsCommits = true;
    for (let i = 5; i < 10; i++) await written(sim, 'a', String(i));
    sim.crash('power');
    sim.holdsCommits = false;
    const opened = await sim.open();
    assert.ok(opened.meta.consistentIndex > 0);
    assert.ok((opened.entries[0]?.index ?? 0) < opened.meta.consistentIndex);
    assert.ok((opened.entries.at(-1)?.index ?? 0) > opened.meta.consistentIndex);
    const member = await sim.run(opened);
    await sim.settled(member.published);
    assert.equal(member.store.currentRevision, 11);
  });

  it('the WAL stalls during the start -> the member is published once it recovers', async () => {
    const sim = new SimMember(1);
    const opened = await sim.open();
    const member = await sim.run(opened);
    sim.log.isStalled = true;
    let isPublished = false;
    void member.published.then(() => {
      isPublished = true;
    });
    await sim.pass(20_000);
    assert.equal(isPublished, false);
    sim.log.isStalled = false;
    await sim.settled(member.published);
    assert.deepEqual(sim.fatals, []);
  });

  it('a call before the cluster version is set -> "not capable"; after publishing -> succeeds', async () => {
    const sim = new SimMember(1);
    const member = await sim.run(await sim.open());
    const message = 'etcdserver: not capable';
    assert.deepEqual(put(sim, 'a', '1').failure, { code: 'FailedPrecondition', message });
    await sim.settled(member.published);
    assert.equal(await written(sim, 'a', '1'), 2);
  });

  it('a write before there is a leader -> succeeds after the election', async () => {
    const sim = new SimMember(1);
    await restart(sim);
    const early = put(sim, 'a', '1');
    await sim.until(() => early.isOver);
    assert.notEqual(early.response, undefined);
  });

  it('NODE-I2: a read before there is a leader -> served after the election', async () => {
    const sim = new SimMember(1);
    await restart(sim);
    const early = range(sim, 'a');
    await sim.until(() => early.isOver);
    assert.notEqual(early.response, undefined);
  });
});

describe('member simulation', () => {
  it('the same seed -> the same run, step by step', async () => {
    const run = async (seed: number): Promise<string> => {
      const sim = new SimMember(seed);
      const workload = new MemberWorkload(sim);
      for (let life = 0; life < 2; life++) {
        await sim.start();
        workload.connect();
        for (let step = 0; step < 400; step++) {
          if (sim.random.below(3) === 0) workload.act();
          await sim.step();
        }
        sim.crash('power');
      }
      const lines = sim.logLines.map(({ level, message }) => `${level} ${message}`);
      return [
        sim.scheduler.monotonicMs(),
        workload.acknowledged,
        workload.seen,
        sim.files.calls,
        ...lines,
      ].join('\n');
    };
    assert.equal(await run(7), await run(7));
    assert.notEqual(await run(7), await run(8));
  });
});
