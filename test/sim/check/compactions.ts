/** What compactions forget stays forgotten, and nothing else is refused as forgotten. */
import type { Operation, Request, Sequence, Sighting, Violation } from './history.ts';
import { operationText } from './operation-text.ts';
import { COMPACTED, FUTURE_REVISION } from './refusal.ts';
import { isSerializable, revisionsRead } from './request-effect.ts';
import { RevisionFloor } from './revision-floor.ts';

export class Compactions {
  readonly #asked: { readonly at: Sequence; readonly revision: number }[] = [];
  readonly #answered: { readonly at: Sequence; readonly revision: number }[] = [];

  constructor(operations: readonly Operation[]) {
    for (const { called, request, outcome } of operations) {
      if (request.kind !== 'compact' || outcome.kind === 'refused') continue;
      this.#asked.push({ at: called, revision: request.revision });
      if (outcome.kind === 'answered') {
        this.#answered.push({ at: outcome.returned, revision: request.revision });
      }
    }
  }

  /** The highest revision that may have been compacted before an event; 0 = none. */
  possibleBefore(event: Sequence): number {
    return highestBefore(this.#asked, event);
  }

  /** Whether `revision` itself may have been the compact revision before an event. */
  isPossibleAt(revision: number, event: Sequence): boolean {
    return this.#asked.some((one) => one.revision === revision && one.at < event);
  }

  /** The highest revision that was surely compacted before an event. */
  certainBefore(event: Sequence): number {
    return highestBefore(this.#answered, event);
  }
}

function highestBefore(
  list: readonly { readonly at: Sequence; readonly revision: number }[],
  event: Sequence,
): number {
  return list.reduce((most, { at, revision }) => (at < event ? Math.max(most, revision) : most), 0);
}

/** Checks the ranges at old revisions, and what was refused as too old or too new. */
export function checkCompactions(
  operations: readonly Operation[],
  sightings: readonly Sighting[] = [],
): Violation[] {
  const compactions = new Compactions(operations);
  const floor = new RevisionFloor(operations, sightings);
  return operations.flatMap((operation) => {
    const problem = problemOf(operation, compactions, floor);
    return problem === undefined
      ? []
      : [{ rule: 'compaction', text: `${operationText(operation)}: ${problem}` }];
  });
}

function problemOf(
  { request, called, outcome }: Operation,
  compactions: Compactions,
  floor: RevisionFloor,
): string | undefined {
  if (outcome.kind === 'unknown') return undefined;
  // A serializable read knows only what its member has got to.
  const isCurrent = !isSerializable(request);
  if (outcome.kind === 'answered') {
    const isGone = (revision: number): boolean => revision < compactions.certainBefore(called);
    return isCurrent && revisionsRead(request, outcome.result).some(isGone)
      ? 'was compacted'
      : undefined;
  }
  const seen = isCurrent ? floor.before(called) : 0;
  return rejectionProblem(request, outcome.error, {
    possible: compactions.possibleBefore(outcome.returned),
    seen,
  });
}

/** `seen` is a revision that the member must have reached. */
function rejectionProblem(
  request: Request,
  error: string,
  { possible, seen }: { readonly possible: number; readonly seen: number },
): string | undefined {
  const named = request.kind === 'compact' ? [request.revision] : revisionsRead(request);
  if (error === FUTURE_REVISION) return Math.max(...named) <= seen ? 'was seen before' : undefined;
  if (error !== COMPACTED) return undefined;
  // A compaction can overtake a stream of the current revision between two chunks.
  if (request.kind === 'range' && request.isStream === true && request.revision === 0)
    named.push(seen);
  const oldest = Math.min(...named);
  // The compacted revision itself can be read, but not compacted again.
  const isPossible = request.kind === 'compact' ? oldest <= possible : oldest < possible;
  return isPossible ? undefined : 'nobody compacted that';
}
