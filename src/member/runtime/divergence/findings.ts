/** What the divergence check has found about this member, and what can end a finding. Pure. */
import type { MemberId } from '../../../base/ids.ts';
import type { Verdict } from './judge.ts';

/** At most one of the lists has members. */
export interface Findings {
  /** The quorum that has contradicted this member's state. */
  readonly outvotedBy: readonly MemberId[];
  /** The voters with which this member is in a tie: they differ, and no quorum has decided. */
  readonly undecided: readonly MemberId[];
}

export const NO_FINDINGS: Findings = { outvotedBy: [], undecided: [] };

/**
 * Returns the findings after a comparison of summaries. Equal summaries do not clear a finding:
 * they omit the values, so a compare-and-swap that succeeds on one side only can make them equal.
 */
export function afterSummaries(findings: Findings, verdict: Verdict): Findings {
  const { isConfirmed, outvotedBy, differing, differingVoters } = verdict;
  if (outvotedBy.length > 0) return { outvotedBy, undecided: [] };
  if (findings.outvotedBy.length > 0) return findings;
  const hasLost = (id: MemberId): boolean => isConfirmed && differing.includes(id);
  const open = new Set([...findings.undecided, ...differingVoters]);
  return { outvotedBy, undecided: [...open].filter((id) => !hasLost(id)) };
}

export function afterHashes(findings: Findings, verdict: Verdict): Findings {
  const { isConfirmed, outvotedBy, agreeing } = verdict;
  if (outvotedBy.length > 0) return { outvotedBy, undecided: [] };
  // At least one peer must agree, so that a sole remaining voter cannot confirm its own state.
  if (isConfirmed && agreeing.length > 0) return NO_FINDINGS;
  return { ...findings, undecided: findings.undecided.filter((id) => !agreeing.includes(id)) };
}

export function countOf({ outvotedBy, undecided }: Findings): number {
  return outvotedBy.length + undecided.length;
}
