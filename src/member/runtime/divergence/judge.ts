/**
 * Decides whose data is right, for the divergence check and for auto-repair. Pure.
 *
 * A state *prevails* if all voters have it, or a quorum of voters that count. A copy does not count,
 * or a diverged leader could send one snapshot, and outvote the only correct member of three. Nor
 * does an outvoted member, which could otherwise take over after voters are removed. Learners are
 * compared, but never counted, and a silent voter does not lower the quorum.
 */
import type { MemberId } from '../../../base/ids.ts';

/**
 * - `copy`: installed from a snapshot, and not confirmed since.
 * - `unknown`: the member cannot say, as etcd cannot. It may confirm a state, which destroys
 *   nothing, but does not count against one.
 */
export type Standing = 'independent' | 'copy' | 'outvoted' | 'unknown';

export interface Party {
  readonly id: MemberId;
  readonly standing: Standing;
}

/** What one comparison has shown of a peer. */
export interface Evidence extends Party {
  /** `unproven` if nothing comparable was obtained. */
  readonly relation: 'same' | 'differs' | 'unproven';
  /** Identifies the peer's state, if that may outvote this member's. Equal states have equal IDs. */
  readonly stateId?: string | undefined;
}

export interface Verdict {
  /** This member's state prevails. */
  readonly isConfirmed: boolean;
  /** The voters of another state that prevails; empty if there is none. */
  readonly outvotedBy: readonly MemberId[];
  readonly agreeing: readonly MemberId[];
  readonly differing: readonly MemberId[];
  /** The voters in `differing` that are not outvoted themselves. */
  readonly differingVoters: readonly MemberId[];
}

export function standingOf(isOutvoted: boolean, isCopy: boolean): Standing {
  if (isOutvoted) return 'outvoted';
  return isCopy ? 'copy' : 'independent';
}

/** `voters` are all voters, whether or not they responded. */
export function judge(
  own: Party,
  peers: readonly Evidence[],
  voters: readonly MemberId[],
): Verdict {
  const voting = (parties: readonly Party[]) => parties.filter(({ id }) => voters.includes(id));
  const prevails = (parties: readonly Party[], counted: readonly Standing[]): boolean => {
    const votes = voting(parties);
    const countedVotes = votes.filter(({ standing }) => counted.includes(standing));
    // Without this, a cluster that grew from one member by snapshots could never confirm a copy.
    const isUnanimous = votes.length > 0 && votes.length === voters.length;
    return isUnanimous || 2 * countedVotes.length > voters.length;
  };
  const agreeing = peers.filter(({ relation }) => relation === 'same');
  const differing = peers.filter(({ relation }) => relation === 'differs');
  const winners = peers
    .map(({ stateId }) =>
      peers.filter((other) => stateId !== undefined && other.stateId === stateId),
    )
    .find((side) => prevails(side, ['independent']));
  return {
    isConfirmed: prevails([own, ...agreeing], ['independent', 'unknown']),
    outvotedBy: idsOf(voting(winners ?? [])),
    agreeing: idsOf(agreeing),
    differing: idsOf(differing),
    differingVoters: idsOf(voting(differing).filter(({ standing }) => standing !== 'outvoted')),
  };
}

function idsOf(parties: readonly Party[]): MemberId[] {
  return parties.map(({ id }) => id);
}
