// run: alone, with threads

/**
 * How long writes are interrupted when a member is lost, at the default timeouts. These are upper
 * bounds on wall-clock time, so this file needs the machine to itself. `cluster.live.test.ts`
 * checks everything about the same failures that needs no clock.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SteadyWriters } from '../../support/clients/steady-writers.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import type { MemberProcess } from '../../support/processes.ts';

/** Below the election timeout. */
const GAP_MS_MAX = 900;

describe('the interruption of writes in a cluster of three', () => {
  let cluster: LiveCluster;
  before(async () => {
    cluster = await LiveCluster.start(3);
  });
  after(() => cluster.dispose());

  /** Writes through all members but `victim`. */
  async function startWriters(t: TestContext, victim: MemberProcess): Promise<SteadyWriters> {
    const survivors = cluster.members.filter((member) => member !== victim);
    const writers = new SteadyWriters(
      survivors.map((member) => cluster.client(member)),
      'k/',
    );
    t.after(() => writers.abandon());
    await writers.untilAcknowledged(10);
    return writers;
  }

  async function assertNoGap(t: TestContext, writers: SteadyWriters): Promise<void> {
    await writers.untilAcknowledged(10);
    t.diagnostic(writers.figures);
    assert.ok(writers.longestGapMs < GAP_MS_MAX, writers.figures);
  }

  it('kill -9 and restart of a follower -> no gap as long as an election timeout', async (t) => {
    const leader = await cluster.leader();
    const victim = cluster.members.find((member) => member !== leader) ?? assert.fail();
    const writers = await startWriters(t, victim);
    await victim.kill();
    await sleep(2000);
    await victim.restart();
    await assertNoGap(t, writers);
  });

  it('SIGTERM and restart of the leader -> no gap as long as an election timeout', async (t) => {
    const leader = await cluster.leader();
    const writers = await startWriters(t, leader);
    await leader.stop();
    await leader.restart();
    await assertNoGap(t, writers);
  });

  it('kill -9 of the leader -> writes resume before an election timeout, unless votes split', async (t) => {
    const leader = await cluster.leader();
    const { term } = await cluster.status(leader);
    const survivor = cluster.members.find((member) => member !== leader) ?? assert.fail();
    const writers = await startWriters(t, leader);
    await leader.kill();
    const resumedMs = await writers.untilResumed(performance.now());
    t.diagnostic(`writes resumed after ${resumedMs} ms`);
    const elections = (await cluster.status(survivor)).term - term;
    assert.ok(
      resumedMs < GAP_MS_MAX + 3000 * (elections - 1),
      `${resumedMs} ms for ${elections} elections`,
    );
  });
});
