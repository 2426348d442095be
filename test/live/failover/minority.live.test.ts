// run: with threads

/** A member that is partitioned from the others returns the same errors as etcd, equally fast. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Metadata } from '@grpc/grpc-js';
import {
  type CallError,
  call,
  encodeRequest,
  type Fields,
  type GrpcClient,
  KV,
  openStream,
} from '../../support/clients/grpc-client.ts';
import { networkSkipReason, SwitchedNetwork } from '../../support/faults/switched-network.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { liveSkipReason, type MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

const lacking = liveSkipReason('etcd');
const skip = lacking === false ? networkSkipReason() : lacking;

/** 5 s plus two election timeouts. */
const REQUEST_TIMEOUT_MS = 11_000;
const LEASE_TTL_S = 600;

const KV_PUT = '/etcdserverpb.KV/Put';
const KV_RANGE = '/etcdserverpb.KV/Range';
const WATCH = '/etcdserverpb.Watch/Watch';
const LEASE = '/etcdserverpb.Lease/';

const EARLY_TTL = 'not noticed yet: timeToLive';

const WATCH_K = { createRequest: { key: 'k' } };

/** What was asked -> what was told, and when. */
type Told = Record<string, string>;

function withLeader(): Metadata {
  const metadata = new Metadata();
  metadata.set('hasleader', 'true');
  return metadata;
}

/** A client of the isolated member, and when the isolation began. */
interface Isolated {
  readonly client: GrpcClient;
  readonly lease: string;
  readonly sinceMs: number;
}

/**
 * What a call that completes now has waited for. A read waits for the ReadIndex round in flight and
 * then for its own, so it fails two timeouts after the first read. Each class begins just before
 * its nominal time and extends to the next, which leaves a busy machine seconds of delay.
 */
function waitedFor(startMs: number, { sinceMs }: Isolated): string {
  const nowMs = performance.now();
  if (nowMs - sinceMs > 2 * REQUEST_TIMEOUT_MS - 500) return 'two timeouts';
  if (nowMs - startMs > REQUEST_TIMEOUT_MS - 500) return 'one timeout';
  return 'no timeout';
}

function resultOf(response: Promise<Fields>): Promise<string> {
  return response.then(
    (fields) => ('errors' in fields ? `OK ${String(fields['errors'])}` : 'OK'),
    ({ code, details }: CallError) => `${code} ${details}`,
  );
}

/** Makes a call, and describes its result and what it waited for. */
async function outcome(
  isolated: Isolated,
  path: string,
  request: Fields,
  metadata?: Metadata,
): Promise<string> {
  const startMs = performance.now();
  const result = await resultOf(call(isolated.client, path, request, metadata));
  return `${result}, after ${waitedFor(startMs, isolated)}`;
}

/** The status with which the server ends a stream. */
function ended(
  client: GrpcClient,
  path: string,
  request: Fields,
  metadata = new Metadata(),
): Promise<string> {
  const stream = openStream(client, path, metadata);
  stream.on('data', () => undefined);
  stream.write(encodeRequest(path, request));
  return new Promise((resolve) => {
    stream.once('error', ({ code, details }: CallError) => resolve(`${code} ${details}`));
  });
}

/** What is asked both before and after it is noticed that nobody leads. */
async function everyAnswer(isolated: Isolated, prefix: string): Promise<Told> {
  const { lease } = isolated;
  const asked: Record<string, Promise<string>> = {
    put: outcome(isolated, KV_PUT, { key: 'unknown', value: 'v' }),
    serializable: outcome(isolated, KV_RANGE, { key: 'k', serializable: true }),
    compact: outcome(isolated, '/etcdserverpb.KV/Compact', { revision: 2 }),
    grant: outcome(isolated, `${LEASE}LeaseGrant`, { TTL: LEASE_TTL_S }),
    revoke: outcome(isolated, `${LEASE}LeaseRevoke`, { ID: '4711' }),
    timeToLive: outcome(isolated, `${LEASE}LeaseTimeToLive`, { ID: lease }),
    leases: outcome(isolated, `${LEASE}LeaseLeases`, {}),
    localMembers: outcome(isolated, '/etcdserverpb.Cluster/MemberList', {}),
    alarms: outcome(isolated, '/etcdserverpb.Maintenance/Alarm', {}),
    hash: outcome(isolated, '/etcdserverpb.Maintenance/HashKV', {}),
  };
  const entries = Object.entries(asked).map(([name, one]) => [`${prefix}: ${name}`, one]);
  return allTold(Object.fromEntries(entries) as Record<string, Promise<string>>);
}

