/** What a liveness run records for its checks. Times are those of the simulation's own clock. */
import type { Request } from '../check/history.ts';
import type { LeaseFact } from '../check/leases.ts';
import type { Observer } from './lock.ts';

/** A request to a healthy member. */
export interface TimedRequest {
  readonly kind: Request['kind'] | 'renewal';
  readonly member: string;
  readonly sentMs: number;
  /** Undefined while it is in flight. */
  outcome?: { readonly atMs: number; readonly isSuccess: boolean };
}

export class Observations {
  readonly requests: TimedRequest[] = [];
  readonly leases: LeaseFact[] = [];
  /** Leases that nobody renews, and that have not expired yet. */
  readonly abandoned = new Set<bigint>();
  /** The ways in which clients have seen each revocation. */
  readonly sightings: { readonly lease: bigint; readonly observer: Observer }[] = [];
  readonly electionsMs: number[] = [];
  /** When a fault or a leadership transfer began. */
  readonly disruptionsMs: number[] = [];
  /** When an operator began a leadership transfer. */
  readonly transfersMs: number[] = [];
  /** When snapshots replaced the states of members. */
  readonly installs: { readonly member: string; readonly atMs: number }[] = [];
  /** A deposed leader that still could not send, from its successor's election on. */
  muted: { readonly member: string; readonly fromMs: number; readonly untilMs: number } | undefined;
  /** When a quick election had to begin, or to continue. */
  quickElectionMs: number | undefined;
  /** A period without a healthy majority. */
  outage: { readonly fromMs: number; readonly untilMs: number } | undefined;
}
