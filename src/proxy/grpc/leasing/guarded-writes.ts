/**
 * The write path of leasing: a write waits until none of its keys is claimed. That includes this
 * proxy's own claims, so a write with an unknown outcome cannot make its cache stale.
 */
import { fromLatin1 } from '../../../base/bytes.ts';
import type { Revision } from '../../../base/ids.ts';
import { RpcError } from '../../../grpc/index.ts';
import { type KeyValue, KVService, type RequestOp, type TxnResponse } from '../../../pb/index.ts';
import { KeySpace, type ProxyKeyRange } from '../key-space.ts';
import { type CachedKeys, keysOf, overlap } from '../range-cache.ts';
import type { SessionPorts } from '../session.ts';
import { ask, type UpstreamOptions } from '../upstream.ts';
import { CLAIM_TTL_S, claimRevocation, claimsIn, guardedWrite, isRevoked } from './claims.ts';

/** Guards count toward `--max-txn-ops`, so more ranges than this are covered by a single guard. */
const GUARDS_MAX = 4;
/** Maximum revocations in flight per write. */
const REVOCATIONS_MAX = 500;
/** Upper limit of the exponential backoff between attempts. */
const PAUSE_MS_MAX = 500;
/** Timeout of a write that has no deadline. A dead owner's lease has expired by then. */
const WAIT_MS_MAX: number = 2 * CLAIM_TTL_S * 1000;

export class GuardedWrites {
  readonly #claims: KeySpace;
  readonly #ports: SessionPorts;

  constructor(prefix: string, ports: SessionPorts) {
    this.#claims = new KeySpace(prefix);
    this.#ports = ports;
  }

  /** Wraps `write` in a guarded txn and resolves to its response. Rejects with `RpcError`. */
  async execute(write: RequestOp, options: UpstreamOptions): Promise<TxnResponse> {
    const { upstream, clock, scheduler } = this.#ports;
    const { Txn } = KVService.methods;
    const written = writtenBy(write);
    const ranges = written.length > GUARDS_MAX ? [spanOf(written)] : written;
    const guards = ranges.map((keys) => this.#claimsOn(keys));
    const deadlineMs = clock.monotonicMs() + (options.timeoutMs ?? WAIT_MS_MAX);
    let checked: Revision = 0;
    for (let pauseMs = 2; clock.monotonicMs() < deadlineMs;) {
      const response = await ask(upstream, Txn, guardedWrite(write, guards, checked), options);
      if (response.succeeded) return response;
      const blocking = claimsIn(response.responses).filter((claim) => this.#isOn(claim, written));
      if (blocking.length === 0) checked = response.header?.revision ?? 0;
      const toRevoke = blocking.filter((claim) => !isRevoked(claim)).slice(0, REVOCATIONS_MAX);
      await Promise.all(
        toRevoke.map((claim) => ask(upstream, Txn, claimRevocation(claim), options)),
      );
      if (toRevoke.length === 0) pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
      await new Promise<void>((resume) => scheduler.after(pauseMs, resume));
    }
    throw new RpcError(
      'DeadlineExceeded',
      'timed out waiting for the owner of a leased key to release it',
    );
  }

  #claimsOn({ key, end }: CachedKeys): ProxyKeyRange {
    const range = { key: fromLatin1(key), rangeEnd: fromLatin1(end) };
    this.#claims.enter(range);
    return range;
  }

  #isOn(claim: KeyValue, ranges: readonly CachedKeys[]): boolean {
    const claimed = keysOf(this.#claims.outside(claim.key));
    return ranges.some((keys) => overlap(keys, claimed));
  }
}

/** The keys that an operation may write, whichever branches it takes. */
function writtenBy({ requestPut, requestDeleteRange, requestTxn }: RequestOp): CachedKeys[] {
  if (requestPut !== undefined) return [keysOf(requestPut.key)];
  if (requestDeleteRange !== undefined) {
    return [keysOf(requestDeleteRange.key, requestDeleteRange.rangeEnd)];
  }
  return [...(requestTxn?.success ?? []), ...(requestTxn?.failure ?? [])].flatMap(writtenBy);
}

/** The smallest range that holds all of `ranges`. */
function spanOf(ranges: readonly CachedKeys[]): CachedKeys {
  const ends = ranges.map(({ key, end }) => (end === '' ? `${key}\0` : end));
  return {
    key: ranges.map(({ key }) => key).reduce((a, b) => (a < b ? a : b)),
    end: ends.includes('\0') ? '\0' : ends.reduce((a, b) => (a > b ? a : b)),
  };
}
