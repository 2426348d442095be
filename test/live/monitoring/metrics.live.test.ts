// run: with and without threads

/**
 * Checks `/metrics` of etcd-ts against the committed list. Then sends the same requests to etcd and
 * etcd-ts, and compares names, types, labels, help texts and, where possible, values.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  call,
  encode,
  type GrpcClient,
  grpcClient,
  KV,
  openStream,
} from '../../support/clients/grpc-client.ts';
import { untilVersionIsSet } from '../../support/cluster-version.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import {
  GONE_IN_3_6,
  LACKING,
  NEW_IN_3_6,
  NEW_IN_3_7,
  OWN,
  SERVED,
  type SeriesShape,
  SHOWN_LATER,
  SHOWN_WITH_PEERS,
  SHOWN_WITH_V2,
} from '../../support/metrics/expected-metrics.ts';
import {
  type Family,
  labelNamesOf,
  parsePrometheus,
  valueOf,
} from '../../support/metrics/prometheus-text.ts';
import { CONNECTION_THREADS, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

type Page = Map<string, Family>;

const bytes = (text: string): Uint8Array => Buffer.from(text);

async function scrape({ endpoint }: MemberProcess): Promise<Page> {
  const answer = await fetch(`http://${endpoint}/metrics`);
  const type = answer.headers.get('content-type');
  assert.equal(type, 'text/plain; version=0.0.4; charset=utf-8; escaping=underscores');
  return parsePrometheus(await answer.text());
}

/** The event loop series are shown only if the 10 ms sampler has run since the previous scrape. */
function scrapeWithLag(member: MemberProcess): Promise<Page> {
  return until('a sample of the event loop delay', async () => {
    const page = await scrape(member);
    return valueOf(page, 'nodejs_eventloop_lag_p99_seconds') !== undefined && page;
  });
}

async function withMember(
  kind: 'etcd-ts' | 'etcd',
  use: (member: MemberProcess, client: GrpcClient) => Promise<void>,
  flags: readonly string[] = ['--metrics=extensive'],
): Promise<void> {
  const member = await MemberProcess.start({ kind, flags });
  const client = grpcClient(member.endpoint);
  try {
    // The cluster version is the last proposal of a start, and may follow the first health check.
    await untilVersionIsSet(member);
    await use(member, client);
  } finally {
    client.close();
    await member.dispose();
  }
}

/** One call of each kind that counts something; the stream is left open. */
async function someCalls(client: GrpcClient): Promise<() => void> {
  await KV.put(client, bytes('a'), bytes('1'));
  await KV.put(client, bytes('a'), bytes('22'));
  await call(client, '/etcdserverpb.KV/Put', { key: bytes('a'), value: bytes('3'), prevKv: true });
  await KV.get(client, bytes('a'));
  await KV.txn(client, [
    { key: bytes('b'), value: bytes('1') },
    { key: bytes('c'), value: bytes('1') },
  ]);
  await call(client, '/etcdserverpb.KV/DeleteRange', { key: bytes('b') });
  await call(client, '/etcdserverpb.KV/Range', { key: bytes('x'), revision: 99 }).catch(() => 0);
  await call(client, '/etcdserverpb.KV/Put', { key: bytes('x'), lease: 99 }).catch(() => 0);
  const granted = await call(client, '/etcdserverpb.Lease/LeaseGrant', { TTL: 100 });
  await call(client, '/etcdserverpb.KV/Put', { key: bytes('l'), lease: granted['ID'] });
  await call(client, '/etcdserverpb.Lease/LeaseRevoke', { ID: granted['ID'] });
  await call(client, '/etcdserverpb.Lease/LeaseGrant', { TTL: 50 });
  const stream = openStream(client, '/etcdserverpb.Watch/Watch');
  stream.on('error', () => undefined);
  const created = new Promise((resolve) => stream.once('data', resolve));
  const createRequest = { key: bytes('w') };
  stream.write(encode('etcdserverpb.WatchRequest', { createRequest }));
  await created;
  const event = new Promise((resolve) => stream.once('data', resolve));
  await KV.put(client, bytes('w'), bytes('1'));
  await event;
  const revision = await KV.revision(client);
  await call(client, '/etcdserverpb.KV/Compact', { revision, physical: true });
  return () => stream.cancel();
}

