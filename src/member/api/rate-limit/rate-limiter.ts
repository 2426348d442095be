/**
 * Enforces the rate limits of `--limits-file`. A call must pass every rule that matches it, or it
 * is rejected with ResourceExhausted. Each member keeps its own token buckets.
 */
import { type Identity, ROOT } from '../../../auth/index.ts';
import { CodedError } from '../../../base/coded-error.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import type { Call } from '../../../grpc/index.ts';
import { type KeySpan, prefixSpan } from '../../../mvcc/index.ts';
import { keyDenial } from '../../apply/key-permissions.ts';
import type { LimitRule } from '../../config/limits-file.ts';
import type { Member } from '../../runtime/member.ts';
import type { PendingCall } from '../admission-checks.ts';
import { type Callers, certifiedName } from '../callers.ts';
import { operationOf } from '../decoded-request.ts';
import { isDeletion, isRange, type Keys, keysOf, keysVisited, touches } from './request-cost.ts';
import { type Excess, TokenBucket } from './token-bucket.ts';

/**
 * A rejection is delayed by one to two times this long. Otherwise a client that retries at once
 * would cost more CPU than one that is served.
 */
const REJECTION_DELAY_MS = 250;
/** Its multiples, modulo 1, spread evenly: jitter without a random source. */
const GOLDEN_RATIO = 0.618;
/** Rejections that may be delayed at a time. Further ones are sent without delay. */
export const DELAYED_REJECTIONS_MAX = 10_000;
/** Token buckets per rule. Beyond this the oldest is evicted, and its caller gets a full one. */
export const TOKEN_BUCKETS_MAX = 10_000;
/** Minimum time between two warnings about the same rule. */
const WARNING_INTERVAL_MS = 10_000;

export interface RateLimiterPorts {
  readonly member: Member;
  readonly callers: Callers;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}

/** A rule and its runtime state. */
interface Limit {
  readonly rule: LimitRule;
  readonly span: KeySpan | undefined;
  /** One bucket per caller if the rule has a `*`; otherwise one that all callers share. */
  readonly buckets: Map<string, TokenBucket>;
  refusals: number;
  loggedMs: number;
}

export class RateLimiter {
  readonly #ports: RateLimiterPorts;
  #limits = new Map<string, Limit>();
  #delayedRejections = 0;

  constructor(ports: RateLimiterPorts) {
    this.#ports = ports;
  }

  /** The number of rejected calls, by rule name. */
  get refusals(): Record<string, number> {
    return Object.fromEntries([...this.#limits].map(([name, { refusals }]) => [name, refusals]));
  }

  /**
   * Replaces all rules. Buckets start full; a rule that keeps its name keeps its rejection count.
   */
  use(rules: readonly LimitRule[]): void {
    const limitOf = (rule: LimitRule): Limit => ({
      rule,
      span: rule.prefix === undefined ? undefined : prefixSpan(utf8Bytes(rule.prefix)),
      buckets: new Map(),
      refusals: this.#limits.get(rule.name)?.refusals ?? 0,
      loggedMs: -Infinity,
    });
    this.#limits = new Map(rules.map((rule) => [rule.name, limitOf(rule)]));
    this.#ports.member.shared.reloaded({ hasRateLimits: rules.length > 0 });
  }

  /** Charges the call to the rules that match it and resumes it, or rejects it. */
  enforce(pending: PendingCall): void {
    const { call, resume } = pending;
    this.#ports.callers.find(call, (identity) => {
      if (call.cancelled) return;
      // A call that fails authentication is not charged; that error is left to its handler.
      if (!(identity instanceof CodedError) && !this.#admit(pending, identity)) return;
      resume();
    });
  }

  /** Checks all matching rules before charging any, so that a rejected call costs no tokens. */
  #admit({ call, method, request }: PendingCall, identity: Identity): boolean {
    const { member } = this.#ports;
    const operation = operationOf(method, request);
    // A caller without permission for the keys must not drain the bucket of their prefix.
    const keys =
      operation === undefined || keyDenial(operation, identity, member) !== undefined
        ? []
        : keysOf(operation);
    const ranges = keys.filter(isRange);
    const nowMs = member.clock.monotonicMs();
    const buckets: TokenBucket[] = [];
    const freesSpace = operation !== undefined && isDeletion(operation);
    for (const limit of this.#limits.values()) {
      if (freesSpace && limit.span !== undefined) continue;
      const bucket = bucketOf(limit, identity.username, certifiedName(call) ?? '', keys);
      const excess = bucket?.excess(nowMs, ranges.length > 0);
      if (excess !== undefined) return this.#reject(call, limit, excess);
      if (bucket !== undefined) buckets.push(bucket);
    }
    if (buckets.length === 0) return true;
    const amounts = {
      requests: () => 1,
      bytes: () => request.length,
      'range-keys': () => ranges.reduce((sum, range) => sum + keysVisited(range, member.store), 0),
    };
    for (const bucket of buckets) bucket.spend(nowMs, (measure) => amounts[measure]());
    // The size of a read's response is known only later, so its handler charges it.
    call.charge = (bytes) => {
      for (const bucket of buckets)
        bucket.spend(member.clock.monotonicMs(), (measure) => (measure === 'bytes' ? bytes : 0));
    };
    return true;
  }

