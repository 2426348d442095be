/** A follower that was away gets what it has missed from the leader's WAL, or else a snapshot. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import { MEMORY_PLAN_DEFAULT } from '../../../../../src/member/config/memory-plan.ts';
import { WAL_READ_TIMEOUT_MS } from '../../../../../src/member/runtime/catch-up/wal-catch-up.ts';
import { CompactionRequest, DeleteRangeRequest } from '../../../../../src/pb/index.ts';
import { Raft } from '../../../../../src/raft/index.ts';
import { SimDisks } from '../../../../sim/sim-disks.ts';
import {
  assertEqual,
  away,
  call,
  FROM_WAL,
  writeMany,
  writeTxn,
} from '../../../../support/server/installs.ts';
import { MemberPair } from '../../../../support/server/member-pair.ts';
import { patch } from '../../../../support/wal-fixture.ts';

const WAL = '/data/member/wal';
const withLog = (change: Partial<typeof FROM_WAL.snapshots>) => ({
  snapshots: { ...FROM_WAL.snapshots, ...change },
});

/** Reconnects the follower. Returns the snapshots that it needed, and the leader's log lines. */
async function comeBack(pair: MemberPair): Promise<[snapshots: number, ...lines: string[]]> {
  pair.isCut = false;
  await writeMany(pair, 30);
  await assertEqual(pair);
  const lines = pair.leader.logger.lines
    .filter(({ message }) => message.endsWith('entries from the WAL'))
    .map(({ message, fields }) => (fields?.['reason'] as string | undefined) ?? message);
  return [pair.snapshotsSent, ...new Set(lines)];
}

const SENT = 'sending entries from the WAL';
const UNPROVEN = 'the follower has not shown that it shares this history';

/** Like etcd, the follower does not serve `log-tail`. */
function withoutProof(pair: MemberPair): MemberPair {
  pair.callPeer = () => Promise.reject(new Error('404'));
  return pair;
}

/** The follower's disks in another cluster, with the same IDs, indexes and terms. */
async function otherHistory(options = FROM_WAL): Promise<SimDisks> {
  const other = await MemberPair.start(1, options);
  await writeTxn(other, ['other'], 'history');
  await other.caughtUp();
  await other.follower.stop();
  return other.follower.disks;
}

async function replaceFollower(pair: MemberPair, disks: SimDisks): Promise<void> {
  await pair.follower.stop();
  pair.follower.disks = disks;
  await pair.follower.start();
}

describe('CATCHUP-I1 catch-up from the WAL', () => {
  it('the entries have left memory -> sent from the WAL while writes continue', async () => {
    const pair = await away();
    assert.ok(pair.leader.member.raft.logBytes < 10_000);
    assert.deepEqual(await comeBack(pair), [0, SENT]);
  });

  it('the leader has restarted meanwhile -> the same', async () => {
    const pair = await away();
    await pair.leader.stop();
    await pair.leader.start();
    await pair.settled(pair.leader.member.published);
    assert.deepEqual(await comeBack(pair), [0, SENT]);
  });

  it('--snapshot-catchup-entries is set -> a snapshot', async () => {
    assert.deepEqual(await comeBack(await away(withLog({ sendsOlderEntries: false }))), [1]);
  });

  it('the database is smaller than the missed entries -> a snapshot', async () => {
    const pair = await away();
    const all = { key: utf8Bytes('a'), rangeEnd: utf8Bytes('z') };
    await call(pair, '/etcdserverpb.KV/DeleteRange', DeleteRangeRequest, all);
    await writeMany(pair, 1);
    const revision = pair.leader.member.store.currentRevision;
    await call(pair, '/etcdserverpb.KV/Compact', CompactionRequest, { revision, physical: true });
    assert.deepEqual(await comeBack(pair), [1, 'a snapshot is smaller']);
  });

  it('a member without a log -> a snapshot, since a restored log lacks the first data', async () => {
    // With a lower limit, the first probe would fail for lack of a proof, before it finds the log empty.
    const pair = await away(withLog({ snapshotCatchupEntries: 5000 }));
    await pair.follower.stop();
    await pair.leader.stop();
    pair.follower.disks = new SimDisks();
    await pair.leader.start();
    await pair.follower.start();
    assert.deepEqual(await comeBack(pair), [1]);
  });

  it('the segments are purged -> a snapshot', async () => {
    const pair = await away(withLog({ maxWals: 2 }));
    await pair.pass(31_000);
    assert.deepEqual(await comeBack(pair), [1, 'they are purged; see --max-wals']);
  });

  it('a segment is corrupt, or vanishes at any read -> a snapshot, and the leader keeps running', async () => {
    const corrupt = await away();
    const { files } = corrupt.leader.disks;
    patch(files, `${WAL}/${files.list(WAL)[2]}`, (bytes) => bytes.fill(7, 4000, 4001));
    assert.deepEqual(await comeBack(corrupt), [1, 'failed to read entries from the WAL']);
    for (let opens = 1; ; opens++) {
      const pair = await away();
      const { background } = pair.leader.disks.files;
      const open = background.open.bind(background);
      let left = opens;
      background.open = (path, mode) =>
        open(path.startsWith(WAL) && --left <= 0 ? `${path}.gone` : path, mode);
      const [snapshots, ...lines] = await comeBack(pair);
      // A last read can end when the follower no longer needs it.
      assert.equal(snapshots > 0, lines.includes('they are purged; see --max-wals'));
      assert.ok(snapshots > 0 || opens > 20);
      if (left > 0) return assert.equal(snapshots, 0);
    }
  });

  it('a follower cannot apply -> it holds further entries, but no empty appends, and catches up later', async (t) => {
    const shares = { ...MEMORY_PLAN_DEFAULT.shares, requestQueue: 20_000 };
    const pair = await MemberPair.start(1, {
      ...FROM_WAL,
      memory: { ...MEMORY_PLAN_DEFAULT, shares },
    });
    pair.snapshotsSent = 0;
    const { raft } = pair.follower.member;
    raft.resync.expect(pair.leader.identity.id);
    await writeMany(pair, 60, { value: utf8Bytes('v'.repeat(1000)) });
    // Each response to a heartbeat makes the leader send an empty append.
    await pair.pass(30_000);
    const held = pair.leader.member.raft.lastIndex - raft.lastIndex;
    assert.ok(held > 30, `${held} entries`);
    const { mock } = t.mock.method(Raft.prototype, 'step');
    raft.resync.cancel();
    await assertEqual(pair);
    assert.ok(mock.callCount() < 3 * held, `${mock.callCount()} messages`);
    assert.equal(pair.snapshotsSent, 0);
  });

  it('a read hangs -> writes continue, no other read starts, and a snapshot follows', async () => {
    const pair = await away();
    const { background } = pair.leader.disks.files;
    const open = background.open.bind(background);
    let reads = 0;
    background.open = (path, mode) =>
      path.startsWith(WAL) ? new Promise(() => reads++) : open(path, mode);
    pair.isCut = false;
    await pair.until(() => reads > 0);
    const startMs = pair.time.monotonicMs();
    await writeMany(pair, 5);
    await pair.pass(WAL_READ_TIMEOUT_MS - 200 - (pair.time.monotonicMs() - startMs));
    assert.equal(pair.follower.member.raft.leader, pair.leader.member.raft.id);
    assert.equal(pair.snapshotsSent, 0);
    assert.deepEqual(await comeBack(pair), [1]);
    assert.equal(reads, 1);
  });
});

