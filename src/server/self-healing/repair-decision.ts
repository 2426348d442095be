/**
 * Decides what the KV hashes and reports of the members prove about this member's state. Pure:
 * `hash-vote.ts` collects the input, and `state-repair.ts` acts on the result.
 *
 * A state *prevails* if all voters have it, or if the voters that have it independently are a
 * majority of all voters. A state is independent unless it is an unconfirmed copy from a snapshot.
 * If copies counted, a diverged leader could send a snapshot to one follower, and the two would
 * outvote the only correct member of three (CARE-I6).
 *
 * Learners are compared, but never counted. A voter that does not respond counts for neither side,
 * and does not lower the majority.
 */
import type { MemberId } from '../../base/ids.ts';
import type { MemberReport, ReportOutcome } from './member-report.ts';

/** What one peer contributed to a comparison. */
export interface Ballot {
  readonly id: MemberId;
  /** Undefined if the peer gave no hash for this member's revision and compact revision. */
  readonly hash: number | undefined;
  readonly report: ReportOutcome;
  /** For a lagging peer in a dispute: whether the hashes are equal at its revision, if known. */
  readonly isPrefix?: boolean | undefined;
}

/** This member's side of a comparison. */
export interface OwnBallot extends Pick<MemberReport, 'isCopy' | 'appliedIndex' | 'revision'> {
  readonly id: MemberId;
  readonly hash: number;
  /** False if no key is live: an equal hash still proves agreement, a different one nothing. */
  readonly isComparable: boolean;
  /** This member is already outvoted or in a dispute. */
  readonly isSuspect: boolean;
}

/** The outcome. If the state is not confirmed and there are no donors, nothing is decided. */
export interface Tally {
  /** This member's state prevails. */
  readonly isConfirmed: boolean;
  /**
   * The voters with a different state that prevails and may replace this member's: it is at
   * least as far along (CARE-I1, CARE-I7). Empty if there is no such state.
   */
  readonly donors: readonly MemberId[];
  /** Peers with this member's state, or with an earlier revision of it. */
  readonly agreeing: readonly MemberId[];
  /** Peers, learners included, whose state is known to differ. */
  readonly differing: readonly MemberId[];
  /** The differing voters, except those that report being outvoted: they have already conceded. */
  readonly dissenters: readonly MemberId[];
}

/**
 * Tallies one comparison. `ballots` are the peers'; `voters` are all voters of the cluster, whether
 * or not they responded, including this member unless it is a learner.
 */
export function countBallots(
  own: OwnBallot,
  ballots: readonly Ballot[],
  voters: readonly MemberId[],
): Tally {
  const differing = ballots.filter((ballot) => differs(own, ballot));
  const agreeing = ballots.filter((one) => one.hash === own.hash && !differing.includes(one));
  const countVoters = (ids: readonly MemberId[]): number =>
    voters.filter((id) => ids.includes(id)).length;
  // Copies count when all voters agree, since no voter is left for them to outvote. Otherwise a
  // cluster that grew from one member by snapshots could never confirm its state.
  const prevails = (all: readonly MemberId[], independent: readonly MemberId[]): boolean =>
    voters.length > 0 &&
    (countVoters(all) === voters.length || countVoters(independent) > voters.length / 2);
  // A peer without a report cannot say whether it is a copy. It may confirm a state, which
  // destroys nothing, but it never counts towards replacing one.
  const witnesses = agreeing.filter(
    ({ report }) => report === 'unsupported' || isIndependent(report),
  );
  // If the last key is deleted after a difference was found, no hash can prove that difference
  // again. A suspect member then yields to any other hash that prevails, or it would never serve.
  const sources = ballots
    .filter((one) => differing.includes(one) || (own.isSuspect && one.hash !== own.hash))
    .filter((one) => mayReplace(own, one));
  const donors = sources
    .map(({ hash }) => sources.filter((other) => other.hash === hash))
    .find((same) =>
      prevails(idsOf(same), idsOf(same.filter(({ report }) => isIndependent(report)))),
    );
  return {
    isConfirmed: prevails(
      [own.id, ...idsOf(agreeing)],
      [...(own.isCopy ? [] : [own.id]), ...idsOf(witnesses)],
    ),
    donors: idsOf(donors ?? []).filter((id) => voters.includes(id)),
    agreeing: idsOf(
      ballots.filter(
        (one) => !differing.includes(one) && (one.hash === own.hash || one.isPrefix === true),
      ),
    ),
    differing: idsOf(differing),
    dissenters: idsOf(
      differing.filter(({ report }) => typeof report !== 'object' || !report.isOutvoted),
    ).filter((id) => voters.includes(id)),
  };
}

/** Whether the peer reports an independent state. */
function isIndependent(report: ReportOutcome): boolean {
  return typeof report === 'object' && !report.isCopy;
}

/**
 * Whether the peer's state is known to differ. That can show without comparable hashes: by
 * revisions that contradict the applied indexes. Applying is deterministic, so a member that has
 * applied at least as many entries cannot have a lower revision.
 */
function differs(own: OwnBallot, { hash, report, isPrefix }: Ballot): boolean {
  if (isPrefix === false) return true;
  if (own.isComparable && hash !== undefined && hash !== own.hash) return true;
  if (typeof report !== 'object') return false;
  return (
    (report.appliedIndex >= own.appliedIndex && report.revision < own.revision) ||
    (report.appliedIndex <= own.appliedIndex && report.revision > own.revision)
  );
}

/**
 * Whether the peer's state may replace this member's: it has at least the same applied index and
 * revision. Any other state could lack writes that this member has acknowledged.
 */
function mayReplace(own: OwnBallot, { hash, report }: Ballot): boolean {
  if (hash === undefined || typeof report !== 'object') return false;
  return report.appliedIndex >= own.appliedIndex && report.revision >= own.revision;
}

function idsOf(ballots: readonly Ballot[]): MemberId[] {
  return ballots.map(({ id }) => id);
}
