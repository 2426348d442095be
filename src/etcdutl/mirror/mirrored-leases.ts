/**
 * Gives the destination the leases of the mirrored keys, with the same IDs, so that their holders can
 * renew them there after a move. A lease is renewed until the deletes of its keys have been mirrored.
 */
import type { LeaseId, Revision } from '../../base/ids.ts';
import { LeaseService } from '../../pb/index.ts';
import { leaseText } from '../../server/request-log/audit-log.ts';
import { isRpcError, MirrorError } from './errors.ts';
import type { Remote, RemotePorts } from './remote.ts';

const { LeaseGrant, LeaseKeepAlive, LeaseRevoke, LeaseTimeToLive } = LeaseService.methods;

/** For a lease that had ended at the source before the mirror reached its keys. */
const ENDED_TTL_S = 60;
const CALLS_MAX = 64;

interface MirroredLease {
  dueMs: number;
  /** Only a lease that this process has granted is revoked; any other is left to expire. */
  readonly isOwn: boolean;
  /** A revision by which the source had ended it. */
  endedBy?: Revision | undefined;
}

export class MirroredLeases {
  /** Set when a lease has ended at the destination, which has deleted its keys there. */
  hasLostKeys = false;
  readonly #source: Remote;
  readonly #destination: Remote;
  readonly #ports: RemotePorts;
  readonly #leases = new Map<LeaseId, MirroredLease>();

  constructor(source: Remote, destination: Remote, ports: RemotePorts) {
    this.#source = source;
    this.#destination = destination;
    this.#ports = ports;
  }

  /** Starts to renew leases that the destination's keys have. */
  adopt(ids: readonly LeaseId[]): Promise<void> {
    return inGroups(this.#unknown(ids), (ID) => this.#renew(ID, { dueMs: 0, isOwn: false }));
  }

  /** Makes sure that the destination has these leases. */
  grant(ids: readonly LeaseId[]): Promise<void> {
    return inGroups(this.#unknown(ids), (ID) => this.#grant(ID));
  }

  /** Renews the leases that are due, or else those given, whether they are due or not. */
  renew(ids?: ReadonlySet<LeaseId>): Promise<void> {
    const nowMs = this.#ports.clock.monotonicMs();
    const due = [...this.#leases].filter(([ID, { dueMs }]) => ids?.has(ID) ?? dueMs <= nowMs);
    return inGroups(due, ([ID, lease]) => this.#renew(ID, lease));
  }

  /** Drops the leases that the source no longer has. Yields after each that it has, for the caller to pace it. */
  async *sweep(mirrored: () => Revision): AsyncIterable<void> {
    // A copy, so that a round ends even if new leases keep arriving.
    for (const [ID, lease] of new Map(this.#leases)) {
      const { grantedTTL, header } = await this.#source.call(LeaseTimeToLive, { ID });
      // The first such revision counts: a mirror never reaches the current one of a busy source.
      lease.endedBy = grantedTTL > 0 ? undefined : (lease.endedBy ?? header?.revision ?? 0);
      if (lease.endedBy === undefined) yield;
      if (lease.endedBy === undefined || mirrored() < lease.endedBy) continue;
      const { keys } = await this.#destination.call(LeaseTimeToLive, { ID, keys: true });
      if (this.#leases.get(ID) !== lease) continue;
      this.#leases.delete(ID);
      if (lease.isOwn && keys.length === 0)
        await this.#destination.call(LeaseRevoke, { ID }).catch(unlessRpcError(/lease not found/));
    }
  }

  #unknown(ids: readonly LeaseId[]): LeaseId[] {
    return [...new Set(ids)].filter((ID) => ID !== 0n && !this.#leases.has(ID));
  }

  async #grant(ID: LeaseId): Promise<void> {
    const { grantedTTL } = await this.#source.call(LeaseTimeToLive, { ID });
    const TTL = grantedTTL > 0 ? grantedTTL : ENDED_TTL_S;
    const granted = await this.#destination
      .call(LeaseGrant, { ID, TTL })
      .catch(unlessRpcError(/lease already exists/));
    if (granted !== undefined)
      return void this.#leases.set(ID, { dueMs: this.#dueMs(granted.TTL), isOwn: true });
    // An earlier run may have granted it, or the mirror of another prefix.
    const found = await this.#destination.call(LeaseTimeToLive, { ID, keys: true });
    if (grantedTTL > 0 && found.keys.length > 0 && found.grantedTTL !== grantedTTL)
      throw new MirrorError(
        `the destination has another lease with the ID ${leaseText(ID)}, and a TTL of ${found.grantedTTL} s instead of ${grantedTTL} s`,
      );
    await this.#renew(ID, { dueMs: 0, isOwn: false });
  }

  async #renew(ID: LeaseId, lease: MirroredLease): Promise<void> {
    const wasKnown = this.#leases.has(ID);
    const { TTL } = await this.#destination.call(LeaseKeepAlive, { ID });
    if (wasKnown && this.#leases.get(ID) !== lease) return;
    lease.dueMs = this.#dueMs(TTL);
    if (TTL > 0) this.#leases.set(ID, lease);
    else this.#leases.delete(ID);
    this.hasLostKeys ||= TTL <= 0;
  }

  #dueMs(ttlS: number): number {
    return this.#ports.clock.monotonicMs() + (ttlS * 1000) / 3;
  }
}

async function inGroups<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  for (let at = 0; at < items.length; at += CALLS_MAX)
    await Promise.all(items.slice(at, at + CALLS_MAX).map(work));
}

function unlessRpcError(text: RegExp): (error: unknown) => undefined {
  return (error) => {
    if (!isRpcError(error, text)) throw error;
    return undefined;
  };
}
