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
import type { MemberId, Revision } from '../../base/ids.ts';
import type { MemberReport, ReportOutcome } from './member-report.ts';

/** One peer's responses in a KV hash comparison. */
export interface Ballot {
  readonly id: MemberId;
  /** Undefined if the peer gave no hash for this member's revision and compact revision. */
  readonly hash: number | undefined;
  readonly report: ReportOutcome;
  /**
   * Whether this member's hash at the peer's older revision equals the peer's hash, if known.
   * Checked only for a lagging peer whose data is in doubt.
   */
  readonly isPrefix?: boolean | undefined;
}

/** This member's side of a comparison. */
export interface OwnBallot extends Pick<MemberReport, 'isCopy' | 'appliedIndex' | 'revision'> {
  readonly id: MemberId;
  readonly hash: number;
  /**
   * False if the store has no live key. Equal hashes then still prove agreement, but different
   * hashes do not prove divergence.
   */
  readonly isComparable: boolean;
  /** An earlier comparison found a mismatch that involves this member and is still unresolved. */
  readonly isSuspect: boolean;
  /**
   * The quorum whose summary differed from this member's at the same applied index. That proves a
   * difference where hashes cannot, since no revision and compact revision are common to both.
   */
  readonly outvotedBy?: readonly MemberId[];
  /** If set, all later revisions come from the leader's entries, and no client has seen them. */
  readonly ownRevision?: Revision | undefined;
}

/**
 * The result of a KV hash comparison. Inconclusive if `isConfirmed` is false and `donors` empty.
 */
export interface Tally {
  /**
   * All voters have this member's KV hash, or a majority has it without counting snapshot copies.
   */
  readonly isConfirmed: boolean;
  /**
   * The voters from which this member may be repaired: they form a majority with a different hash,
   * and have at least its applied index and revision (CARE-I1, CARE-I7). Otherwise empty.
   */
  readonly donors: readonly MemberId[];
  /** Peers with this member's state, or with an earlier revision of it. */
  readonly agreeing: readonly MemberId[];
  /** Peers, learners included, whose state is known to differ. */
  readonly differing: readonly MemberId[];
  /** The voters in `differing`, except any that already report their own data as diverged. */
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
  // A peer that does not serve `report` cannot say whether its data came from a snapshot. It may
  // confirm this member's data, which destroys nothing, but never counts towards replacing it.
  const witnesses = agreeing.filter(
    ({ report }) => report === 'unsupported' || isIndependent(report),
  );
  // If the last key is deleted after a mismatch was found, no hash can prove that mismatch again. A
  // member with `isSuspect` then accepts repair from any majority with another hash, or it would
  // never serve clients again.
  const sources = ballots
    .filter((one) => differing.includes(one) || (own.isSuspect && one.hash !== own.hash))
    .filter((one) => mayReplace(own, one));
  const donors = sources
    .map(({ hash }) =>
      sources.filter(
        (other) => other.hash === hash && (hash !== undefined || outvotes(other, own)),
      ),
    )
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

/** Whether the peer reports that its data is not an unconfirmed copy from a snapshot. */
function isIndependent(report: ReportOutcome): boolean {
  return typeof report === 'object' && !report.isCopy;
}

/**
 * Whether the peer's state is known to differ. That can show without comparable hashes: by
 * revisions that contradict the applied indexes. Applying is deterministic, so a member that has
 * applied at least as many entries cannot have a lower revision.
 */
function differs(own: OwnBallot, ballot: Ballot): boolean {
  const { hash, report, isPrefix } = ballot;
  if (isPrefix === false || outvotes(ballot, own)) return true;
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
function mayReplace(own: OwnBallot, { report }: Ballot): boolean {
  if (typeof report !== 'object' || report.appliedIndex < own.appliedIndex) return false;
  return report.revision >= (own.ownRevision ?? own.revision);
}

function outvotes({ id }: Ballot, own: OwnBallot): boolean {
  return own.outvotedBy?.includes(id) === true;
}

function idsOf(ballots: readonly Ballot[]): MemberId[] {
  return ballots.map(({ id }) => id);
}
