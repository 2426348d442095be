/**
 * Leases, as their clients see them: one that is kept alive lives, one that nobody keeps alive
 * ends. Times are ms of the simulation's own clock.
 */
import type { Violation } from './history.ts';

export type LeaseFact = { readonly lease: bigint } & (
  | {
      /** A grant or keep-alive was answered, with this TTL. */
      readonly kind: 'renewed';
      readonly sentMs: number;
      readonly answeredMs: number;
      readonly ttlMs: number;
    }
  | {
      /** A grant or keep-alive that was not answered may have arrived, until this time. */
      readonly kind: 'maybeRenewed';
      readonly untilMs: number;
      readonly ttlMs: number;
    }
  /** Somebody asks for its end, whatever comes of it. */
  | { readonly kind: 'revoking'; readonly sentMs: number }
  /** A client saw the effect of its revocation then. */
  | { readonly kind: 'revoked'; readonly atMs: number }
  /** Its holder renews it in time, from then until the run ends. */
  | { readonly kind: 'held'; readonly atMs: number }
  /** It ended then: its keys went. */
  | { readonly kind: 'gone'; readonly atMs: number }
  /** Somebody was told then that there is no such lease. */
  | { readonly kind: 'missing'; readonly atMs: number }
  /** A member still had it when the run ended. */
  | { readonly kind: 'alive'; readonly atMs: number }
);

export interface LeaseBounds {
  /** How much too early a lease may end: what clocks that run fast make of its TTL, say. */
  readonly earlyMs: number;
  /** How long after its time a lease may live: what finding and revoking it may take. */
  readonly lateMs: number;
  /**
   * Times at which every lease may have been reset to its full TTL: elections, and the end of a
   * period in which no lease could be revoked.
   */
  readonly renewalsMs: readonly number[];
}

export function checkLeases(facts: readonly LeaseFact[], bounds: LeaseBounds): Violation[] {
  const byLease = new Map<bigint, LeaseFact[]>();
  for (const fact of facts) {
    byLease.set(fact.lease, [...(byLease.get(fact.lease) ?? []), fact]);
  }
  return [...byLease.values()].flatMap((list) => [
    ...checkEarly(list, bounds),
    ...checkLate(list, bounds),
    ...checkRevoked(list),
    ...checkHeld(list),
  ]);
}

/** A renewal that starts after any client has seen the revocation must fail. */
function checkRevoked(facts: readonly LeaseFact[]): Violation[] {
  const revoked = facts.find((fact) => fact.kind === 'revoked');
  if (revoked === undefined) return [];
  return facts.flatMap((fact) => {
    if (fact.kind !== 'renewed' || fact.sentMs < revoked.atMs) return [];
    const text = `lease ${fact.lease} was revoked by ${revoked.atMs}, but renewed at ${fact.sentMs}`;
    return [{ rule: 'lease-revoked', text }];
  });
}

/** A lease whose renewals are sent in time must survive, even if they get no response. */
function checkHeld(facts: readonly LeaseFact[]): Violation[] {
  const held = facts.find((fact) => fact.kind === 'held');
  const lost = facts.find((fact) => fact.kind === 'gone' || fact.kind === 'missing');
  if (held === undefined || lost === undefined) return [];
  const text = `lease ${held.lease} was renewed in time since ${held.atMs}, but was ${lost.kind} at ${lost.atMs}`;
  return [{ rule: 'lease-lost', text }];
}

/** Unless revoked, a lease must live for the returned TTL, counted from the client's request. */
function checkEarly(facts: readonly LeaseFact[], { earlyMs }: LeaseBounds): Violation[] {
  const goneMs = Math.min(
    ...facts.map((fact) =>
      fact.kind === 'gone' || fact.kind === 'missing' ? fact.atMs : Infinity,
    ),
  );
  const isRevoked = facts.some((fact) => fact.kind === 'revoking' && fact.sentMs <= goneMs);
  if (isRevoked) return [];
  return facts.flatMap((fact) => {
    if (fact.kind !== 'renewed' || fact.sentMs + fact.ttlMs - earlyMs <= goneMs) return [];
    const { lease, sentMs, ttlMs } = fact;
    const text = `lease ${lease} was gone at ${goneMs}, but renewed at ${sentMs} for ${ttlMs} ms`;
    return [{ rule: 'lease-early', text }];
  });
}

function checkLate(facts: readonly LeaseFact[], bounds: LeaseBounds): Violation[] {
  const endMs = latestEndMs(facts, bounds);
  return facts.flatMap((fact) => {
    if ((fact.kind !== 'gone' && fact.kind !== 'alive') || fact.atMs <= endMs) return [];
    const text = `lease ${fact.lease} was to end by ${endMs}, but was ${fact.kind} at ${fact.atMs}`;
    return [{ rule: 'lease-late', text }];
  });
}

function latestEndMs(
  facts: readonly LeaseFact[],
  { lateMs, renewalsMs }: Pick<LeaseBounds, 'lateMs' | 'renewalsMs'>,
): number {
  let endMs = -Infinity;
  let ttlMs = 0;
  for (const fact of facts) {
    if (fact.kind !== 'renewed' && fact.kind !== 'maybeRenewed') continue;
    const arrivedMs = fact.kind === 'renewed' ? fact.answeredMs : fact.untilMs;
    endMs = Math.max(endMs, arrivedMs + fact.ttlMs);
    ttlMs = Math.max(ttlMs, fact.ttlMs);
  }
  for (const renewedMs of renewalsMs.toSorted((a, b) => a - b)) {
    if (renewedMs <= endMs + lateMs) endMs = Math.max(endMs, renewedMs + ttlMs);
  }
  return endMs + lateMs;
}
