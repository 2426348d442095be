import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  afterComparison,
  afterForeignWrite,
  afterSnapshot,
  type Comparison,
  TRUSTED,
  type Verdict,
} from '../../../../../src/member/runtime/divergence/verdict.ts';
import { volatileProvenance } from '../../../../support/server/stub-member-ports.ts';

/** Member 1 of three. */
const VERDICTS: readonly Verdict[] = [
  TRUSTED,
  { state: 'tied', ties: { 2: undefined } },
  { state: 'outvoted', by: [2n, 3n] },
  { state: 'replaceable', by: [2n, 3n] },
  { state: 'replaceable', by: [] },
];
const statesAfter = (next: (verdict: Verdict) => Verdict): string =>
  VERDICTS.map((verdict) => next(verdict).state).join(' ');

describe('the transitions of the verdict', () => {
  const confirmed = { isConfirmed: true, agreeing: [2n, 3n] };
  const lost = { differing: [2n], differingVoters: [2n] };
  const outvotedPeer = new Map([
    [
      '2',
      {
        appliedIndex: 1,
        log: { lastIndex: 1, syncedIndex: 1, installedIndex: 0 },
        differs: false,
        isOutvoted: true,
      },
    ],
  ]);
  const unchanged = 'trusted tied outvoted replaceable replaceable';
  const tieEnds = 'trusted trusted outvoted replaceable replaceable';
  const rows: [string, Partial<Comparison>, string][] = [
    ['silence', {}, unchanged],
    ['equal summaries', { ...confirmed, evidence: 'summaries' }, unchanged],
    ['equal hashes', confirmed, 'trusted trusted trusted trusted trusted'],
    ['one equal hash, without a quorum', { agreeing: [2n] }, tieEnds],
    ['a difference without a quorum', lost, 'tied tied outvoted replaceable replaceable'],
    ['the peer loses by summaries', { ...lost, isConfirmed: true, evidence: 'summaries' }, tieEnds],
    ['the peer is outvoted', { sightings: outvotedPeer }, tieEnds],
    ['the peer is removed', { voters: [1n, 3n] }, tieEnds],
    [
      'no other voter is left',
      { voters: [1n], isConfirmed: true },
      'trusted trusted outvoted replaceable trusted',
    ],
    [
      'a quorum differs',
      { outvotedBy: [2n, 3n] },
      'outvoted outvoted outvoted replaceable replaceable',
    ],
    [
      'a quorum differs, and is ahead',
      { donors: [2n, 3n] },
      Array(5).fill('replaceable').join(' '),
    ],
  ];
  for (const [name, shown, expected] of rows)
    it(name, () => {
      const comparison: Comparison = {
        evidence: 'hashes',
        voters: [1n, 2n, 3n],
        sightings: new Map(),
        isConfirmed: false,
        outvotedBy: [],
        agreeing: [],
        differing: [],
        differingVoters: [],
        ...shown,
      };
      assert.equal(
        statesAfter((verdict) => afterComparison(verdict, comparison)),
        expected,
      );
    });

  it('a snapshot, without and with auto-repair', () => {
    assert.equal(
      statesAfter((one) => afterSnapshot(one, false)),
      Array(5).fill('trusted').join(' '),
    );
    assert.equal(
      statesAfter((one) => afterSnapshot(one, true)),
      'trusted trusted trusted replaceable replaceable',
    );
  });

  it('another program has replaced the backend', () => {
    assert.equal(statesAfter(afterForeignWrite), 'trusted tied tied replaceable replaceable');
  });
});

describe('a stored verdict', () => {
  it('is read as it was written', () => {
    const provenance = volatileProvenance();
    for (const verdict of [...VERDICTS, ...VERDICTS.toReversed()]) {
      provenance.setVerdict(verdict);
      assert.deepEqual(provenance.verdict, verdict);
    }
  });

  it('of 0.11.0 holds, whichever of its two checks found it', () => {
    const state = { appliedIndex: 7, syncedIndex: 6 };
    for (const [record, verdict] of [
      [{ outvotedBy: ['2', 'b'] }, { state: 'outvoted', by: [2n, 11n] }],
      [
        { outvotedBy: ['2'], dissenters: ['2'] },
        { state: 'outvoted', by: [2n] },
      ],
      [
        { isOutvoted: true, undecided: ['2'] },
        { state: 'replaceable', by: [] },
      ],
      [
        { isOutvoted: true, outvotedBy: ['2'] },
        { state: 'replaceable', by: [2n] },
      ],
      [
        { dissenters: ['2'], dissenterStates: { 2: state }, undecided: ['3'] },
        { state: 'tied', ties: { 2: state, 3: undefined } },
      ],
      [{ undecided: [], undecidedStates: { 2: state } }, TRUSTED],
    ] as const) {
      const provenance = volatileProvenance();
      provenance.update(record);
      assert.deepEqual(provenance.verdict, verdict);
    }
  });

  it('replaces the ties of earlier releases, and keeps the field without which 0.12.0 discards the file', () => {
    const provenance = volatileProvenance();
    provenance.update({ dissenters: ['3'], dissenterStates: { 3: undefined } });
    provenance.setVerdict({ state: 'tied', ties: { 2: undefined } });
    assert.deepEqual([provenance.record.dissenters, provenance.record.undecided], [[], ['2']]);
    assert.doesNotMatch(JSON.stringify(provenance.record), /dissenterStates/);
  });
});