/** What makes sense only once it is known that nobody leads. */
async function whileNoLeader(isolated: Isolated): Promise<Told> {
  const { client, lease } = isolated;
  const members = { linearizable: true };
  const put = { key: 'unknown', value: 'v' };
  const serializable = { key: 'k', serializable: true };
  return allTold({
    range: outcome(isolated, KV_RANGE, { key: 'k' }),
    members: outcome(isolated, '/etcdserverpb.Cluster/MemberList', members),
    status: outcome(isolated, '/etcdserverpb.Maintenance/Status', {}),
    keepAlive: ended(client, `${LEASE}LeaseKeepAlive`, { ID: lease }),
    'put that wants a leader': outcome(isolated, KV_PUT, put, withLeader()),
    'serializable range that wants a leader': outcome(
      isolated,
      KV_RANGE,
      serializable,
      withLeader(),
    ),
    'watch that wants a leader': ended(client, WATCH, WATCH_K, withLeader()),
  });
}

async function allTold(asked: Record<string, Promise<string>>): Promise<Told> {
  const noResponse = sleep(3 * REQUEST_TIMEOUT_MS, 'no response', { ref: false });
  const entries = Object.entries(asked).map(async ([name, told]) => [
    name,
    await Promise.race([told, noResponse]),
  ]);
  return Object.fromEntries(await Promise.all(entries)) as Told;
}

async function health({ endpoint }: MemberProcess): Promise<string> {
  const answer = await fetch(`http://${endpoint}/health`);
  return `${answer.status} ${await answer.text()}`;
}

/** Cuts one member off from the two others, and writes down what it says. */
async function answersWhileAlone(
  kind: 'etcd' | 'etcd-ts',
  role: 'leader' | 'follower',
): Promise<Told> {
  const network = new SwitchedNetwork(3);
  let cluster: LiveCluster | undefined;
  try {
    // The first calls must arrive within an election timeout, before the member notices the cut.
    cluster = await LiveCluster.start(3, { kind, places: network.places, flags: [STABLE_LEADER] });
    const leader = cluster.members.indexOf(await cluster.leader());
    const cutOff = role === 'leader' ? leader : (leader + 1) % 3;
    const others = [0, 1, 2].filter((at) => at !== cutOff);
    const member = cluster.members[cutOff];
    assert.ok(member !== undefined);
    const client = cluster.client(member);
    await KV.put(client, Buffer.from('k'), Buffer.from('v'));
    const { ID } = await call(client, `${LEASE}LeaseGrant`, { TTL: LEASE_TTL_S });
    const lease = String(ID);
    const watched = ended(client, WATCH, WATCH_K, withLeader());

    network.split([cutOff], others);
    const isolated = { client, lease, sinceMs: performance.now() };
    // One alone: a second one could be in the same round of reads, or in the next one.
    const firstRange = outcome(isolated, KV_RANGE, { key: 'k' });
    const unnoticed = everyAnswer(isolated, 'not noticed yet');
    const status = '/etcdserverpb.Maintenance/Status';
    await until(
      'the member has no leader',
      async () => (await call(client, status, {}))['leader'] === '0',
    );
    const noticed = everyAnswer(isolated, 'noticed');
    const withoutLeader = whileNoLeader(isolated);
    const told: Told = {
      ...(await noticed),
      ...(await withoutLeader),
      ...(await unnoticed),
      ...(await allTold({
        'first range': firstRange,
        'old watch that wants a leader': watched,
        health: health(member),
      })),
    };
    // The responses are compared. The recovery has one right outcome, for which etcd is not needed.
    if (kind === 'etcd') return told;
    // Not compared: etcd takes a silent peer for connected, so it rejects this only in a cluster
    // that is less than 5 s old. The peer connections of etcd-ts have timed out by now.
    const added = call(client, '/etcdserverpb.Cluster/MemberAdd', {
      peerURLs: ['http://127.0.0.1:1'],
    });
    assert.equal(await resultOf(added), '14 etcdserver: unhealthy cluster');
    network.heal();
    await member.untilServing();
    assert.equal(await KV.get(client, Buffer.from('k')), 'v');
    await cluster.equalHash();
    return told;
  } finally {
    await cluster?.dispose();
    network.dispose();
  }
}

/**
 * A follower's question to the old leader hangs until time is up, or breaks off just before, and then
 * nobody leads: both servers say now the one, now the other.
 */
function settled(told: Told): Told {
  return {
    ...told,
    [EARLY_TTL]: String(told[EARLY_TTL]).replace('no leader', 'request timed out'),
  };
}

describe('an isolated member', { skip }, () => {
  for (const role of ['leader', 'follower'] as const) {
    it(`an isolated ${role} responds as etcd does, with the same timing`, {
      timeout: 180_000,
    }, async () => {
      const [real, ours] = await Promise.all([
        answersWhileAlone('etcd', role),
        answersWhileAlone('etcd-ts', role),
      ]);
      // etcd's leader responds from its own state, which a successor may have changed (NODE-I13).
      if (role === 'leader')
        real[EARLY_TTL] = '14 etcdserver: request timed out, after one timeout';
      assert.deepEqual(settled(ours), settled(real));
    });
  }
});
