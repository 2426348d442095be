/** The read path of leasing: claims keys, serves them from memory, and releases the claims. */
import { copyBytes, EMPTY_BYTES, latin1 } from '../../../base/bytes.ts';
import type { LeaseId } from '../../../base/ids.ts';
import type { Timer } from '../../../base/ports/scheduler.ts';
import { RESERVED_PREFIX } from '../../../member/api/reserved-keys.ts';
import { type KeyValue, KVService, RangeRequest, RangeResponse } from '../../../pb/index.ts';
import { KeySpace } from '../key-space.ts';
import { PrefixFollower, type PrefixFollowerPorts } from '../prefix-follower.ts';
import { keysOf, RangeCache } from '../range-cache.ts';
import { ProxySession, type SessionPorts } from '../session.ts';
import { ask, asRpcFailure, type UpstreamOptions } from '../upstream.ts';
import { CLAIM_TTL_S, isOwned, isRevoked, readAndClaim, release } from './claims.ts';

export type LeasingPorts = SessionPorts & PrefixFollowerPorts;

/** Maximum claims per proxy. Other keys are read from the cluster. */
export const CLAIMS_MAX = 10_000;
/** After a revocation, the key is not claimed for this long, so that the writer is not starved. */
const CLAIM_COOLDOWN_MS = 2000;
/** Delay between attempts to release a claim. */
const RETRY_MS = 500;
/** Interval between checks that the cluster still serves callers without a login. */
const ACCESS_CHECK_MS = 1000;

export class OwnedKeys {
  readonly #claims: KeySpace;
  readonly #ports: LeasingPorts;
  readonly #session: ProxySession;
  readonly #follower: PrefixFollower;
  /** Range responses for the keys that this proxy has claimed. They have no expiry. */
  readonly #cache: RangeCache;
  readonly #claimed = new Set<string>();
  /** When each key's claim was recently revoked or deleted, oldest first. */
  readonly #contested = new Map<string, number>();
  /** The lease of this proxy's claims. Stays set even when the lease may have expired. */
  #owner: LeaseId | undefined = undefined;
  #accessCheck: Timer | undefined = undefined;

  constructor(prefix: string, ports: LeasingPorts) {
    this.#claims = new KeySpace(prefix);
    this.#ports = ports;
    this.#cache = new RangeCache(ports.clock, { rangesMax: CLAIMS_MAX, msMax: Infinity });
    this.#session = new ProxySession(CLAIM_TTL_S, ports, (lease) => {
      this.#owner = lease;
      this.#forgetAll();
    });
    this.#follower = new PrefixFollower(prefix, ports, {
      onReset: () => this.#forgetAll(),
      onPut: (claim) => this.#onClaimPut(claim),
      onDelete: (claim) => this.#forget(claim),
    });
  }

  start(): void {
    this.#session.start();
    this.#follower.start();
  }

  /** Releases all claims. */
  stop(): Promise<void> {
    this.#owner = undefined;
    this.#accessCheck?.cancel();
    this.#follower.stop();
    return this.#session.stop();
  }

  /** Returns the encoded response, or undefined if the caller must forward the range as usual. */
  async read(range: RangeRequest, options: UpstreamOptions): Promise<Uint8Array | undefined> {
    const { lease } = this.#session;
    if (lease === undefined || range.rangeEnd.length > 0 || range.revision !== 0) return undefined;
    const id = idOf(range);
    const cached = this.#cache.get(id);
    if (cached !== undefined || range.serializable || !this.#mayClaim(range.key)) return cached;
    // Register first, so that a revocation arriving before the response prevents caching it.
    const pending = this.#cache.expect(id, keysOf(range.key), 0);
    const txn = readAndClaim(range, this.#claims.inside(range.key), lease);
    try {
      const response = await ask(this.#ports.upstream, KVService.methods.Txn, txn, options);
      const found = { ...response.responses[0]?.responseRange, header: response.header };
      const encoded = copyBytes(RangeResponse.encode(RangeResponse.create(found)));
      if (isOwned(response, lease)) this.#cache.keep(pending, encoded);
      else this.#cache.abandon(pending);
      this.#scheduleAccessCheck();
      return encoded;
    } catch (error) {
      this.#cache.abandon(pending);
      // A cluster that rejects the claim, for example with NOSPACE, may still serve a plain read.
      if (asRpcFailure(error).code === 'DeadlineExceeded') throw error;
      return undefined;
    }
  }

  has(range: RangeRequest): boolean {
    return this.#cache.get(idOf(range)) !== undefined;
  }

  /** An etcd-ts member cancels the follower's watch when auth is enabled. An etcd member does not. */
  #scheduleAccessCheck(): void {
    const { upstream, scheduler } = this.#ports;
    if (this.#owner === undefined) return;
    this.#accessCheck ??= scheduler.after(ACCESS_CHECK_MS, () => {
      const probe = { key: this.#claims.inside(EMPTY_BYTES), serializable: true, countOnly: true };
      void ask(upstream, KVService.methods.Range, probe, { timeoutMs: ACCESS_CHECK_MS })
        .catch((error: unknown) => {
          // The error for a missing login. While the cluster is unreachable, the claims stay valid.
          if (asRpcFailure(error).code === 'InvalidArgument') this.#forgetAll();
        })
        .then(() => {
          this.#accessCheck = undefined;
          if (this.#cache.size > 0) this.#scheduleAccessCheck();
        });
    });
  }

  #mayClaim(key: Uint8Array): boolean {
    const name = latin1(key);
    this.#expireCooldowns();
    // The v2 API writes its keys without asking their owner, and v2 auth hides them.
    if (name.startsWith(RESERVED_PREFIX)) return false;
    if (this.#claims.has(key) || this.#contested.has(name)) return false;
    return this.#claimed.size < CLAIMS_MAX || this.#claimed.has(name);
  }

  #onClaimPut(claim: KeyValue): void {
    if (isRevoked(claim)) {
      this.#forget(claim.key);
      this.#release({ ...claim, key: copyBytes(claim.key) });
    } else if (claim.lease === this.#owner) {
      this.#claimed.add(latin1(this.#claims.outside(claim.key)));
    }
  }

  #release(claim: KeyValue): void {
    if (claim.lease !== this.#owner) return;
    const { upstream, scheduler } = this.#ports;
    ask(upstream, KVService.methods.Txn, release(claim)).catch(() =>
      scheduler.after(RETRY_MS, () => this.#release(claim)),
    );
  }

  #forget(claim: Uint8Array): void {
    const keys = keysOf(this.#claims.outside(claim));
    this.#cache.invalidate(keys);
    this.#claimed.delete(keys.key);
    this.#expireCooldowns();
    this.#contested.delete(keys.key);
    this.#contested.set(keys.key, this.#ports.clock.monotonicMs());
  }

  #forgetAll(): void {
    this.#cache.invalidate({ key: '', end: '\0' });
    this.#claimed.clear();
  }

  #expireCooldowns(): void {
    const nowMs = this.#ports.clock.monotonicMs();
    for (const [key, sinceMs] of this.#contested) {
      if (nowMs - sinceMs < CLAIM_COOLDOWN_MS) break;
      this.#contested.delete(key);
    }
  }
}

function idOf(range: RangeRequest): string {
  return latin1(RangeRequest.encode({ ...range, serializable: false }));
}
