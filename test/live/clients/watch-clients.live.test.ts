// run: with threads

/** npm's `etcd3` and Python's grpcio, with their default limits, miss no event of a cluster. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { call, KV } from '../../support/clients/grpc-client.ts';
import { pythonSkipReason } from '../../support/clients/python-client.ts';
import { installEtcd3, WatchingClient } from '../../support/clients/watching-clients.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { type MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const skipPython = pythonSkipReason();
/** 18 MB, and nearly twice that with `prev_kv`. */
const BURST = [...Array<number>(100).fill(100_000), ...Array<number>(8).fill(1_000_000)];

describe('watches of third-party clients', () => {
  const folder = temporaryFolder();
  const clients: WatchingClient[] = [];
  let cluster: LiveCluster;
  /** The member to which the clients are connected, and the others. */
  let [first, others]: [MemberProcess | undefined, MemberProcess[]] = [undefined, []];
  let [compacted, last] = [0, 1];

  async function burst(member: MemberProcess): Promise<void> {
    for (const [at, bytes] of BURST.entries())
      last = await KV.put(cluster.client(member), Buffer.from(`k/${at % 4}`), Buffer.alloc(bytes));
  }

  async function whileStopped(act: () => Promise<void>): Promise<void> {
    for (const client of clients) client.signal('SIGSTOP');
    await act();
    for (const client of clients) client.signal('SIGCONT');
    for (const client of clients) await client.untilReceived(last);
  }

  async function hasWatcher({ endpoint }: MemberProcess): Promise<boolean> {
    const metrics = await (await fetch(`http://${endpoint}/metrics`)).text();
    return metrics.includes('\netcd_debugging_mvcc_watcher_total 1\n');
  }

  before(async () => {
    const installed = installEtcd3(folder);
    cluster = await LiveCluster.start(3);
    await installed;
    const { members } = cluster;
    clients.push(
      WatchingClient.etcd3(
        folder,
        2,
        members.map(({ endpoint }) => endpoint),
      ),
    );
    first = await until(
      'etcd3 watches',
      async () => members[(await Promise.all(members.map(hasWatcher))).indexOf(true)],
    );
    others = members.filter((member) => member !== first);
    await cluster.moveLeader(first);
    if (skipPython === false)
      clients.push(
        WatchingClient.python(
          'steady',
          2,
          [first, ...others].map(({ endpoint }) => endpoint),
        ),
      );
    for (const client of clients) await client.untilReceived(last);
  });
  after(async () => {
    for (const client of clients) client.signal('SIGKILL');
    await cluster.dispose();
    rmSync(folder, { recursive: true });
  });

  it('a burst and a compaction while they do not read -> the watches continue', async () => {
    await whileStopped(async () => {
      await burst(first ?? assert.fail());
      compacted = last;
      await call(cluster.client(first ?? assert.fail()), '/etcdserverpb.KV/Compact', {
        revision: last,
      });
    });
    for (const { connections } of clients) assert.equal(connections, 1);
  });

  it('their member, the leader, is killed before a burst -> they resume on another', async () => {
    await whileStopped(async () => {
      await first?.kill();
      await burst(await cluster.leader(others));
    });
    for (const { connections } of clients) assert.equal(connections, 2);
  });

  it('grpcio resumes after the header of every response -> it misses nothing', {
    skip: skipPython,
  }, async () => {
    const client = WatchingClient.python(
      'hopping',
      compacted + 1,
      others.map(({ endpoint }) => endpoint),
    );
    clients.push(client);
    await client.untilReceived(last);
    assert.ok(client.connections > 4, 'the catch-up has several responses');
  });
});
