import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../../src/member/cluster/cluster.ts';
import type { ClusterMember } from '../../../../../src/member/cluster/member.ts';
import { ServerError } from '../../../../../src/member/cluster/server-error.ts';
import type { RemoteCluster } from '../../../../../src/member/data-dir/remote-cluster.ts';
import type { FetchPeerVersions } from '../../../../../src/member/runtime/member-options.ts';
import {
  peerVersionFetcher,
  VersionMonitor,
  type VersionMonitorPorts,
} from '../../../../../src/member/runtime/tasks/version-monitor.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../../sim/sim-scheduler.ts';
import { failTest } from '../../../../support/contained-errors.ts';
import { periodicTasks } from '../../../../support/server/periodic.ts';
import { NO_VERSIONS } from '../../../../support/server/stub-member-ports.ts';

const silent = {
  contained: (_scope: string, error: unknown) => failTest(error),
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  fatal: () => undefined,
};

/** Member 1 of a cluster of `count` members, with the versions that it has proposed. */
function setUp(count: number, fetchPeerVersions: FetchPeerVersions) {
  const scheduler = new SimScheduler(new SeededRandom(1));
  const writer = { put: () => undefined, remove: () => undefined };
  const cluster = new Cluster({ cluster: 9n, local: 1n }, writer);
  for (let id = 1n; id <= count; id++) {
    const peerURLs = [`http://m${id}:1`, `http://m${id}:2`];
    cluster.add({ id, peerURLs, isLearner: false, name: 'm', clientURLs: [] });
  }
  const fixture = { isLeader: true, fails: false, settled: 0, proposed: [] as string[] };
  const propose = ((_kind: string, { ver }: { ver: string }, done: (outcome: object) => void) => {
    fixture.proposed.push(ver);
    if (!fixture.fails) cluster.setVersion(ver);
    done(
      fixture.fails
        ? { error: new ServerError('SERVER_TIMEOUT', 'late') }
        : { response: undefined },
    );
  }) as VersionMonitorPorts['member']['propose'];
  const raft = {
    get isLeader() {
      return fixture.isLeader;
    },
  } as VersionMonitorPorts['member']['raft'];
  const periodic = periodicTasks(scheduler, silent);
  const monitor = new VersionMonitor({
    member: { cluster, raft, propose },
    scheduler,
    periodic,
    logger: silent,
    fetchPeerVersions,
    onSettled: () => {
      fixture.settled++;
    },
  });
  const pass = async (ms: number): Promise<void> => {
    const endMs = scheduler.monotonicMs() + ms;
    scheduler.after(ms, () => undefined);
    while (scheduler.monotonicMs() < endMs) await scheduler.step();
  };
  return { fixture, cluster, monitor, periodic, pass };
}

describe('version monitor', () => {
  it('NODE-I11: a sole member -> proposes its own version immediately, and only once', async () => {
    const { fixture, monitor, periodic, pass } = setUp(1, NO_VERSIONS);
    monitor.start();
    monitor.run();
    assert.deepEqual([fixture.proposed, fixture.settled], [['3.7.0'], 1]);
    await pass(10_000);
    assert.deepEqual(fixture.proposed, ['3.7.0']);
    periodic.stop();
  });

  it("NODE-I11: a peer's version is unknown -> 3.0.0, raised once all peers have responded", async () => {
    let reported: (string | undefined)[] = ['3.7.0', undefined];
    const asked: bigint[][] = [];
    const { fixture, monitor, periodic, pass } = setUp(
      3,
      (members: readonly ClusterMember[], done) => {
        asked.push(members.map(({ id }) => id));
        done(reported);
      },
    );
    monitor.start();
    monitor.run();
    await pass(5000);
    assert.deepEqual(fixture.proposed, ['3.0.0']);
    reported = ['3.7.0', '3.5.30'];
    await pass(4000);
    reported = ['3.7.0', '3.6.14'];
    await pass(4000);
    reported = ['3.7.0', '3.7.1'];
    await pass(4000);
    assert.deepEqual(fixture.proposed, ['3.0.0', '3.5.0', '3.6.0', '3.7.0']);
    assert.deepEqual(asked[0], [2n, 3n]);
    periodic.stop();
  });

  it('a member that lost leadership or stopped during the check -> proposes nothing', async () => {
    const waiting: (() => void)[] = [];
    const { fixture, monitor, periodic, pass } = setUp(2, (_, done) =>
      waiting.push(() => done(['3.7.0'])),
    );
    monitor.run();
    monitor.run();
    assert.equal(waiting.length, 1, 'one check at a time');
    fixture.isLeader = false;
    waiting[0]?.();
    monitor.run();
    assert.deepEqual([fixture.proposed, fixture.settled, waiting.length], [[], 2, 1]);
    fixture.isLeader = true;
    monitor.run();
    periodic.stop();
    waiting[1]?.();
    await pass(10_000);
    assert.deepEqual(fixture.proposed, []);
  });

  it('the proposal of the first cluster version fails -> retried within 600 ms', async () => {
    const { fixture, cluster, monitor, pass } = setUp(1, NO_VERSIONS);
    fixture.fails = true;
    monitor.run();
    await pass(400);
    assert.equal(fixture.proposed.length, 1);
    fixture.fails = false;
    await pass(200);
    assert.deepEqual([fixture.proposed.length, cluster.version], [2, '3.7.0']);
  });
});

describe('peerVersionFetcher', () => {
  it("tries each member's URLs in order; undefined if none responds", async () => {
    const versions = (url: string): Promise<{ server: string; cluster: string }> =>
      url === 'http://m2:2'
        ? Promise.resolve({ server: '3.5.30', cluster: '3.5.0' })
        : Promise.reject(new TypeError('refused'));
    const { cluster } = setUp(3, NO_VERSIONS);
    const ask = peerVersionFetcher({ versions } as Partial<RemoteCluster> as RemoteCluster, 1000);
    const found = new Promise((resolve) => ask(cluster.members.slice(1), resolve));
    assert.deepEqual(await found, ['3.5.30', undefined]);
    let isSync = false;
    ask([], () => {
      isSync = true;
    });
    assert.equal(isSync, true, 'without peers, the callback is synchronous');
  });
});
