// run: with threads

/**
 * Network partitions among three members. The majority keeps serving, a returning member does not
 * disrupt it, no acknowledged write is lost, and all members converge. `partition.clock.test.ts`
 * checks the timing.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { KV } from '../../support/clients/grpc-client.ts';
import { SteadyWriters } from '../../support/clients/steady-writers.ts';
import { networkSkipReason, SwitchedNetwork } from '../../support/faults/switched-network.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import type { MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

/** At least this long: enough for a needless election, and for peer connections to time out. */
const CUT_MS = 7000;
const PUT_INTERVAL_MS = 40;

interface Roles {
  readonly leader: number;
  readonly followers: readonly [number, number];
}

describe('partitions', { skip: networkSkipReason() }, () => {
  let network: SwitchedNetwork;
  let cluster: LiveCluster;
  before(async () => {
    network = new SwitchedNetwork(3);
    cluster = await LiveCluster.start(3, { places: network.places, flags: [STABLE_LEADER] });
  });
  after(async () => {
    await cluster.dispose();
    network.dispose();
  });

  const member = (at: number): MemberProcess => cluster.members[at] as MemberProcess;

  async function roles(): Promise<Roles> {
    const leader = cluster.members.indexOf(await cluster.leader());
    const [one = 0, other = 0] = [0, 1, 2].filter((at) => at !== leader);
    return { leader, followers: [one, other] };
  }

  const termOf = async (at: number): Promise<number> => (await cluster.status(member(at))).term;

  async function untilLeaderless(at: number): Promise<void> {
    await until(
      `m${at} has no leader`,
      async () => (await cluster.status(member(at))).leader === '0',
    );
  }

  /** Leaves the cluster as the next test needs it: every member is connected to every other. */
  async function heal(): Promise<void> {
    network.heal();
    for (const one of cluster.members) {
      await until(
        () => `${one.endpoint} has two active peers:\n${one.log.slice(-5000)}`,
        async () => {
          const page = await (await fetch(`http://${one.endpoint}/metrics`)).text();
          return page.match(/^etcd_network_active_peers\{.*\} 1$/gm)?.length === 2;
        },
      );
      await one.untilServing();
    }
  }

  let partitions = 0;

  /** Breaks connections under writes for a while; `check` runs before they are healed. */
  async function during(
    breaking: () => void,
    check: (writers: SteadyWriters, brokenAtMs: number) => Promise<void>,
  ): Promise<void> {
    const clients = cluster.members.map((one) => cluster.client(one));
    const writers = new SteadyWriters(clients, `steady${partitions++}/`, PUT_INTERVAL_MS);
    try {
      await writers.untilResumed(performance.now());
      try {
        breaking();
        const brokenAtMs = performance.now();
        await sleep(CUT_MS);
        await check(writers, brokenAtMs);
      } finally {
        await heal();
      }
      await writers.untilResumed(performance.now());
    } finally {
      await writers.stop();
    }
    await cluster.equalHash();
    for (const client of clients) await writers.checkNoneLost(client);
  }

  /** `breaking` takes the leader from the first follower, which must not disturb the others. */
  async function assertNoElection(breaking: (roles: Roles) => void): Promise<void> {
    const { leader, followers } = await roles();
    const term = await termOf(leader);
    await during(
      () => breaking({ leader, followers }),
      async (writers) => {
        await untilLeaderless(followers[0]);
        await writers.untilResumed(performance.now());
        assert.equal(await termOf(followers[0]), term, 'a failed pre-vote starts no term');
      },
    );
    assert.equal(await termOf(leader), term);
    assert.equal(await cluster.leader(), member(leader));
  }

  it('the leader is isolated -> the others elect a new one, and writes resume', async (t) => {
    const { leader, followers } = await roles();
    await during(
      () => network.split([leader], followers),
      async (writers, brokenAtMs) => {
        const resumedMs = await writers.untilResumed(brokenAtMs);
        t.diagnostic(`writes were back after ${resumedMs} ms`);
        assert.notEqual(await cluster.leader(followers.map(member)), member(leader));
        await untilLeaderless(leader);
      },
    );
  });

  it('a follower is isolated -> no election, not even when it returns', () =>
    assertNoElection(({ leader, followers }) =>
      network.split([followers[0]], [leader, followers[1]]),
    ));

  it('only the link between the leader and one follower fails -> no election', () =>
    assertNoElection(({ leader, followers }) => network.split([leader], [followers[0]])));

  it("only a follower's outgoing traffic is dropped -> no election", () =>
    assertNoElection(({ leader, followers }) => {
      network.cut(followers[0], leader);
      network.cut(followers[0], followers[1]);
    }));

  for (const [what, leaderSends] of [
    ['what the leader sends is lost, what it is sent arrives', true],
    ['what the leader sends arrives, what it is sent is lost', false],
  ] as const) {
    it(`${what} -> a new leader is elected`, async (t) => {
      const { leader, followers } = await roles();
      await during(
        () => {
          for (const follower of followers) {
            if (leaderSends) network.cut(leader, follower);
            else network.cut(follower, leader);
          }
        },
        async (writers, brokenAtMs) => {
          const resumedMs = await writers.untilResumed(brokenAtMs);
          t.diagnostic(`writes were back after ${resumedMs} ms`);
          assert.notEqual(await cluster.leader(followers.map(member)), member(leader));
        },
      );
    });
  }

  it('all members are isolated -> no write succeeds until the partition heals', async () => {
    const { leader, followers } = await roles();
    await during(
      () => {
        network.split([leader], followers);
        network.split([followers[0]], [followers[1]]);
      },
      (writers, brokenAtMs) => {
        assert.equal(writers.resumedMs(brokenAtMs), Number.POSITIVE_INFINITY);
        return Promise.resolve();
      },
    );
    await KV.put(cluster.client(member(leader)), Buffer.from('together'), Buffer.from('v'));
  });
});
