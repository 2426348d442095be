import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ClusterMember } from '../../../../src/member/cluster/member.ts';
import {
  checkMayAdd,
  checkMayPromote,
  checkMayRemove,
  type QuorumView,
  replacementBlocker,
} from '../../../../src/member/cluster/quorum-rules.ts';

const NOW_MS = 100_000;
const VOTER = { isLearner: false };
const LEARNER = { isLearner: true };

/**
 * Builds a cluster with one member per letter: `v` a healthy voter, `n` a voter connected for only
 * 5 s, `d` a voter that is down, `u` an unstarted voter, `l` a learner, `h` a connected voter whose disk
 * hangs. IDs start at 1, which is
 * the local member.
 */
function viewOf(letters: string): QuorumView {
  const members = Array.from(
    letters,
    (letter, at): ClusterMember => ({
      id: BigInt(at + 1),
      peerURLs: [],
      isLearner: letter === 'l',
      name: letter === 'u' ? '' : letter,
      clientURLs: [],
    }),
  );
  const since = { v: 1, n: NOW_MS - 5000, d: undefined, u: undefined, l: 1, h: 1 };
  return {
    cluster: { members, member: (id) => members[Number(id) - 1], localId: 1n },
    peers: {
      activeSince: (id) => since[letters[Number(id) - 1] as keyof typeof since],
      activePeers: 0,
    },
    keepsUp: (id) => 'vnl'.includes(letters[Number(id) - 1] ?? '?'),
    nowMs: NOW_MS,
  };
}

const NOT_STARTED = { code: 'SERVER_NOT_ENOUGH_STARTED' };
const UNHEALTHY = { code: 'SERVER_UNHEALTHY' };

type ExpectedError = typeof NOT_STARTED | undefined;

function expect(error: ExpectedError, check: () => void): void {
  if (error === undefined) check();
  else assert.throws(check, error);
}

describe('quorum rules: MEMBERSHIP-I7', () => {
  const ADDS: [string, ExpectedError, ExpectedError][] = [
    // Columns: the members, the error for adding a voter, the error for adding a learner.
    ['v', undefined, undefined],
    ['u', NOT_STARTED, undefined],
    ['vv', undefined, undefined],
    ['vu', NOT_STARTED, UNHEALTHY],
    ['vd', UNHEALTHY, UNHEALTHY],
    ['vvv', undefined, undefined],
    ['vvd', UNHEALTHY, UNHEALTHY],
    ['vvn', UNHEALTHY, UNHEALTHY],
    ['vvu', NOT_STARTED, UNHEALTHY],
    ['vuu', NOT_STARTED, UNHEALTHY],
    ['vvvd', undefined, undefined],
    ['vl', undefined, undefined],
    ['vvll', undefined, undefined],
  ];
  for (const [letters, voter, learner] of ADDS) {
    it(`checks adding a voter and a learner to cluster ${letters}`, () => {
      expect(voter, () => checkMayAdd(VOTER, viewOf(letters)));
      expect(learner, () => checkMayAdd(LEARNER, viewOf(letters)));
    });
  }

  const REMOVALS: [string, bigint, ExpectedError][] = [
    ['v', 1n, NOT_STARTED],
    ['v', 9n, undefined],
    ['vv', 2n, undefined],
    ['vd', 2n, undefined],
    ['vd', 1n, UNHEALTHY],
    ['vu', 2n, undefined],
    ['vu', 1n, NOT_STARTED],
    ['vvd', 3n, undefined],
    ['vvd', 2n, UNHEALTHY],
    ['vvv', 2n, undefined],
    ['vvn', 2n, UNHEALTHY],
    ['vuu', 2n, NOT_STARTED],
    ['vl', 2n, undefined],
    ['ul', 2n, undefined],
  ];
  for (const [letters, id, error] of REMOVALS) {
    it(`checks removing member ${id} from cluster ${letters}`, () =>
      expect(error, () => checkMayRemove(id, viewOf(letters))));
  }

  it('a voter whose disk hangs -> it may be removed, but no voter that the quorum needs', () => {
    expect(UNHEALTHY, () => checkMayRemove(2n, viewOf('vvh')));
    expect(undefined, () => checkMayRemove(3n, viewOf('vvh')));
    expect(undefined, () => checkMayRemove(2n, viewOf('vvvvh')));
  });

  it('a tie -> followers that await a snapshot count, unless they could get the removed state', () => {
    const remove = (id: bigint, letters: string, leader: bigint, differing: bigint[]) => () => {
      const tie = { leader, differing: new Set(differing), canCatchUp: () => true };
      checkMayRemove(id, { ...viewOf(letters), tie });
    };
    for (const leader of [1n, 2n]) for (const id of [1n, 2n]) remove(id, 'vvh', leader, [2n])();
    remove(2n, 'vvvhh', 1n, [2n, 3n])();
    for (const leader of [2n, 3n])
      assert.throws(remove(2n, 'vvvhh', leader, [2n, 3n]), /move-leader/);
    // The request is sent to a member with the state that is removed.
    remove(2n, 'vvvhh', 3n, [3n])();
    assert.throws(remove(2n, 'vvvhh', 1n, [3n]), /move-leader/);
  });

  it('a dead member is replaced only if a quorum is synced', () => {
    const blocker = (letters: string) => {
      const view = viewOf(letters);
      return replacementBlocker(view.cluster.members[2] as ClusterMember, view);
    };
    assert.deepEqual(
      [blocker('vvd'), blocker('vhd')],
      [undefined, '1 of 3 voters are healthy, and the quorum is 2'],
    );
  });

  it('a promotion needs a quorum of started members, counting the learner', () => {
    for (const letters of ['vl', 'vul', 'vvul', 'vdl']) checkMayPromote(viewOf(letters));
    for (const letters of ['ul', 'uul', 'vuul']) {
      assert.throws(() => checkMayPromote(viewOf(letters)), NOT_STARTED);
    }
  });
});
