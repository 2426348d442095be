// run: with threads

/**
 * A leader that was replaced, and does not know it yet, serves no stale linearizable read (etcd's
 * issue 20418). A follower's ReadIndex retry and its response to the first attempt's heartbeat are
 * delayed until then. If they carry the same context, the old response can confirm a new read.
 *
 * An etcd leader before 3.7 is safe only if no member repeats a request ID (NODE-I26). An etcd-ts
 * leader is safe even with members that do, such as etcd before 3.5.28 and 3.6.9 (RAFT-I13).
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { u64BeBytes } from '../../../src/base/bytes.ts';
import { Message, MessageType } from '../../../src/pb/index.ts';
import { type CallError, call, KV } from '../../support/clients/grpc-client.ts';
import { PeerLinks } from '../../support/faults/peer-links.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { liveSkipReason, type MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

const KEY = Buffer.from('key');
const RETRY_LOG = 'waiting for ReadIndex response took too long, retrying';

/** The first bytes of every MsgReadIndex to the member `id`: its type and most of the ID. */
function readIndexMarker(id: string): Uint8Array {
  const message = Message.create({ type: MessageType.MsgReadIndex, to: BigInt(id) });
  return Message.encode(message).subarray(0, 10);
}

/**
 * The contexts of the requests that `member` has retried, oldest first. They tell a read's request
 * from the pings of the self-check, which are MsgReadIndex too.
 */
function retriedContexts(member: MemberProcess): Uint8Array[] {
  const retries = member.log.matchAll(new RegExp(`${RETRY_LOG}.*"sent-request-id":(\\d+),`, 'g'));
  return [...retries].map(([, id = '']) => u64BeBytes(BigInt(id)));
}

/** Whether `member` has opened both streams to the peer `id`, and both from it. */
function hasStreams(member: MemberProcess, id: string): boolean {
  const opened = `established TCP streaming .*"remote-peer-id":"${BigInt(id).toString(16)}"`;
  return [...member.log.matchAll(new RegExp(opened, 'g'))].length >= 4;
}

/** Resolves to the value, or to the error of a read that the server has rejected. */
async function read(cluster: LiveCluster, member: MemberProcess): Promise<string | undefined> {
  return KV.get(cluster.client(member), KEY).catch((error: CallError) => {
    if (error.code !== status.UNAVAILABLE) throw error;
    return error.details;
  });
}

async function readOnDeposedLeader(cluster: LiveCluster, links: PeerLinks): Promise<void> {
  const [old, slow, next] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  await cluster.moveLeader(old);
  const [slowLink, nextLink] = [links.between(slow, old), links.between(next, old)];
  const [{ id: oldId }, { id: nextId }] = [await cluster.status(old), await cluster.status(next)];
  // A held link also holds the request that opens the opposite stream, and so blocks both directions.
  await until('the streams are open', () => hasStreams(slow, oldId) && hasStreams(next, oldId));

  // The first request arrives, and `next` confirms it. The retry stays in the network, followed by
  // the response of `slow` to that heartbeat.
  slowLink.hold();
  await KV.put(cluster.client(old), KEY, Buffer.from('old'));
  let first: string | undefined;
  void read(cluster, slow).then((result) => (first = result));
  // If the follower has another read in flight, this one waits for it, and needs a second request.
  let handled = 0;
  await until('the first read ends', () => {
    if (first !== undefined) return true;
    const contexts = retriedContexts(slow).slice(handled);
    if (contexts.some((context) => slowLink.releaseBefore(readIndexMarker(oldId), context)))
      handled += contexts.length;
    return false;
  });
  assert.equal(first, 'old', 'the response to the first request still counts');

  // A transfer replaces the leader long before CheckQuorum makes it step down, as a pause does.
  nextLink.hold();
  const path = '/etcdserverpb.Maintenance/MoveLeader';
  // The response does not matter, and comes only when `old` learns of its successor.
  void call(cluster.client(old), path, { targetID: nextId }).catch(() => undefined);
  await KV.put(cluster.client(await cluster.leader([slow, next])), KEY, Buffer.from('new'));

  const logged = old.log.length;
  let outcome: string | undefined;
  const second = read(cluster, old).then((result) => (outcome = result));
  await until('the read is queued', () => outcome ?? old.log.includes(RETRY_LOG, logged));
  slowLink.release();
  // `next` would announce the new leader, which fails the read before it can go wrong.
  await Promise.race([second, sleep(1000)]);
  nextLink.release();
  assert.match(String(await second), /^new$|^etcdserver: (leader changed|request timed out)$/);

  await cluster.leader();
  assert.equal(await read(cluster, old), 'new');
}

describe('a linearizable read on a deposed leader', () => {
  for (const [leader, follower] of [
    ['etcd-ts', 'etcd-ts'],
    ['etcd', 'etcd-ts'],
    ['etcd-ts', 'etcd'],
  ] as const) {
    const skip = leader !== follower && liveSkipReason('etcd');
    it(`${leader} leads, ${follower} retries over a slow link -> not stale`, {
      skip,
    }, async (t) => {
      const links = new PeerLinks();
      t.after(() => links.dispose());
      const kind = [leader, follower, leader];
      const cluster = await LiveCluster.start(3, { kind, links, flags: [STABLE_LEADER] });
      t.after(() => cluster.dispose());
      await readOnDeposedLeader(cluster, links);
    });
  }
});