describe('CATCHUP-I2 entries beyond the limit of etcd', () => {
  it('a follower of another history -> a snapshot', async () => {
    const pair = await away();
    await replaceFollower(pair, await otherHistory());
    assert.deepEqual(await comeBack(pair), [1, UNPROVEN]);
  });

  it('the entries are still in memory -> they need the same proof', async () => {
    const options = withLog({ snapshotCount: 1000 });
    assert.deepEqual(await comeBack(await away(options)), [0]);
    const pair = await away(options);
    await replaceFollower(pair, await otherHistory(options));
    assert.deepEqual(await comeBack(pair), [1, UNPROVEN]);
  });

  it('the follower is replaced after its response -> it must prove its history again', async () => {
    const [pair, disks] = [await away(), await otherHistory()];
    const callPeer = pair.callPeer.bind(pair);
    pair.callPeer = (...request) => {
      pair.callPeer = callPeer;
      const response = callPeer(...request);
      pair.isCut = true;
      return response;
    };
    pair.isCut = false;
    await pair.until(() => pair.isCut);
    await pair.pass(500);
    await replaceFollower(pair, disks);
    assert.deepEqual(await comeBack(pair), [1, UNPROVEN]);
  });

  it('no response to log-tail -> one snapshot, however far the leader gets meanwhile', async () => {
    const pair = withoutProof(await away());
    let arrive = (): void => undefined;
    pair.beforeArrival = () => new Promise((resolve) => (arrive = resolve));
    pair.isCut = false;
    await pair.until(() => pair.isSending);
    await writeMany(pair, 50);
    arrive();
    assert.deepEqual(await comeBack(pair), [1, UNPROVEN]);
  });

  it('within the limit, but trimmed from memory by size -> sent without a proof', async () => {
    const pair = await away(withLog({ snapshotCatchupEntries: 5000, logBytesMax: 20_000 }));
    assert.deepEqual(await comeBack(withoutProof(pair)), [0, SENT]);
  });

  it('the leader has restarted -> its limit is its last log snapshot', async () => {
    const pair = await away(withLog({ snapshotCatchupEntries: 5000 }));
    await pair.leader.stop();
    await pair.leader.start();
    await pair.settled(pair.leader.member.published);
    assert.deepEqual(await comeBack(withoutProof(pair)), [1, UNPROVEN]);
  });

  it('the follower has restarted at a log snapshot -> it proves its history from its WAL', async () => {
    const pair = await away(withLog({ snapshotCount: 0 }));
    await replaceFollower(pair, pair.follower.disks);
    assert.equal(pair.follower.member.raft.logBytes, 0);
    assert.deepEqual(await comeBack(pair), [0, SENT]);
  });

  it("CATCHUP-I3: the entries exceed the follower's quota -> a snapshot", async () => {
    const pair = await away();
    const { quota, size } = pair.follower.member;
    const { bytes } = quota;
    quota.bytes = size.totalBytes + 10_000;
    pair.beforeArrival = async () => void (quota.bytes = bytes);
    assert.deepEqual(await comeBack(pair), [1, "they may exceed the follower's quota"]);
  });
});
