/**
 * A tie is between two states, so it ends when the peer's state is replaced. This file detects that
 * from the peer's raft log indexes. Pure.
 *
 * A log never loses a committed entry that it has synced. If it ends before such an entry, the peer
 * was emptied, restored, or given an older volume. A silent or lagging peer proves nothing.
 */
import type { LogIndex } from '../../../base/ids.ts';
import { isStringArray } from '../../../base/parse-like.ts';

/** What a member reports of its raft log. The field names are on the wire. */
export interface LogExtent {
  readonly lastIndex: LogIndex;
  readonly syncedIndex: LogIndex;
  /** The index of the last snapshot that has replaced the member's state; 0 if there was none. */
  readonly installedIndex: LogIndex;
}

/** Validates the `log` of a peer's response. */
export function isLogExtent(log: Partial<LogExtent> | null | undefined): boolean {
  return [log?.lastIndex, log?.syncedIndex, log?.installedIndex].every(Number.isInteger);
}

/** The peer's side of a tie. The field names are on the wire, and in `provenance.json`. */
export interface TiedState {
  /** The peer's applied index when the tie was found. */
  readonly appliedIndex: LogIndex;
  /** The highest index that the peer is known to have synced, capped at `appliedIndex`. */
  readonly syncedIndex: LogIndex;
}

/** By the peer's ID in hex. A tie that was stored without a state has none until the peer responds. */
export type TiedStates = Readonly<Record<string, TiedState | undefined>>;

/** Validates the `undecided` and `undecidedStates` of a peer's response. */
export function areTies(ids: unknown, states: TiedStates | null | undefined): boolean {
  const isState = (state: TiedState): boolean =>
    [state.appliedIndex, state.syncedIndex].every(Number.isInteger);
  return (
    states instanceof Object &&
    isStringArray(ids) &&
    ids.every((id) => /^[\da-f]{1,16}$/.test(id)) &&
    ids.flatMap((id) => states[id] ?? []).every(isState)
  );
}

/** What one comparison has shown of a peer. */
export interface Sighting {
  readonly appliedIndex: LogIndex;
  readonly log: LogExtent;
  readonly differs: boolean;
  readonly isOutvoted?: boolean;
  /**
   * Whether the peer itself reports a tie with this member. If so, the tie continues even if the
   * peer has installed a snapshot since.
   */
  readonly reportsTie?: boolean;
}

/**
 * Returns the ties with the peers `ids` that have not ended. Each is a key of the result, even if
 * its state is unknown.
 */
export function remainingTies(
  ids: readonly string[],
  states: TiedStates | undefined,
  sightings: ReadonlyMap<string, Sighting>,
): TiedStates {
  const remaining: Record<string, TiedState | undefined> = {};
  for (const id of ids) {
    const [state, peer] = [states?.[id] ?? undefined, sightings.get(id)];
    const isReplaced = peer !== undefined && isGone(state, peer);
    if (peer?.differs === true) remaining[id] = stateOf(isReplaced ? undefined : state, peer);
    else if (!isReplaced) remaining[id] = state;
  }
  return remaining;
}

export function isGone(state: TiedState | undefined, peer: Sighting): boolean {
  const { log } = peer;
  if (state === undefined) return log.lastIndex === 0;
  const hasInstalled = log.installedIndex > state.appliedIndex && peer.reportsTie !== true;
  return hasInstalled || log.lastIndex < state.syncedIndex;
}

function stateOf(known: TiedState | undefined, peer: Sighting): TiedState {
  const appliedIndex = known?.appliedIndex ?? peer.appliedIndex;
  return { appliedIndex, syncedIndex: Math.min(appliedIndex, peer.log.syncedIndex) };
}
