/** Decides what the peers' summaries at one applied index prove about this member's state. Pure. */
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import { hexId } from '../../cluster/member.ts';
import type { Summary } from './summary-history.ts';
import type { PeerSummary } from './summary-rpc.ts';

/** This member's side of a comparison. */
export interface OwnSummary {
  readonly id: MemberId;
  readonly index: LogIndex;
  readonly summary: Summary;
  readonly isDiverged: boolean;
  /** The voters as of `index`. Those that do not respond count for neither side. */
  readonly voters: readonly MemberId[];
}

export interface Verdict {
  /** A quorum of the voters has this member's summary. */
  readonly isConfirmed: boolean;
  /** The quorum that contradicts this member, or those of it that remember having done so; empty if there is none. */
  readonly outvotedBy: readonly PeerSummary[];
  readonly agreeing: readonly PeerSummary[];
  readonly differing: readonly PeerSummary[];
}

export function judge(own: OwnSummary, peers: readonly PeerSummary[]): Verdict {
  const { voters } = own;
  const isVoter = ({ id }: { id: MemberId }): boolean => voters.includes(id);
  // Members that a quorum has contradicted do not count, or they could take over after voters are
  // removed. If all voters agree, no other state is left.
  const isQuorum = (members: readonly Pick<PeerSummary, 'id' | 'isDiverged'>[]): boolean => {
    const votes = members.filter(isVoter);
    const trusted = votes.filter(({ isDiverged }) => !isDiverged);
    return (
      votes.length > 0 && (votes.length === voters.length || 2 * trusted.length > voters.length)
    );
  };
  const having = (summary: Summary | undefined): PeerSummary[] =>
    peers.filter((peer) => areEqual(peer.summary, summary));
  const agreeing = having(own.summary);
  const differing = peers.filter((peer) => peer.summary !== undefined && !agreeing.includes(peer));
  // Each quorum includes a member that has a committed entry. If one lacks `own.index`, that entry
  // is from another history, as when the others were restored while this member kept running.
  const lacking = peers.filter(({ lastIndex }) => lastIndex !== undefined && lastIndex < own.index);
  const opponents = [...differing.map(({ summary }) => having(summary)), lacking].find(isQuorum);
  const isConfirmed = isQuorum([own, ...agreeing]);
  // A restart must not undo a verdict because one of its quorum is down by then.
  const witnesses = differing.filter(
    ({ outvoted, isDiverged }) =>
      !isConfirmed && !isDiverged && outvoted?.includes(hexId(own.id)) === true,
  );
  return {
    isConfirmed,
    outvotedBy: (opponents ?? witnesses).filter(isVoter),
    agreeing,
    differing,
  };
}

function areEqual(a: Summary | undefined, b: Summary | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  return a.revision === b.revision && a.keys === b.keys && a.digest === b.digest;
}
