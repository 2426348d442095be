/**
 * Turns the KV hashes and reports of the members into evidence for the judge. Pure: `hash-vote.ts`
 * collects the input, and `state-repair.ts` acts on the result. A repair destroys data, so unlike
 * in the divergence check, only a state that is at least as far along can outvote (HEAL-I7).
 */

import type { MemberId, Revision } from '../../base/ids.ts';
import {
  type Evidence,
  judge,
  type Standing,
  standingOf,
  type Verdict,
} from '../../member/runtime/divergence/judge.ts';
import type { MemberReport, ReportOutcome } from './member-report.ts';

/** One peer's responses in a KV hash comparison. */
export interface Ballot {
  readonly id: MemberId;
  /** Undefined if the peer gave no hash for this member's revision and compact revision. */
  readonly hash: number | undefined;
  readonly report: ReportOutcome;
  /**
   * Whether this member's hash at the peer's older revision equals the peer's hash, if known.
   * Checked only for a lagging peer that is in a tie with this member, or not `isTrusted`.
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
  /** The result of an earlier comparison, which still stands. */
  readonly isOutvotedOrTied: boolean;
  /**
   * The quorum whose summary differed from this member's at the same applied index. That proves a
   * difference where hashes cannot, since no revision and compact revision are common to both.
   */
  readonly outvotedBy?: readonly MemberId[];
  /** If set, all later revisions come from the leader's entries, and no client has seen them. */
  readonly ownRevision?: Revision | undefined;
}

/**
 * Tallies one comparison. `ballots` are the peers'; `voters` are all voters of the cluster, whether
 * or not they responded, including this member unless it is a learner.
 */
export function countBallots(
  own: OwnBallot,
  ballots: readonly Ballot[],
  voters: readonly MemberId[],
): Verdict {
  const evidence = ballots.map((ballot) => evidenceOf(own, ballot));
  const verdict = judge({ id: own.id, standing: standingOf(false, own.isCopy) }, evidence, voters);
  // An earlier revision of this state ends a tie with that peer, but confirms nothing.
  const earlier = ballots.filter((one) => one.isPrefix === true && !differs(own, one));
  return { ...verdict, agreeing: [...verdict.agreeing, ...earlier.map(({ id }) => id)] };
}

function evidenceOf(own: OwnBallot, ballot: Ballot): Evidence {
  const { id, hash, report } = ballot;
  const party = { id, standing: standingIn(report) };
  const isKnown = hash !== undefined || outvotes(ballot, own);
  const stateId = isKnown && mayReplace(own, ballot) ? String(hash) : undefined;
  if (differs(own, ballot)) return { ...party, relation: 'differs', stateId };
  if (hash === own.hash) return { ...party, relation: 'same' };
  // If the last key is deleted after a mismatch was found, no hash can prove that mismatch again. An
  // outvoted or tied member then accepts repair from any majority with another hash, or it would
  // never serve clients again.
  return { ...party, relation: 'unproven', stateId: own.isOutvotedOrTied ? stateId : undefined };
}

/** A peer that could say where its state came from, but did not, may have a copy. */
function standingIn(report: ReportOutcome): Standing {
  if (typeof report === 'object') return standingOf(report.isOutvoted, report.isCopy);
  return report === 'unsupported' ? 'unknown' : 'copy';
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