const shapeOf = (family: Family): SeriesShape => [
  family.type as SeriesShape[0],
  ...labelNamesOf(family),
];

const shapesOf = (page: Page): Record<string, SeriesShape> =>
  Object.fromEntries([...page].map(([name, family]) => [name, shapeOf(family)]));

const without = (
  shapes: Readonly<Record<string, SeriesShape>>,
  names: readonly string[],
): Record<string, SeriesShape> =>
  Object.fromEntries(Object.entries(shapes).filter(([name]) => !names.includes(name)));

describe('metrics: etcd-ts', () => {
  it('METRICS-I1: exports exactly the listed series, with their types and labels', async () => {
    await withMember('etcd-ts', async (member, client) => {
      await scrape(member);
      const end = await someCalls(client);
      const later = [...SHOWN_LATER, ...SHOWN_WITH_PEERS, ...SHOWN_WITH_V2];
      const ofThreads = CONNECTION_THREADS > 0 && {
        etcd_ts_thread_connections: ['gauge', 'thread'],
        etcd_ts_thread_reads_total: ['counter'],
      };
      assert.deepEqual(shapesOf(await scrapeWithLag(member)), {
        ...without({ ...SERVED, ...OWN }, later),
        ...ofThreads,
      });
      end();
    });
  });

  it('disk, RPC, memory and file metrics reflect the activity of the process', async () => {
    const launchS = Date.now() / 1000;
    await withMember('etcd-ts', async (member, client) => {
      const before = await scrape(member);
      for (let n = 0; n < 10; n++) await KV.put(client, bytes('k'), bytes('v'.repeat(1000)));
      await until('a backend commit', async () => {
        const commits = 'etcd_disk_backend_commit_duration_seconds_count';
        return (valueOf(await scrape(member), commits) ?? 0) > (valueOf(before, commits) ?? 0);
      });
      const after = await scrapeWithLag(member);
      const grown = (name: string, labels = {}): number =>
        (valueOf(after, name, labels) ?? 0) - (valueOf(before, name, labels) ?? 0);
      assert.equal(grown('etcd_disk_wal_fsync_duration_seconds_count'), 10);
      assert.ok(grown('etcd_disk_wal_write_bytes_total') > 10_000);
      assert.ok(grown('etcd_network_client_grpc_received_bytes_total') > 10_000);
      const put = { grpc_method: 'Put', grpc_service: 'etcdserverpb.KV', grpc_type: 'unary' };
      assert.equal(grown('grpc_server_started_total', put), 10);
      assert.equal(grown('grpc_server_handled_total', { ...put, grpc_code: 'OK' }), 10);
      assert.equal(grown('grpc_server_handling_seconds_count', put), 10);
      assert.ok(grown('grpc_server_handling_seconds_sum', put) > 0);
      assert.ok(grown('process_cpu_seconds_total') > 0);
      const startS = valueOf(after, 'process_start_time_seconds') ?? 0;
      assert.ok(startS >= launchS - 2 && startS <= Date.now() / 1000 + 1, `${startS}`);
      assert.ok((valueOf(after, 'process_resident_memory_bytes') ?? 0) > 30e6);
      assert.ok((valueOf(after, 'os_fd_used') ?? 0) > 5);
      assert.ok((valueOf(after, 'nodejs_eventloop_lag_p99_seconds') ?? 0) > 0);
    });
  });

  it('without --metrics=extensive -> no gRPC latency histogram', async () => {
    await withMember(
      'etcd-ts',
      async (member) => {
        assert.equal((await scrape(member)).has('grpc_server_handling_seconds'), false);
      },
      [],
    );
  });
});

