/**
 * Compares the health endpoints of etcd and etcd-ts, on the client and metrics ports: when healthy,
 * under alarms, and without a leader.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { call } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { freePort, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { askHttp } from '../../support/server/served-http.ts';
import { until } from '../../support/until.ts';

type Kind = 'etcd-ts' | 'etcd';

const READYZ = ['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner'];
const PATHS = [
  '/health',
  '/health?serializable=true',
  '/health?exclude=NOSPACE',
  '/health?exclude=NOSPACE&exclude=CORRUPT&serializable=true',
  '/health/',
  '/livez',
  '/livez?verbose',
  '/livez?exclude=serializable_read',
  '/livez/serializable_read',
  '/livez/linearizable_read',
  '/readyz',
  '/readyz?verbose',
  '/readyz?exclude=data_corruption&exclude=linearizable_read&exclude=nobody&verbose',
  ...READYZ.map((name) => `/readyz/${name}`),
];

const FEW_TICKS = ['--heartbeat-interval=20', '--election-timeout=200'];

interface Seen {
  readonly status: number | undefined;
  readonly body: string;
  readonly type: string | undefined;
  readonly length: string | undefined;
}

/** The answers by path, all asked at once: without a leader some take as long as a request may. */
async function answersOf(endpoint: string): Promise<Record<string, Seen>> {
  const answers = PATHS.map(async (path): Promise<[string, Seen]> => {
    const { status, body, headers } = await askHttp(endpoint, path);
    // A real member runs its checks in any order.
    const lines = body.split('\n').sort().join('\n');
    const seen = { type: headers['content-type'], length: headers['content-length'] };
    return [path, { status, body: lines, ...seen }];
  });
  return Object.fromEntries(await Promise.all(answers));
}

/** Both ports of a member; they have to say the same. */
async function answersOfBoth(client: string, metrics: string): Promise<Record<string, Seen>> {
  const [one, other] = await Promise.all([answersOf(client), answersOf(metrics)]);
  assert.deepEqual(one, other);
  return one;
}

/** What a single member says when it is well, full, and corrupt. */
async function aloneOf(kind: Kind): Promise<Record<string, Seen>[]> {
  const metrics = `127.0.0.1:${await freePort()}`;
  const flags = [`--listen-metrics-urls=http://${metrics}`];
  const cluster = await LiveCluster.start(1, { kind, flags });
  try {
    const [member] = cluster.members;
    assert.ok(member !== undefined);
    const seen = [await answersOfBoth(member.endpoint, metrics)];
    const change = (action: number, alarm: number): Promise<unknown> =>
      call(cluster.client(member), '/etcdserverpb.Maintenance/Alarm', {
        action,
        memberID: 5,
        alarm,
      });
    // One at a time: of several, a real member names any.
    for (const alarm of [1, 2]) {
      await change(1, alarm);
      seen.push(await answersOfBoth(member.endpoint, metrics));
      await change(2, alarm);
    }
    return seen;
  } finally {
    await cluster.dispose();
  }
}

/** What a member says that has lost the only other one. */
async function leftOf(kind: Kind): Promise<Record<string, Seen>> {
  const cluster = await LiveCluster.start(2, { kind, flags: FEW_TICKS });
  try {
    const [left, lost] = cluster.members;
    assert.ok(left !== undefined && lost !== undefined);
    await lost.kill();
    await until('there is no leader', async () => (await cluster.status(left)).leader === '0');
    return await answersOf(left.endpoint);
  } finally {
    await cluster.dispose();
  }
}

/** What a member says on its port for metrics that waits for the others of a new cluster. */
async function earlyOf(kind: Kind): Promise<Record<string, Seen>> {
  const metrics = `127.0.0.1:${await freePort()}`;
  const peerPort = await freePort();
  const member = await MemberProcess.launch({
    kind,
    name: 'a',
    peerPort,
    initialCluster: `a=http://127.0.0.1:${peerPort},b=http://127.0.0.1:${await freePort()}`,
    flags: [...FEW_TICKS, `--listen-metrics-urls=http://${metrics}`],
  });
  try {
    await until('the metrics port responds', () => {
      assert.ok(member.isRunning, member.log);
      return askHttp(metrics, '/health').catch(() => undefined);
    });
    return await answersOf(metrics);
  } finally {
    await member.dispose();
  }
}

/** Time passes with waiting, which all can do at once. */
const options = { skip: liveSkipReason('etcd'), concurrency: true };

describe('health endpoints of etcd and etcd-ts', options, () => {
  it('GATEWAY-I1, GATEWAY-I3: healthy, NOSPACE, CORRUPT -> the same responses', async () => {
    const [ours, real] = await Promise.all([aloneOf('etcd-ts'), aloneOf('etcd')]);
    assert.deepEqual(ours, real);
    const states = ours.map((seen) => [seen['/health']?.status, seen['/readyz']?.status]);
    assert.deepEqual(states, [
      [200, 200],
      [503, 200],
      [503, 503],
    ]);
  });

  it('without a leader -> the same responses', async () => {
    const [ours, real] = await Promise.all([leftOf('etcd-ts'), leftOf('etcd')]);
    assert.deepEqual(ours, real);
    assert.match(ours['/health']?.body ?? '', /RAFT NO LEADER/);
    assert.equal(ours['/livez']?.status, 200);
  });

  it('before the cluster has formed -> the same responses on the metrics port', async () => {
    const [ours, real] = await Promise.all([earlyOf('etcd-ts'), earlyOf('etcd')]);
    assert.deepEqual(ours, real);
    assert.equal(ours['/livez']?.status, 200);
  });
});