  #reject(call: Call, limit: Limit, { measure, perSecond, waitMs }: Excess): false {
    const { member, scheduler, logger } = this.#ports;
    const reason = `${limit.rule.name} allows ${perSecond} ${measure} a second`;
    // Jitter, so that rejected clients do not all retry at once.
    const spreadMs = REJECTION_DELAY_MS * (1 + ((limit.refusals * GOLDEN_RATIO) % 1));
    // Stay well within the call's deadline, so that the client sees this error and not a timeout.
    const delayMs =
      this.#delayedRejections < DELAYED_REJECTIONS_MAX
        ? Math.min(spreadMs, (call.timeoutMs ?? Infinity) / 2)
        : 0;
    const message = `etcdserver: too many requests: ${reason}; retry in ${Math.floor(waitMs) + 1}ms`;
    limit.refusals++;
    if (member.clock.monotonicMs() >= limit.loggedMs + WARNING_INTERVAL_MS) {
      limit.loggedMs = member.clock.monotonicMs();
      logger.warn('rejecting requests that exceed a rate limit', {
        reason,
        user: call.user,
        remote: call.peer,
        refusals: limit.refusals,
      });
    }
    this.#delayedRejections++;
    scheduler.after(delayMs, () => {
      this.#delayedRejections--;
      call.fail({ code: 'ResourceExhausted', message });
    });
    return false;
  }
}

/**
 * The caller's bucket for this rule, created on first use; undefined if the rule does not match.
 */
function bucketOf(
  { rule, span, buckets }: Limit,
  user: string,
  name: string,
  keys: readonly Keys[],
): TokenBucket | undefined {
  if (!matches(rule.user, user) || !matches(rule.commonName, name)) return undefined;
  // An operator must be able to clean up after the clients that have used up a rule.
  if (user === ROOT && rule.user !== ROOT && rule.commonName !== name) return undefined;
  if (span !== undefined && !keys.some((some) => touches(some, span))) return undefined;
  const caller = `${rule.user === '*' ? user : ''}\0${rule.commonName === '*' ? name : ''}`;
  const bucket = buckets.getOrInsertComputed(caller, () => new TokenBucket(rule));
  if (buckets.size > TOKEN_BUCKETS_MAX) buckets.delete(buckets.keys().next().value ?? '');
  return bucket;
}

/** An unset field matches every caller, and `*` every caller that has such a name. */
function matches(pattern: string | undefined, name: string): boolean {
  return pattern === undefined || pattern === name || (pattern === '*' && name !== '');
}