/** Counters that the same calls move alike. */
const COMPARED: readonly string[] = [
  'etcd_debugging_lease_granted_total',
  'etcd_debugging_lease_renewed_total',
  'etcd_debugging_lease_revoked_total',
  'etcd_debugging_lease_ttl_total',
  'etcd_debugging_mvcc_compact_revision',
  'etcd_debugging_mvcc_current_revision',
  'etcd_debugging_mvcc_db_compaction_keys_total',
  'etcd_debugging_mvcc_events_total',
  'etcd_debugging_mvcc_keys_total',
  'etcd_debugging_mvcc_pending_events_total',
  'etcd_debugging_mvcc_slow_watcher_total',
  'etcd_debugging_mvcc_total_put_size_in_bytes',
  'etcd_debugging_mvcc_watch_stream_total',
  'etcd_debugging_mvcc_watcher_total',
  'etcd_mvcc_delete_total',
  'etcd_mvcc_put_total',
  'etcd_mvcc_txn_total',
  'etcd_server_client_requests_total',
  'etcd_server_has_leader',
  'etcd_server_is_leader',
  'etcd_server_is_learner',
  'etcd_server_proposals_pending',
  'etcd_server_quota_backend_bytes',
  'etcd_cluster_version',
  'grpc_server_handled_total',
  'grpc_server_started_total',
];

describe('metrics: compared with etcd', { skip: liveSkipReason('etcd') }, () => {
  it('METRICS-I2, METRICS-I3: same series and counts, with listed exceptions', async (t) => {
    let real: Page = new Map();
    let realLine = '';
    await withMember('etcd', async (member, client) => {
      realLine = await lineOf(member);
      const end = await someCalls(client);
      real = await scrape(member);
      end();
    });
    t.diagnostic(`compared with ${realLine}`);
    await withMember('etcd-ts', async (member, client) => {
      const end = await someCalls(client);
      const ours = await scrape(member);
      assertSameSeries(ours, real, realLine);
      const isSameLine = realLine === (await lineOf(member));
      for (const name of COMPARED.filter((each) => isSameLine || each !== 'etcd_cluster_version')) {
        assert.deepEqual(countsOf(ours.get(name)), countsOf(real.get(name)), name);
      }
      // The compaction of a real etcd reads a key, so that it counts a range of its own.
      const ranges = 'etcd_mvcc_range_total';
      assert.equal(valueOf(ours, ranges), (valueOf(real, ranges) ?? 0) - 1);
      end();
    });
  });
});

describe('metrics: the v2 store', () => {
  it('--enable-v2 -> counts requests by action, failures, expiries and watchers', async () => {
    const use = async (member: MemberProcess): Promise<void> => {
      const send = (method: string, path: string): Promise<Response> =>
        fetch(`http://${member.endpoint}/v2/keys/${path}`, { method });
      await send('PUT', 'a?value=1');
      await send('PUT', 'a?value=2&prevExist=true');
      await send('PUT', 'a?value=3&prevValue=wrong');
      await send('GET', 'a');
      await send('GET', 'none');
      await send('GET', '?recursive=true');
      await send('DELETE', 'a?prevValue=2');
      await send('GET', 'a?wait=true&waitIndex=1');
      const waiting = await send('GET', 'b?wait=true');
      await send('PUT', 'c?value=1&ttl=0');
      const expires = 'etcd_debugging_store_expires_total';
      await until('the key expires', async () => valueOf(await scrape(member), expires) === 1);
      const page = await scrape(member);
      await waiting.body?.cancel();
      for (const name of SHOWN_WITH_V2) assert.deepEqual(shapesOf(page)[name], SERVED[name], name);
      const values = SHOWN_WITH_V2.flatMap((name) => page.get(name)?.samples ?? []).map(
        ({ name, labels, value }) => [labels['action'] ?? name, value],
      );
      assert.deepEqual(Object.fromEntries(values), {
        get: 2,
        getRecursive: 1,
        set: 2,
        update: 1,
        compareAndSwap: 1,
        compareAndDelete: 1,
        [expires]: 1,
        etcd_debugging_store_watch_requests_total: 2,
        etcd_debugging_store_watchers: 1,
      });
    };
    await withMember('etcd-ts', use, ['--enable-v2']);
  });
});

