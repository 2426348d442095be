/** A large delete is applied in slices, over several turns. These tests act between the slices. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import type { Member } from '../../../../src/member/runtime/member.ts';
import {
  DeleteRangeRequest,
  Message,
  MessageType,
  Snapshot,
  WatchCreateRequest,
  WatchRequest,
} from '../../../../src/pb/index.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { FakeSink } from '../../../support/core/watch/fake-sink.ts';
import { assertEqual, writeMany, writeTxn } from '../../../support/server/installs.ts';
import { MemberPair } from '../../../support/server/member-pair.ts';

const KEYS = Array.from({ length: 3500 }, (_, at) => `big/${String(at).padStart(4, '0')}`);
const SPAN = { key: utf8Bytes('big/'), rangeEnd: utf8Bytes('big0') };

async function startWithKeys(): Promise<MemberPair> {
  const pair = await MemberPair.start();
  await writeTxn(pair, KEYS, 'v');
  await pair.caughtUp();
  return pair;
}

/** Resolves when the follower has deleted some of the keys. */
async function beginDelete(pair: MemberPair): Promise<void> {
  const request = DeleteRangeRequest.create(SPAN);
  pair.leader.unary('/etcdserverpb.KV/DeleteRange', DeleteRangeRequest, request);
  const { store } = pair.follower.member;
  await pair.until(() => store.keyCount < KEYS.length);
  assert.ok(store.keyCount > 0, 'the entry is applied in part');
}

function watch({ hub }: Member, fields: Partial<WatchCreateRequest>): FakeSink {
  const sink = new FakeSink();
  const createRequest = WatchCreateRequest.create({ ...SPAN, ...fields });
  hub.openStream(sink).handle(WatchRequest.create({ createRequest }));
  sink.take();
  return sink;
}

describe('member: an entry that deletes many keys', () => {
  it('NODE-I25: watchers created before or during the delete -> get all its events in one response', async () => {
    const pair = await startWithKeys();
    const { member } = pair.follower;
    const revision = member.store.currentRevision + 1;
    const watchers = () => [false, true].map((prevKv) => watch(member, { prevKv }));
    const early = watchers();
    await beginDelete(pair);
    const [late, future] = [watchers(), watch(member, { startRevision: revision + 1 })];
    await assertEqual(pair);
    await pair.until(() => late.every(({ responses }) => responses.length > 0));
    const expected = ['', ' was v'].map((was) => [
      KEYS.map((key) => `delete ${key} @${revision}${was}`),
    ]);
    for (const sinks of [early, late]) {
      assert.deepEqual(
        sinks.map((sink) => sink.take().map(({ events }) => events)),
        expected,
      );
    }
    assert.deepEqual(future.take(), []);
  });

  it("NODE-I25: a read of a lease's keys between two deletes -> sees no part of the second", async () => {
    const pair = await startWithKeys();
    await writeTxn(
      pair,
      Array.from({ length: 50_000 }, (_, at) => `first/${at}`),
      'v',
    );
    const { member } = pair.leader;
    const { store, raft } = member;
    const first = { key: utf8Bytes('first/'), rangeEnd: utf8Bytes('first0') };
    member.propose('deleteRange', DeleteRangeRequest.create(first), () => undefined);
    await pair.until(() => store.keyCount < 50_000 + KEYS.length);
    let seen: number | undefined;
    raft.whenApplied({ run: () => void (seen = store.keyCount), fail: assert.ifError });
    member.propose('deleteRange', DeleteRangeRequest.create(SPAN), () => undefined);
    await pair.until(() => {
      // A slice takes no simulated time, but the second delete needs some to be committed.
      pair.time.time.nowMs++;
      return raft.committedIndex === raft.appliedIndex + 2;
    });
    await pair.until(() => store.keyCount === 0);
    assert.equal(seen, KEYS.length);
  });

  it('NODE-I25: a stop during the delete -> the delete completes first', async () => {
    const pair = await startWithKeys();
    await beginDelete(pair);
    const { store } = pair.follower.member;
    await pair.follower.stop();
    assert.equal(store.keyCount, 0);
    await pair.follower.start();
    await assertEqual(pair);
  });

  it('NODE-I25: a fatal error or power loss during the delete -> applied in full after the restart', async () => {
    for (const fails of [true, false]) {
      const pair = await startWithKeys();
      const { follower } = pair;
      await beginDelete(pair);
      if (fails) {
        follower.member.fatal(new TypeError('a bug'));
        await follower.stop();
        assert.equal(follower.fatals.splice(0).length, 1);
      } else follower.losePower(new SeededRandom(1));
      await follower.start();
      await pair.until(() => pair.leader.member.store.keyCount === 0);
      await assertEqual(pair);
    }
  });

  it('NODE-I25: a resync snapshot from just before the delete in progress -> is not installed', async () => {
    const pair = await startWithKeys();
    const { leader, follower } = pair;
    const { id: from, term } = leader.member.raft;
    const fields = { type: MessageType.MsgSnap, from, to: follower.identity.id, term };
    const message = Message.create({ ...fields, snapshot: Snapshot.create() });
    const outgoing = await pair.settled(leader.member.snapshots.open(message, 'rows'));
    await pair.settled(follower.member.snapshots.save(outgoing.message, outgoing.body, 'rows'));
    await outgoing.close();
    const { store, raft } = follower.member;
    await beginDelete(pair);
    assert.equal(raft.appliedIndex, outgoing.message.snapshot?.metadata.index);
    raft.resync.expect(from);
    raft.received([outgoing.message]);
    await writeMany(pair, 3);
    await assertEqual(pair);
    assert.equal(follower.member.store, store);
  });
});
