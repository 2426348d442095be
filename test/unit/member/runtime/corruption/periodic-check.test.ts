import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ServerError } from '../../../../../src/member/cluster/server-error.ts';
import { periodicCheck } from '../../../../../src/member/runtime/corruption/periodic-check.ts';
import type { WaitingRead } from '../../../../../src/member/runtime/node/reads.ts';
import { MvccError, type Store } from '../../../../../src/mvcc/index.ts';
import { HashComparison, type Said } from '../../../../support/server/hash-comparison.ts';

const HASH = {
  hash: 7,
  revision: 10,
  currentRevision: 10,
  compactRevision: 5,
  isComparable: true,
};
const OTHER_HASH = 'same compact revision then hashes must match';
const NEWER = "revision from follower must be less than or equal to leader's";
const NEWER_COMPACTION = "compact revision from follower must be less than or equal to leader's";
const unreachable = new TypeError('refused');

describe('periodic check', () => {
  const cases: readonly (readonly [string, Said[], bigint[], string[], number])[] = [
    ['equal hashes', [7, 7], [], [], 2],
    ['one peer differs', [7, 8], [3n], [OTHER_HASH], 2],
    ['two peers differ, and both are logged', [8, 9], [2n], [OTHER_HASH, OTHER_HASH], 2],
    ['no peer responds', [unreachable, unreachable], [], [], 0],
    ['one peer responds, and differs', [unreachable, 8], [3n], [OTHER_HASH], 1],
    ['a hash at another compact revision', [{ hash: 8, compactRevision: 4 }, 7], [], [], 2],
    ['a higher compact revision', [{ compactRevision: 6 }, 7], [2n], [NEWER_COMPACTION], 2],
    ['a higher revision', [7, { currentRevision: 13 }], [3n], [NEWER], 2],
    ['a lower revision', [7, { currentRevision: 9 }], [], [], 2],
  ];
  for (const [name, replies, raised, warnings, checked] of cases) {
    it(`CORRUPT-I1: ${name} -> alarms for members [${raised.join()}]`, async () => {
      const trial = new HashComparison(replies);
      await periodicCheck(trial);
      assert.deepEqual(trial.raised, raised);
      assert.deepEqual(trial.said('warn'), warnings);
      assert.deepEqual(trial.asked, [10]);
      assert.deepEqual(trial.logger.lines.at(-1), {
        level: 'info',
        message: 'finished peer corruption check',
        fields: { 'number-of-peers-checked': checked },
      });
    });
  }

  it('CORRUPT-I2: writes and a compaction during the peer requests -> no false alarm', async () => {
    const trial = new HashComparison([{ currentRevision: 12 }, { compactRevision: 11, hash: 1 }]);
    const written = { hash: 99, revision: 12, currentRevision: 12, compactRevision: 11 };
    trial.own = [HASH, { ...HASH, ...written }];
    await periodicCheck(trial);
    assert.deepEqual([trial.raised, trial.said('warn')], [[], []]);
  });

  it('CORRUPT-I2: the second local hash is taken after a linearizable read', async () => {
    const trial = new HashComparison([{ currentRevision: 12 }]);
    const linearizable = (read: WaitingRead): void => {
      assert.equal(trial.asked.length, 1, 'the peers have responded');
      trial.own = [{ ...HASH, currentRevision: 12 }];
      read.run();
    };
    // The check must ask the member for its store again: a snapshot may have replaced it.
    const ports = trial.portsFor({ linearizable });
    const member = Object.defineProperty(ports.member, 'store', { get: () => trial.store });
    await periodicCheck({ ...ports, member });
    assert.deepEqual(trial.raised, []);
  });

  it('CORRUPT-I2: no live key -> hashes are not compared, but revisions still are', async () => {
    const trial = new HashComparison([8, { currentRevision: 13 }]);
    trial.own = [
      { ...HASH, isComparable: false },
      { ...HASH, hash: 6, isComparable: false },
    ];
    await periodicCheck(trial);
    assert.deepEqual([trial.raised, trial.said('warn')], [[3n], [NEWER]]);
  });

  it('two local hashes of one revision differ -> only the local member gets an alarm', async () => {
    const trial = new HashComparison([8]);
    trial.own = [HASH, { ...HASH, hash: 6 }];
    await periodicCheck(trial);
    assert.deepEqual(trial.raised, [1n]);
    assert.deepEqual(trial.said('warn'), ['found hash mismatch', OTHER_HASH]);
    assert.deepEqual(trial.logger.lines[1]?.fields, {
      'leader-compact-revision': 5,
      'leader-hash': 7,
      'follower-compact-revision': 5,
      'follower-hash': 8,
      'follower-peer-id': '2',
    });
  });

  it('the local hash or the linearizable read fails -> rejects without an alarm', async () => {
    const trial = new HashComparison([8]);
    const closed = new MvccError('MVCC_CLOSED', 'the store is closing');
    const store = { hashKv: () => Promise.resolve(closed) } as Partial<Store> as Store;
    await assert.rejects(periodicCheck(trial.portsFor({ store })), closed);
    const late = new ServerError('SERVER_TIMEOUT', 'late');
    const linearizable = (read: WaitingRead): void => read.fail(late);
    await assert.rejects(periodicCheck(trial.portsFor({ linearizable })), late);
    assert.deepEqual(trial.raised, []);
  });
});
