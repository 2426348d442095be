import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../../src/member/cluster/cluster.ts';
import { ServerError } from '../../../../../src/member/cluster/server-error.ts';
import type { FetchPeerVersions } from '../../../../../src/member/runtime/member-options.ts';
import {
  DowngradeMonitor,
  type DowngradeMonitorPorts,
} from '../../../../../src/member/runtime/tasks/downgrade-monitor.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../../sim/sim-scheduler.ts';
import { failTest } from '../../../../support/contained-errors.ts';
import { periodicTasks } from '../../../../support/server/periodic.ts';

const silent = {
  contained: (_scope: string, error: unknown) => failTest(error),
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  fatal: () => undefined,
};

/** Member 1 of three, running 3.7, in a cluster that is being downgraded to `target`. */
function setUp(target: string | undefined, intervalMs = 5000) {
  const scheduler = new SimScheduler(new SeededRandom(1));
  const cluster = new Cluster(
    { cluster: 9n, local: 1n },
    { put: () => undefined, remove: () => undefined },
  );
  for (const id of [1n, 2n, 3n]) {
    cluster.add({ id, peerURLs: [`http://m${id}`], isLearner: false, name: 'm', clientURLs: [] });
  }
  cluster.setDowngrade(target);
  const fixture = {
    isLeader: true,
    fails: false,
    servers: [] as (string | undefined)[],
    requests: 0,
    proposals: 0,
    cluster,
    pass: async (ms: number): Promise<void> => {
      const endMs = scheduler.monotonicMs() + ms;
      scheduler.after(ms, () => undefined);
      while (scheduler.monotonicMs() < endMs) await scheduler.step();
    },
  };
  const propose = ((kind: string, request: object, done: (outcome: object) => void) => {
    assert.deepEqual([kind, request], ['downgradeInfoSet', { enabled: false, ver: '' }]);
    fixture.proposals++;
    if (!fixture.fails) cluster.setDowngrade(undefined);
    done(fixture.fails ? { error: new ServerError('SERVER_TIMEOUT', 'late') } : {});
  }) as DowngradeMonitorPorts['member']['propose'];
  const raft = {
    get isLeader() {
      return fixture.isLeader;
    },
  } as DowngradeMonitorPorts['member']['raft'];
  const fetchPeerVersions: FetchPeerVersions = (members, done) => {
    assert.deepEqual(
      members.map(({ id }) => id),
      [2n, 3n],
    );
    fixture.requests++;
    done(fixture.servers);
  };
  const periodic = periodicTasks(scheduler, silent);
  const monitor = new DowngradeMonitor(intervalMs, {
    member: { cluster, raft, propose },
    periodic,
    logger: silent,
    fetchPeerVersions,
  });
  monitor.start();
  return { fixture, pass: fixture.pass, periodic };
}

describe('downgrade monitor', () => {
  it('NODE-I14: the downgrade is finished, once, only when all servers report the target version', async () => {
    const { fixture, pass, periodic } = setUp('3.7.0');
    for (const servers of [
      ['3.8.0', '3.7.1'],
      ['3.7.1', undefined],
      ['3.7.1', 'what'],
    ]) {
      fixture.servers = servers;
      await pass(5100);
    }
    assert.deepEqual([fixture.requests, fixture.proposals], [3, 0]);
    fixture.servers = ['3.7.0', '3.7.1'];
    await pass(20_000);
    assert.deepEqual([fixture.requests, fixture.proposals], [4, 1]);
    periodic.stop();
  });

  it('NODE-I14: the local server is not at the target version -> no version requests', async () => {
    const { fixture, pass } = setUp('3.5.0');
    fixture.servers = ['3.5.30', '3.5.30'];
    await pass(20_000);
    assert.deepEqual([fixture.requests, fixture.proposals], [0, 0]);
  });

  it('on a follower, without a downgrade, disabled or stopped -> no requests or proposals', async () => {
    const follower = setUp('3.7.0');
    follower.fixture.isLeader = false;
    const stopped = setUp('3.7.0');
    stopped.periodic.stop();
    for (const { fixture, pass } of [follower, stopped, setUp(undefined), setUp('3.7.0', 0)]) {
      fixture.servers = ['3.7.0', '3.7.0'];
      await pass(20_000);
      assert.deepEqual([fixture.requests, fixture.proposals], [0, 0]);
    }
  });

  it('the proposal fails -> retried at the next check', async () => {
    const { fixture, pass } = setUp('3.7.0');
    fixture.servers = ['3.7.0', '3.7.0'];
    fixture.fails = true;
    await pass(5100);
    fixture.fails = false;
    await pass(5100);
    assert.deepEqual([fixture.proposals, fixture.cluster.downgradeTarget], [2, undefined]);
  });
});
