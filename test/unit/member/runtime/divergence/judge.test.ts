import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SummaryRound } from '../../../../../src/member/runtime/divergence/summary-round.ts';

const A = { revision: 5, keys: 2, digest: 7 };
const B = { ...A, revision: 6 };
const peer = (id: bigint, more: object) => ({
  id,
  appliedIndex: 10,
  isDiverged: false,
  isCopy: false,
  undecided: [],
  undecidedStates: {},
  log: { lastIndex: 10, syncedIndex: 10, installedIndex: 0 },
  standing: 'independent' as const,
  ...more,
});

/** The verdict for member 1, which has `A` at index 10. Peers are numbered from 2. */
function verdict(voters: number, peers: object[], own = {}): string {
  const ids = Array.from({ length: voters }, (_, at) => BigInt(at + 1));
  const round = new SummaryRound(
    { id: 1n, index: 10, summary: A, standing: 'independent', voters: ids, ...own },
    undefined as never,
  );
  for (const [at, more] of peers.entries())
    round.responses.set(BigInt(at + 2), peer(BigInt(at + 2), more));
  const { isConfirmed, outvotedBy } = round.comparison;
  return isConfirmed ? 'confirmed' : outvotedBy.join() || 'inconclusive';
}

describe('the verdict on a summary', () => {
  it('each field can tell two states apart', () => {
    for (const summary of [B, { ...A, keys: 3 }, { ...A, digest: 8 }])
      assert.equal(verdict(3, [{ summary }, { summary }]), '2,3');
    assert.equal(verdict(3, [{ summary: A }, { summary: B }]), 'confirmed');
  });

  it('DIVERGE-I2: without a quorum for one state, nobody is outvoted', () => {
    assert.equal(verdict(2, [{ summary: B }]), 'inconclusive');
    assert.equal(verdict(3, [{ summary: B }]), 'inconclusive');
    assert.equal(verdict(3, [{ summary: B }, {}]), 'inconclusive');
    assert.equal(verdict(3, [{ summary: B }, { summary: { ...B, keys: 9 } }]), 'inconclusive');
    assert.equal(verdict(4, [{ summary: B }, { summary: B }, { summary: A }]), 'inconclusive');
  });

  it('DIVERGE-I2: learners and outvoted members do not count', () => {
    assert.equal(verdict(1, [{ summary: B }, { summary: B }]), 'confirmed');
    assert.equal(
      verdict(3, [{ summary: B }, { summary: B, standing: 'outvoted' }]),
      'inconclusive',
    );
    assert.equal(verdict(0, [{ summary: B }], { voters: [2n] }), '2');
  });

  it('DIVERGE-I4: an outvoted member needs a quorum without itself, or all voters', () => {
    const own = { standing: 'outvoted' };
    assert.equal(verdict(3, [{ summary: A }], own), 'inconclusive');
    assert.equal(verdict(3, [{ summary: A }, { summary: A, ...own }], own), 'confirmed');
    assert.equal(verdict(1, [], own), 'confirmed');
  });

  it('DIVERGE-I2: a copy neither outvotes nor confirms, unless all voters agree', () => {
    const standing = 'copy';
    assert.equal(verdict(3, [{ summary: B }, { summary: B, standing }]), 'inconclusive');
    assert.equal(verdict(3, [{ summary: B }, { summary: A, standing }]), 'inconclusive');
    assert.equal(verdict(3, [{ summary: A }], { standing }), 'inconclusive');
    assert.equal(verdict(3, [{ summary: A }, { summary: A, standing }], { standing }), 'confirmed');
  });

  it('a quorum whose logs lack an applied entry outvotes; a minority, or starting members, do not', () => {
    assert.equal(verdict(3, [{ lastIndex: 9 }, { lastIndex: 4 }]), '2,3');
    assert.equal(verdict(3, [{ lastIndex: 9 }, { lastIndex: 10 }]), 'inconclusive');
    assert.equal(verdict(3, [{ lastIndex: 9 }, { appliedIndex: 3 }]), 'inconclusive');
  });
});
