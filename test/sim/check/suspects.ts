import { areSameChanges } from './agreement.ts';
import type { Change, Operation } from './history.ts';
import { partsOf, putsOf } from './request-effect.ts';
import type { RevisionFloor } from './revision-floor.ts';
import { isOneKey } from './span.ts';
import { applied, removals } from './store-model.ts';
import type { Timeline } from './timeline.ts';

/** An unknown operation, an answered revocation, or a lease that may have ended by itself. */
export type Suspect = Operation | bigint;

/** What may have made a revision that no answer claims. */
export class Suspects {
  readonly #timeline: Timeline;
  readonly #floor: RevisionFloor;
  /** Unknown operations that may put a value, by that value. */
  readonly #writers = new Map<string, Operation>();
  /** Unknown puts with `ignore_value`, which no value identifies. */
  readonly #valueKeepers: Operation[] = [];
  /** Operations that may have made a revision of deletes only, by {@link deletionTarget}. */
  readonly #deleters = new Map<string | bigint | undefined, Operation[]>();
  /** Every lease that had keys, with the last revision at which it had one. */
  readonly #leases = new Map<bigint, number>();

  constructor(operations: readonly Operation[], timeline: Timeline, floor: RevisionFloor) {
    this.#timeline = timeline;
    this.#floor = floor;
    const last = timeline.lastRevisions();
    for (const operation of operations) {
      const { request, outcome } = operation;
      if (request.kind === 'grant' && outcome.kind !== 'refused') {
        const until = last.get(request.lease);
        if (until !== undefined) this.#leases.set(request.lease, until);
      }
      if (outcome.kind === 'answered' && request.kind === 'revoke') this.#addDeleter(operation);
      if (outcome.kind !== 'unknown') continue;
      if (request.kind === 'put' && request.keeps === 'value') this.#valueKeepers.push(operation);
      else for (const { value } of putsOf(request)) this.#writers.set(value, operation);
      const deletes = partsOf(request).some(({ kind }) => kind === 'delete');
      if (deletes || request.kind === 'revoke') this.#addDeleter(operation);
    }
  }

  /** Those for `revision`; operations before leases. */
  of(revision: number): Suspect[] {
    const changes = this.#timeline.changesAt(revision);
    const before = this.#timeline.viewAt(revision - 1);
    const lease = before.row(changes[0]?.key ?? '')?.lease ?? 0n;
    const operations = this.#writersOf(changes, lease)
      .filter(({ outcome }) => outcome.kind !== 'answered' || outcome.revision === revision)
      .filter(({ called }) => revision > this.#floor.before(called))
      .filter(({ request }) => areSameChanges(applied(before, request, revision).changes, changes));
    // A lease that still has keys has not ended.
    const mayHaveEnded = (this.#leases.get(lease) ?? Infinity) < revision;
    const isExpiry = mayHaveEnded && areSameChanges(removals(before, lease), changes);
    return isExpiry ? [...operations, lease] : operations;
  }

  #addDeleter(operation: Operation): void {
    const target = deletionTarget(operation);
    const others = this.#deleters.get(target);
    if (others === undefined) this.#deleters.set(target, [operation]);
    else others.push(operation);
  }

  /** Answered operations come first. `lease` is the one that the first changed key had. */
  #writersOf(changes: readonly Change[], lease: bigint): readonly Operation[] {
    const value = changes.find(({ row }) => row !== undefined)?.row?.value;
    if (value === undefined) {
      const rank = ({ outcome, called }: Operation): number =>
        outcome.kind === 'answered' ? -called : called;
      return [lease, changes[0]?.key ?? '', undefined]
        .flatMap((target) => this.#deleters.get(target) ?? [])
        .sort((a, b) => rank(a) - rank(b));
    }
    const writer = this.#writers.get(value);
    return writer === undefined ? this.#valueKeepers : [writer, ...this.#valueKeepers];
  }
}

/** The lease or the single key that an operation deletes; undefined for a range or a txn. */
function deletionTarget({ request }: Operation): string | bigint | undefined {
  if (request.kind === 'revoke') return request.lease;
  return request.kind === 'delete' && isOneKey(request.span) ? request.span.from : undefined;
}
