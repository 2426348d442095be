/**
 * The state machine that answers "is my data the cluster's?". Pure: `verdict-keeper.ts` stores the
 * verdict and acts on it. docs/decisions/0028 has the table of its transitions.
 */
import type { MemberId } from '../../../base/ids.ts';
import type { LogFields } from '../../../base/ports/logger.ts';
import { hexId } from '../../cluster/member.ts';
import { type Judgement, type Standing, standingOf } from './judge.ts';
import { remainingTies, type Sighting, type TiedStates } from './tied-states.ts';

export type Verdict =
  | { readonly state: 'trusted' }
  /** The voters in `ties` differ, and no quorum has decided. */
  | { readonly state: 'tied'; readonly ties: TiedStates }
  /** The quorum `by` has another state, which may lack writes that this member has. */
  | { readonly state: 'outvoted'; readonly by: readonly MemberId[] }
  /**
   * Outvoted by a state that is at least as far along, so a snapshot may replace this one. Afterwards
   * `by` is empty, until hashes confirm or outvote the new state.
   */
  | { readonly state: 'replaceable'; readonly by: readonly MemberId[] };

export const TRUSTED: Verdict = { state: 'trusted' };

/** What one comparison has shown, so far. */
export interface Comparison extends Judgement {
  /**
   * Equal summaries end no verdict: they omit the values, so a compare-and-swap that succeeds on one
   * side only can make them equal.
   */
  readonly evidence: 'summaries' | 'hashes';
  readonly voters: readonly MemberId[];
  /** The quorum whose state may replace this member's (HEAL-I7). */
  readonly donors?: readonly MemberId[];
  /** The peers that have described themselves, by their IDs in hex. */
  readonly sightings: ReadonlyMap<string, Sighting>;
  /** The ties of the peers that have this member's state. */
  readonly inherited?: TiedStates;
}

/** A comparison that auto-repair has made before the member joined raft. */
export interface StartFinding {
  readonly comparison: Comparison;
  /** Describe the evidence, for the log. */
  readonly fields: LogFields;
}

export function afterComparison(verdict: Verdict, comparison: Comparison): Verdict {
  const { evidence, isConfirmed, outvotedBy, agreeing, donors = [] } = comparison;
  if (donors.length > 0) return { state: 'replaceable', by: donors };
  if (outvotedBy.length > 0)
    return { state: verdict.state === 'replaceable' ? 'replaceable' : 'outvoted', by: outvotedBy };
  // A sole remaining voter cannot confirm a state that others have outvoted.
  const hasWitness = agreeing.length > 0 || outvotersOf(verdict).length === 0;
  if (evidence === 'hashes' && isConfirmed && hasWitness) return TRUSTED;
  return isOutvoted(verdict) ? verdict : tiedWith(tiesAfter(tiesOf(verdict), comparison));
}

/** A tie does not end because its peer is silent, or stopping the right member would end it. */
function tiesAfter(before: TiedStates, comparison: Comparison): TiedStates {
  const { evidence, voters, isConfirmed, agreeing, differing, sightings } = comparison;
  const known = { ...comparison.inherited, ...before };
  const isOpen = (id: MemberId): boolean =>
    (hexId(id) in known || comparison.differingVoters.includes(id)) &&
    sightings.get(hexId(id))?.isOutvoted !== true &&
    !(isConfirmed && differing.includes(id)) &&
    !(evidence === 'hashes' && agreeing.includes(id));
  return remainingTies(voters.filter(isOpen).map(hexId), known, sightings);
}

/** A snapshot has replaced the state. Auto-repair `awaitsHashes` before it trusts the new one. */
export function afterSnapshot({ state }: Verdict, awaitsHashes: boolean): Verdict {
  return state === 'replaceable' && awaitsHashes ? { state, by: [] } : TRUSTED;
}

/** Another program has replaced the backend, perhaps with the same content. Hashes have to decide. */
export function afterForeignWrite(verdict: Verdict): Verdict {
  if (verdict.state === 'replaceable') return { ...verdict, by: [] };
  if (verdict.state !== 'outvoted') return verdict;
  return tiedWith(Object.fromEntries(verdict.by.map((id) => [hexId(id), undefined])));
}

export function tiedWith(ties: TiedStates): Verdict {
  return Object.keys(ties).length === 0 ? TRUSTED : { state: 'tied', ties };
}

export function isOutvoted({ state }: Verdict): boolean {
  return state === 'outvoted' || state === 'replaceable';
}

export function outvotersOf(verdict: Verdict): readonly MemberId[] {
  return 'by' in verdict ? verdict.by : [];
}

export function tiesOf(verdict: Verdict): TiedStates {
  return verdict.state === 'tied' ? verdict.ties : {};
}

export function tiedPeersOf(verdict: Verdict): MemberId[] {
  return Object.keys(tiesOf(verdict)).map((id) => BigInt(`0x${id}`));
}

/**
 * If none of the members that outvoted this one is still a voter, their verdict may concern another
 * cluster, so this member's state counts again.
 */
export function ownStanding(
  verdict: Verdict,
  isCopy: boolean,
  voters: readonly MemberId[],
): Standing {
  return standingOf(
    outvotersOf(verdict).some((id) => voters.includes(id)),
    isCopy,
  );
}
