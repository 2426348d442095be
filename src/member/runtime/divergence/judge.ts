/**
 * Decides whose data is right, for the divergence check and for auto-repair. Pure.
 *
 * A state *prevails* if all voters have it, or a quorum of voters that count. A member whose state
 * is a copy (an unconfirmed snapshot) does not count: otherwise a diverged leader could send one
 * snapshot, and then outvote the only correct member of three. An outvoted member does not count
 * either, or its state could prevail after other voters are removed. Learners are compared, but
 * never counted, and a silent voter does not lower the quorum.
 */
import type { MemberId } from '../../../base/ids.ts';

/**
 * How much a member's state counts in a comparison.
 *
 * - `independent`: counts in full.
 * - `copy`: installed from a snapshot, and not confirmed since.
 * - `outvoted`: a quorum has contradicted it.
 * - `unknown`: the member does not report its standing, for example because it runs etcd. It counts
 *   towards confirming a state, which destroys no data, but not towards outvoting one.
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
  /**
   * Identifies the peer's state: equal states have equal IDs. Set only if that state is eligible to
   * outvote this member's.
   */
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
    // If all voters agree, copies count too. Otherwise a cluster that grew from one member by
    // snapshots could never confirm a copy.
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
