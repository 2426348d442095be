/** Decides what the hashes and reports of the members prove about this member's state. */
import type { MemberId } from '../../base/ids.ts';
import { isOtherHistory, type MemberReport, type ReportOutcome } from './member-report.ts';

export interface Ballot {
  readonly id: MemberId;
  /** Undefined if the member has not hashed the same revisions. */
  readonly hash: number | undefined;
  readonly report: ReportOutcome;
  /** For a member that lags: whether the states are equal up to its revision, if that is known. */
  readonly isPrefix?: boolean | undefined;
}

export interface OwnBallot
  extends Pick<MemberReport, 'history' | 'isCopy' | 'appliedIndex' | 'revision'> {
  readonly id: MemberId;
  readonly hash: number;
}

export interface Verdict {
  /** All voters, or a majority of independent voters, have this member's state. */
  readonly isConfirmed: boolean;
  /** Voters whose state may replace this member's; none unless they are a majority. */
  readonly donors: readonly MemberId[];
  /** Other members with this member's state, or with an earlier revision of it. */
  readonly agreeing: readonly MemberId[];
  /** Members with another state. */
  readonly differing: readonly MemberId[];
  /** The differing voters that no majority has outvoted. */
  readonly dissenters: readonly MemberId[];
  /** The history of the agreeing members; empty if none knows it. */
  readonly history: string;
}

export function countBallots(
  own: OwnBallot,
  ballots: readonly Ballot[],
  voters: readonly MemberId[],
): Verdict {
  const differing = ballots.filter((ballot) => differs(own, ballot));
  const agreeing = ballots.filter((one) => one.hash === own.hash && !differing.includes(one));
  const countVoters = (ids: readonly MemberId[]): number =>
    voters.filter((id) => ids.includes(id)).length;
  // Copies count only when all voters agree: then no voter has a state that they could outvote.
  const prevails = (all: readonly MemberId[], independent: readonly MemberId[]): boolean =>
    voters.length > 0 &&
    (countVoters(all) === voters.length || countVoters(independent) > voters.length / 2);
  const witnesses = agreeing.filter(({ report }) => report === 'unsupported' || isOriginal(report));
  const sources = differing.filter((ballot) => mayReplace(own, ballot));
  const donors = sources
    .map(({ hash }) => sources.filter((other) => other.hash === hash))
    .find((same) => prevails(idsOf(same), idsOf(same.filter(({ report }) => isOriginal(report)))));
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
    history:
      agreeing
        .map(({ report }) => (typeof report === 'object' ? report.history : ''))
        .find((history) => history !== '') ?? '',
  };
}

function isOriginal(report: ReportOutcome): boolean {
  return typeof report === 'object' && !report.isCopy;
}

/** Within one history, more applied entries never mean a lower revision. */
function differs(own: OwnBallot, { hash, report, isPrefix }: Ballot): boolean {
  if (isPrefix === false || (hash !== undefined && hash !== own.hash)) return true;
  if (typeof report !== 'object') return false;
  return (
    isOtherHistory(own.history, report.history) ||
    (report.appliedIndex >= own.appliedIndex && report.revision < own.revision) ||
    (report.appliedIndex <= own.appliedIndex && report.revision > own.revision)
  );
}

/** Whether the peer is of the same history, and has come at least as far in it. */
function mayReplace(own: OwnBallot, { hash, report }: Ballot): boolean {
  if (hash === undefined || typeof report !== 'object') return false;
  // A member that joined by snapshot learns its history only when its state is confirmed.
  const isSameHistory = report.history === own.history || (own.history === '' && own.isCopy);
  const isAsFar = report.appliedIndex >= own.appliedIndex && report.revision >= own.revision;
  return isSameHistory && isAsFar;
}

function idsOf(ballots: readonly Ballot[]): MemberId[] {
  return ballots.map(({ id }) => id);
}
