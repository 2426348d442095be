/**
 * Every metric that etcd's usual alerts and dashboards query exists, and changes as expected while
 * a three-member cluster serves requests, loses its quorum and regains it.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { call, encode, KV, openStream } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { type Family, parsePrometheus } from '../../support/metrics/prometheus-text.ts';
import { liveSkipReason, type MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

type Page = Map<string, Family>;
type Query = readonly [name: string, labels?: Readonly<Record<string, string>>];

const UNARY = { grpc_type: 'unary' };
const watches = { grpc_service: 'etcdserverpb.Watch', grpc_type: 'bidi_stream' };
const leases = { grpc_service: 'etcdserverpb.Lease', grpc_type: 'bidi_stream' };

/** What a leader shows that serves clients; each of these becomes more with what they do. */
const WORKING: readonly Query[] = [
  ['etcd_server_proposals_committed_total'],
  ['etcd_server_proposals_applied_total'],
  ['etcd_disk_wal_fsync_duration_seconds_bucket', { le: '8.192' }],
  ['etcd_disk_backend_commit_duration_seconds_bucket', { le: '8.192' }],
  ['etcd_mvcc_db_total_size_in_bytes'],
  ['etcd_mvcc_db_total_size_in_use_in_bytes'],
  ['etcd_network_client_grpc_received_bytes_total'],
  ['etcd_network_client_grpc_sent_bytes_total'],
  ['etcd_network_peer_received_bytes_total'],
  ['etcd_network_peer_sent_bytes_total'],
  ['etcd_network_peer_round_trip_time_seconds_bucket', { le: '3.2768' }],
  ['grpc_server_started_total', UNARY],
  ['grpc_server_started_total', watches],
  ['grpc_server_started_total', leases],
  ['grpc_server_handled_total', { ...UNARY, grpc_code: 'OK' }],
  ['grpc_server_handled_total', { ...UNARY, grpc_code: 'FailedPrecondition' }],
  ['grpc_server_handled_total', { ...watches, grpc_code: 'Canceled' }],
  ['grpc_server_handling_seconds_bucket', { ...UNARY, grpc_method: 'Put', le: '10' }],
];

/** What becomes more when a member cannot reach the others any more. */
const FAILING: readonly Query[] = [
  ['etcd_network_peer_sent_failures_total'],
  ['etcd_server_proposals_failed_total'],
  ['grpc_server_handled_total', { ...UNARY, grpc_code: 'Unavailable' }],
];

const HAS_LEADER: Query = ['etcd_server_has_leader'];
const LEADER_CHANGES: Query = ['etcd_server_leader_changes_seen_total'];
const PENDING: Query = ['etcd_server_proposals_pending'];

/** The sum over all series that a query selects; undefined when there is none. */
function sum(page: Page, [name, labels = {}]: Query): number | undefined {
  const family = page.get(name) ?? page.get(name.replace(/_bucket$/, ''));
  const selected = family?.samples.filter(
    (sample) =>
      sample.name === name &&
      Object.entries(labels).every(([label, value]) => sample.labels[label] === value),
  );
  return selected === undefined || selected.length === 0
    ? undefined
    : selected.reduce((total, { value }) => total + value, 0);
}

async function scrape({ endpoint }: MemberProcess): Promise<Page> {
  return parsePrometheus(await (await fetch(`http://${endpoint}/metrics`)).text());
}

/** Scrapes until `missing` returns no query. */
function untilNoneMissing(member: MemberProcess, missing: (page: Page) => Query[]): Promise<Page> {
  let rest: Query[] = [];
  return until(
    () => JSON.stringify(rest),
    async () => {
      const page = await scrape(member);
      rest = missing(page);
      return rest.length === 0 && page;
    },
  );
}

/** Until all of `queries` are more than they were. */
function grown(member: MemberProcess, was: Page, queries: readonly Query[]): Promise<Page> {
  return untilNoneMissing(member, (page) =>
    queries.filter((query) => (sum(page, query) ?? 0) <= (sum(was, query) ?? 0)),
  );
}

/** Until the sum is `value`. */
function becomes(member: MemberProcess, query: Query, value: number): Promise<Page> {
  return untilNoneMissing(member, (page) => (sum(page, query) === value ? [] : [query]));
}

describe("metrics for etcd's alerts and dashboards", { skip: liveSkipReason() }, () => {
  let cluster: LiveCluster;
  let leader: MemberProcess;
  let others: MemberProcess[];

  before(async () => {
    cluster = await LiveCluster.start(3, { flags: ['--metrics=extensive', STABLE_LEADER] });
    leader = await cluster.leader();
    others = cluster.members.filter((member) => member !== leader);
  });
  after(() => cluster.dispose());

  it('a leader under load -> each metric exists and increases', async () => {
    const was = await scrape(leader);
    const client = cluster.client(leader);
    const watch = openStream(client, '/etcdserverpb.Watch/Watch');
    const alive = openStream(client, '/etcdserverpb.Lease/LeaseKeepAlive');
    for (const stream of [watch, alive]) stream.on('error', () => undefined).resume();
    const createRequest = { key: Buffer.from('k') };
    watch.write(encode('etcdserverpb.WatchRequest', { createRequest }));
    alive.write(encode('etcdserverpb.LeaseKeepAliveRequest', { ID: 5 }));
    for (let n = 0; n < 20; n++) {
      await KV.put(client, Buffer.from(`k${n}`), Buffer.alloc(100_000, n));
    }
    const move = '/etcdserverpb.Maintenance/MoveLeader';
    await assert.rejects(call(client, move, { targetID: 5 }));
    watch.cancel();
    alive.cancel();
    const page = await grown(leader, was, WORKING);
    assert.equal(sum(page, HAS_LEADER), 1);
    assert.equal(sum(page, ['etcd_server_quota_backend_bytes']), 2 * 1024 ** 3);
    assert.ok((sum(page, ['process_resident_memory_bytes']) ?? 0) > 30e6);
  });

  it('quorum lost and regained -> metrics show no leader, failures, an election', async () => {
    const was = await scrape(leader);
    await Promise.all(others.map((other) => other.kill()));
    const client = cluster.client(leader);
    const failing = assert.rejects(KV.put(client, Buffer.from('k'), Buffer.from('v')));
    await becomes(leader, PENDING, 1);
    await becomes(leader, HAS_LEADER, 0);
    await failing;
    await grown(leader, was, FAILING);
    await others[0]?.restart();
    await grown(leader, was, [LEADER_CHANGES]);
  });
});
