import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ClusterMember } from '../../../../../src/member/cluster/member.ts';
import {
  askLogTail,
  LogTail,
  sharesHistory,
} from '../../../../../src/member/runtime/catch-up/log-tail.ts';
import { Entry, EntryType } from '../../../../../src/pb/index.ts';
import { entries, entry, newLog, WAL } from '../../../../support/wal-fixture.ts';

const FOLLOWER = { id: 2n } as ClusterMember;
const confChange = (index: number, term = 1): Entry => ({
  ...entry(index, term, 'member'),
  type: EntryType.EntryConfChange,
});

/** Whether a follower with `log`, which begins at index 1, proves its history to a leader. */
async function proves(log: Entry[], commitIndex: number, leaderLog: Entry[]): Promise<boolean> {
  const tail = new LogTail({
    source: { files: newLog().files.background, directory: WAL, blockBytes: 300, startCommit: 0 },
    raft: {
      base: { index: 0, term: 0 },
      commitIndex,
      lastIndex: log.length,
      isInstalling: false,
      entryAt: (index) => log[index - 1],
    },
    headroom: () => ({ quotaBytes: 1, dataBytes: 1, entries: 1 }),
  });
  const report = await askLogTail(() => tail.report(), FOLLOWER);
  const own = new Map(leaderLog.map((each) => [each.index, each]));
  return report !== undefined && sharesHistory(report, own);
}

describe('CATCHUP-I2 log-tail', () => {
  const shared = entries(1, 3);

  it("a prefix of the leader's log -> proven, whatever follows its last request", async () => {
    const log = [...shared, Entry.create({ index: 4, term: 2 }), confChange(5, 2)];
    for (let commit = 0; commit <= 5; commit++)
      assert.ok(await proves(log, commit, [...log, entry(6, 2)]));
  });

  it('no request, as after a restore -> not proven', async () => {
    const log = [confChange(1), confChange(2), Entry.create({ index: 3, term: 2 })];
    assert.equal(await proves(log, 3, [...log, entry(4, 2)]), false);
    assert.equal(await proves([], 0, log), false);
  });

  it('another request of the same index and term -> not proven', async () => {
    assert.equal(await proves([...shared, entry(4, 1, 'other')], 4, entries(1, 9)), false);
  });

  it('entries of another term -> proven only if they are uncommitted', async () => {
    const [log, leaderLog] = [entries(1, 6), [...shared, ...entries(4, 5, 2)]];
    assert.equal(await proves(log, 3, leaderLog), true);
    assert.equal(await proves(log, 4, leaderLog), false);
    assert.equal(await proves([...shared, confChange(4)], 4, leaderLog), false);
  });

  it('an uncommitted entry that --force-new-cluster has replaced -> not proven', async () => {
    const leaderLog = [...shared, confChange(4), ...entries(5, 9, 2)];
    assert.equal(await proves(entries(1, 6), 3, leaderLog), false);
  });

  it('a malformed response -> no report', async () => {
    const valid = { quotaBytes: 1, dataBytes: 1, entries: 1, commit: 1, first: 1, tail: [[1, 2]] };
    const ask = (value: unknown) => askLogTail(async () => JSON.stringify(value), FOLLOWER);
    assert.deepEqual(await ask(valid), valid);
    for (const name of Object.keys(valid))
      for (const value of [undefined, null, 'x', [1]])
        assert.equal(await ask({ ...valid, [name]: value }), undefined, name);
    assert.equal(await ask(null), undefined);
  });
});
