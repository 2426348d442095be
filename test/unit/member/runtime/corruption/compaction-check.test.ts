import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CompactionCheck } from '../../../../../src/member/runtime/corruption/compaction-check.ts';
import { HashComparison, type Said } from '../../../../support/server/hash-comparison.ts';

const unreachable = new TypeError('refused');

function setUp(replies: ConstructorParameters<typeof HashComparison>[0]) {
  const trial = new HashComparison(replies);
  trial.compactions = [4, 6, 8].map((revision) => ({
    hash: 7,
    compactRevision: 5,
    revision,
    isComparable: true,
  }));
  return { trial, check: new CompactionCheck(7000, trial) };
}

describe('compaction check', () => {
  const cases: readonly (readonly [string, Said[], bigint[]])[] = [
    ['one of three differs', [7, 8], [3n]],
    ['the leader differs', [8, 8], [1n]],
    ['all three differ', [8, 9], [0n]],
    ['one of two differs', [8], [0n]],
    ['two of four differ', [7, 8, 8], [0n]],
    ['one of four differs', [7, 8, 7], [3n]],
    ['two of five differ, also from each other', [7, 8, 7, 9], [3n, 5n]],
    ['the leader and one more of five differ', [7, 8, 8, 8], [1n, 2n]],
    ['one differs, another is unreachable', [8, unreachable], [0n]],
    ['one of five differs, another is unreachable', [7, 8, 7, unreachable], [3n]],
    ['a hash at another compact revision is ignored', [{ hash: 8, compactRevision: 4 }, 8], [0n]],
  ];
  for (const [name, replies, raised] of cases) {
    it(`CORRUPT-I3: ${name} -> alarms for members [${raised.join()}]`, async () => {
      const { trial, check } = setUp(replies);
      await check.run();
      assert.deepEqual(trial.raised, raised);
      assert.deepEqual(trial.asked, [8], 'older compactions are not compared');
      const hasMajority = raised[0] !== 0n;
      const errors = trial.said('error');
      assert.equal(errors.filter((text) => text.includes('intentionally')).length, +!hasMajority);
      assert.ok(errors.includes('Detected compaction hash mismatch'));
    });
  }

  it('CORRUPT-I2: a compaction that left no live key -> only older ones are compared', async () => {
    const { trial, check } = setUp((revision) => (revision === 9 ? [7, 8] : [7, 7]));
    trial.compactions.push({ hash: 7, compactRevision: 5, revision: 9, isComparable: false });
    await check.run();
    assert.deepEqual([trial.asked, trial.raised], [[8], []]);
  });

  it('all hashes match -> only the newest compaction is compared, and only once', async () => {
    const { trial, check } = setUp([7, 7]);
    await check.run();
    await check.run();
    assert.deepEqual([trial.asked, trial.raised], [[8], []]);
    trial.compactions.push({ hash: 7, compactRevision: 8, revision: 9, isComparable: true });
    await check.run();
    assert.deepEqual(trial.asked, [8, 9], 'the peers have another compact revision');
    assert.equal(trial.said('warn').filter((text) => text.startsWith('skipped')).length, 1);
  });

  it('a peer is unreachable or has another compact revision -> older compactions are compared', async () => {
    const { trial, check } = setUp((revision) => {
      if (revision === 8) return [7, unreachable];
      return revision === 6 ? [7, { compactRevision: 3, hash: 1 }] : [7, 7];
    });
    await check.run();
    assert.deepEqual([trial.asked, trial.raised], [[8, 6, 4], []]);
    assert.deepEqual(
      trial.logger.lines.filter(({ message }) => message === "Skipped peer's hash"),
      ['no response', "the peer's CompactRevision 3 doesn't match leader's CompactRevision 5"].map(
        (reason) => ({
          level: 'warn',
          message: "Skipped peer's hash",
          fields: { 'number-of-peers': 2, 'leader-id': '1', 'peer-id': '3', reason },
        }),
      ),
    );
    assert.deepEqual(trial.logger.lines.at(-1)?.fields, { 'number-of-hashes-checked': 3 });
    await check.run();
    assert.deepEqual(trial.asked, [8, 6, 4, 8, 6], 'matched compactions are skipped');
  });

  it('no peers, or no compaction yet -> nothing to compare', async () => {
    const alone = setUp([]);
    await alone.check.run();
    const { trial, check } = setUp([8]);
    trial.compactions = [];
    await check.run();
    assert.deepEqual([trial.asked, trial.raised, alone.trial.raised], [[], [], []]);
    assert.deepEqual(trial.said('info'), [
      'starting compact hash check',
      'finished compaction hash check',
    ]);
  });
});