describe('metrics: a cluster of three', { skip: liveSkipReason('etcd') }, () => {
  /** The page of a leader that has lost one of its two followers. */
  async function pageOf(kind: 'etcd-ts' | 'etcd'): Promise<Page> {
    const cluster = await LiveCluster.start(3, { kind, flags: [STABLE_LEADER] });
    try {
      const leader = await cluster.leader();
      const lost = cluster.members.find((member) => member !== leader);
      await KV.put(cluster.client(leader), bytes('a'), bytes('1'));
      const trips = 'etcd_network_peer_round_trip_time_seconds';
      await until(trips, async () => (await scrape(leader)).has(trips));
      await until('both followers are connected', async () => {
        const peers = (await scrape(leader)).get('etcd_network_active_peers')?.samples ?? [];
        return peers.filter(({ value }) => value === 1).length === 2;
      });
      await lost?.kill();
      const disconnected = 'etcd_network_disconnected_peers_total';
      await until(disconnected, async () => (await scrape(leader)).has(disconnected));
      return await scrape(leader);
    } finally {
      await cluster.dispose();
    }
  }

  it('METRICS-I2: the peer metrics have the same series as in etcd', async () => {
    const [ours, real] = await Promise.all([pageOf('etcd-ts'), pageOf('etcd')]);
    for (const name of SHOWN_WITH_PEERS) {
      const [mine, theirs] = [ours.get(name), real.get(name)];
      assert.ok(mine !== undefined && theirs !== undefined, name);
      assert.deepEqual(shapeOf(mine), shapeOf(theirs), name);
      assert.equal(mine.help, theirs.help);
      assert.deepEqual(boundsOf(mine), boundsOf(theirs), name);
    }
    // 3.5 knows peers only that are added while it runs.
    const known = real.has('etcd_network_known_peers') ? ['known_peers'] : [];
    for (const name of ['active_peers', 'disconnected_peers_total', ...known]) {
      const values = (page: Page): number[] =>
        (page.get(`etcd_network_${name}`)?.samples ?? [])
          // A machine that is busy may have lost a peer more than once.
          .map(({ value }) => Math.min(value, 1))
          .sort((a, b) => a - b);
      assert.deepEqual(values(ours), values(real), name);
    }
  });
});

/** The minor version that a member is of, as `3.6`. */
async function lineOf({ endpoint }: MemberProcess): Promise<string> {
  const answer = await fetch(`http://${endpoint}/version`);
  const { etcdserver } = (await answer.json()) as { etcdserver: string };
  return etcdserver.split('.').slice(0, 2).join('.');
}

/** Every series of a real etcd's is ours with the same shape, or has a reason not to be; the reverse. */
function assertSameSeries(ours: Page, real: Page, realLine: string): void {
  const gone = realLine === '3.5' ? GONE_IN_3_6 : [];
  const added = [
    ...(realLine === '3.5' ? NEW_IN_3_6 : []),
    ...(realLine === '3.7' ? [] : NEW_IN_3_7),
  ];
  const reals = [...real.keys()].filter((name) => ![...gone, ...SHOWN_WITH_V2].includes(name));
  const lacking = reals.filter((name) => !(name in SERVED));
  assert.deepEqual(
    lacking.filter((name) => !(name in LACKING)),
    [],
    'a series that we lack has a reason',
  );
  for (const name of reals.filter((each) => each in SERVED)) {
    const [mine, theirs] = [ours.get(name), real.get(name)];
    assert.ok(mine !== undefined && theirs !== undefined, name);
    assert.deepEqual(shapeOf(mine), shapeOf(theirs), name);
    assert.equal(helpOf(mine), helpOf(theirs));
    assert.deepEqual(boundsOf(mine), boundsOf(theirs), name);
  }
  for (const name of Object.keys(SERVED)) {
    const later = [...SHOWN_LATER, ...SHOWN_WITH_PEERS, ...SHOWN_WITH_V2, ...added];
    assert.ok(real.has(name) || later.includes(name), `${name} is etcd's`);
  }
}

/** Without a full stop at the end, which versions of Go's client have or lack. */
function helpOf({ help }: Family): string {
  return help.replace(/\.$/, '');
}

function boundsOf({ samples }: Family): string[] {
  return [...new Set(samples.flatMap(({ labels: { le } }) => (le === undefined ? [] : [le])))];
}

function countsOf(family: Family | undefined): string[] {
  const samples = family?.samples ?? [];
  return samples
    .filter(({ value }) => value !== 0)
    .map(({ name, labels, value }) => {
      const pairs = Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1));
      return `${name} ${JSON.stringify(pairs)} ${value}`;
    })
    .sort((a, b) => (a < b ? -1 : 1));
}
