// run: alone, with threads

/**
 * How long a network partition interrupts writes. These tests measure wall-clock time against the
 * election timeout, so they need the machine to themselves.
 */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { SteadyWriters } from '../../support/clients/steady-writers.ts';
import { networkSkipReason, SwitchedNetwork } from '../../support/faults/switched-network.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import type { MemberProcess } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

/** Shorter than the election timeout. */
const GAP_MS_MAX = 900;

describe('interruption of writes by a partition', { skip: networkSkipReason() }, () => {
  let network: SwitchedNetwork;
  let cluster: LiveCluster;
  beforeEach(async () => {
    network = new SwitchedNetwork(3);
    cluster = await LiveCluster.start(3, { places: network.places });
  });
  afterEach(async () => {
    await cluster.dispose();
    network.dispose();
  });

  const othersThan = (member: MemberProcess): MemberProcess[] =>
    cluster.members.filter((other) => other !== member);

  function isolate(member: MemberProcess): void {
    const indexOf = (one: MemberProcess): number => cluster.members.indexOf(one);
    network.split([indexOf(member)], othersThan(member).map(indexOf));
  }

  it('a follower is isolated -> writes do not pause', async () => {
    const [follower = assert.fail()] = othersThan(await cluster.leader());
    const clients = othersThan(follower).map((member) => cluster.client(member));
    const writers = new SteadyWriters(clients, 'follower/');
    await writers.untilResumed(performance.now());
    isolate(follower);
    await until(
      'the follower has no leader',
      async () => (await cluster.status(follower)).leader === '0',
    );
    await writers.untilResumed(performance.now());
    await writers.stop();
    assert.ok(writers.longestGapMs < GAP_MS_MAX, `${writers.longestGapMs} ms`);
  });

  it('the leader is isolated -> writes resume within one election', async (t) => {
    const leader = await cluster.leader();
    const { term } = await cluster.status(leader);
    const followers = othersThan(leader);
    const writers = new SteadyWriters(
      followers.map((member) => cluster.client(member)),
      'leader/',
    );
    await writers.untilResumed(performance.now());
    isolate(leader);
    const resumedMs = await writers.untilResumed(performance.now());
    writers.abandon();
    t.diagnostic(`writes resumed after ${resumedMs} ms`);
    const next = await cluster.leader(followers);
    assert.ok(resumedMs < (await cluster.failoverMsMax(term, next)), `${resumedMs} ms`);
  });
});
