import type { Cause } from './attribution.ts';
import type { Operation, Violation } from './history.ts';
import type { LeaseFact } from './leases.ts';
import { operationText } from './operation-text.ts';
import { removals } from './store-model.ts';
import type { Timeline } from './timeline.ts';

/**
 * A lease that was revoked has no keys from then on. (That all its keys go in one revision
 * follows from the causes: a revision that deletes some of them has none.)
 */
export function checkLeaseKeys(operations: readonly Operation[], timeline: Timeline): Violation[] {
  const last = timeline.lastRevisions();
  return operations.flatMap((operation) => {
    const { request, outcome } = operation;
    if (request.kind !== 'revoke' || outcome.kind !== 'answered') return [];
    const until = last.get(request.lease) ?? 0;
    if (until < outcome.revision) return [];
    return [
      { rule: 'lease-keys', text: `${operationText(operation)}, but it had keys at ${until}` },
    ];
  });
}

/** LeaseTimeToLive has listed `keys`, while every member was within the revisions `from` to `to`. */
export interface KeyListing {
  readonly lease: bigint;
  readonly keys: readonly string[];
  readonly from: number;
  readonly to: number;
}

/** Checks each key by itself, since a listing can show a part of a suspended write. */
export function checkKeyListings(listings: readonly KeyListing[], timeline: Timeline): Violation[] {
  return listings.flatMap(({ lease, keys, from, to }) => {
    const states = Array.from({ length: to - from + 1 }, (_, at) =>
      removals(timeline.viewAt(from + at), lease).map(({ key }) => key),
    );
    return [...new Set([...keys, ...states.flat()])]
      .filter((key) => states.every((state) => state.includes(key) !== keys.includes(key)))
      .map((key) => ({
        rule: 'lease-keys',
        text: `lease ${lease} lists [${keys.join()}] at ${from} to ${to}, which is wrong for ${key}`,
      }));
  });
}

/** When leases ended by themselves, as their keys show; `timeOf` a revision is in ms. */
export function expiryFacts(
  causes: ReadonlyMap<number, Cause>,
  timeOf: (revision: number) => number,
): LeaseFact[] {
  return [...causes].flatMap(([revision, cause]): LeaseFact[] =>
    cause.kind === 'expiry' ? [{ kind: 'gone', lease: cause.lease, atMs: timeOf(revision) }] : [],
  );
}
