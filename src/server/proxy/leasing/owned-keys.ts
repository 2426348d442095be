/** The reader's side of leasing: claims keys, answers for them from memory, and gives them up. */
import { copyBytes, latin1 } from '../../../base/bytes.ts';
import type { LeaseId } from '../../../base/ids.ts';
import { type KeyValue, KVService, RangeRequest, RangeResponse } from '../../../pb/index.ts';
import { KeySpace } from '../key-space.ts';
import { PrefixFollower, type PrefixFollowerPorts } from '../prefix-follower.ts';
import { keysOf, RangeCache } from '../range-cache.ts';
import { ProxySession, type SessionPorts } from '../session.ts';
import { ask, failureBy, type UpstreamOptions } from '../upstream.ts';
import { CLAIM_TTL_S, isOwned, isRevoked, readAndClaim, release } from './claims.ts';

export type LeasingPorts = SessionPorts & PrefixFollowerPorts;

/** Keys that one proxy claims; further ones are read from the cluster. */
export const CLAIMS_MAX = 10_000;
/** A key that somebody wanted to write is not claimed for so long, so that the writer gets to it. */
const WRITERS_TURN_MS = 2000;
/** Wait between two attempts to give up a claim. */
const RETRY_MS = 500;

export class OwnedKeys {
  readonly #claims: KeySpace;
  readonly #ports: LeasingPorts;
  readonly #session: ProxySession;
  readonly #follower: PrefixFollower;
  /** Answers about keys that this proxy has claimed. They do not age. */
  readonly #answers: RangeCache;
  readonly #claimed = new Set<string>();
  /** Keys whose claims were revoked or deleted a moment ago, with the time; the oldest first. */
  readonly #contested = new Map<string, number>();
  /** The lease of this proxy's claims, also while it is in doubt. */
  #owner: LeaseId | undefined = undefined;

  constructor(prefix: string, ports: LeasingPorts) {
    this.#claims = new KeySpace(prefix);
    this.#ports = ports;
    this.#answers = new RangeCache(ports.clock, { rangesMax: CLAIMS_MAX, msMax: Infinity });
    this.#session = new ProxySession(CLAIM_TTL_S, ports, (lease) => {
      this.#owner = lease;
      this.#forgetAll();
    });
    this.#follower = new PrefixFollower(prefix, ports, {
      onReset: () => this.#forgetAll(),
      onPut: (claim) => this.#changed(claim),
      onDelete: (claim) => this.#forget(claim),
    });
  }

  start(): void {
    this.#session.start();
    this.#follower.start();
  }

  /** Gives up all claims. */
  stop(): Promise<void> {
    this.#owner = undefined;
    this.#follower.stop();
    return this.#session.stop();
  }

  /** The answer to a range; undefined when the cluster has to be asked in the usual way. */
  async read(range: RangeRequest, options: UpstreamOptions): Promise<Uint8Array | undefined> {
    const { lease } = this.#session;
    if (lease === undefined || range.rangeEnd.length > 0 || range.revision !== 0) return undefined;
    const id = latin1(RangeRequest.encode({ ...range, serializable: false }));
    const kept = this.#answers.get(id);
    if (kept !== undefined || range.serializable || !this.#mayClaim(range.key)) return kept;
    // Announced first: a revocation that overtakes the answer keeps it out of memory.
    const expected = this.#answers.expect(id, keysOf(range.key), 0);
    const txn = readAndClaim(range, this.#claims.inside(range.key), lease);
    try {
      const response = await ask(this.#ports.upstream, KVService.methods.Txn, txn, options);
      const found = { ...response.responses[0]?.responseRange, header: response.header };
      const answer = copyBytes(RangeResponse.encode(RangeResponse.create(found)));
      if (isOwned(response, lease)) this.#answers.keep(expected, answer);
      else this.#answers.abandon(expected);
      return answer;
    } catch (error) {
      this.#answers.abandon(expected);
      // A cluster that takes no claim, such as one without space, may still answer reads.
      if (failureBy(error).code === 'DeadlineExceeded') throw error;
      return undefined;
    }
  }

  #mayClaim(key: Uint8Array): boolean {
    const name = latin1(key);
    this.#endTurns();
    if (this.#claims.has(key) || this.#contested.has(name)) return false;
    return this.#claimed.size < CLAIMS_MAX || this.#claimed.has(name);
  }

  #changed(claim: KeyValue): void {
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
    this.#answers.invalidate(keys);
    this.#claimed.delete(keys.key);
    this.#endTurns();
    this.#contested.delete(keys.key);
    this.#contested.set(keys.key, this.#ports.clock.monotonicMs());
  }

  #forgetAll(): void {
    this.#answers.invalidate({ key: '', end: '\0' });
    this.#claimed.clear();
  }

  #endTurns(): void {
    const nowMs = this.#ports.clock.monotonicMs();
    for (const [key, sinceMs] of this.#contested) {
      if (nowMs - sinceMs < WRITERS_TURN_MS) break;
      this.#contested.delete(key);
    }
  }
}
