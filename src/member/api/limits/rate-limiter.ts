/**
 * Enforces the rates. A call must pass every rule that matches it, or it is rejected with
 * ResourceExhausted. Each member keeps its own token buckets.
 */

import type { Identity } from '../../../auth/index.ts';
import { CodedError } from '../../../base/coded-error.ts';
import { type Scheduler } from '../../../base/ports/scheduler.ts';
import type { Call } from '../../../grpc/index.ts';
import type { KeySpan, PrefixCount } from '../../../mvcc/index.ts';
import type { PutRequest, RangeRequest } from '../../../pb/index.ts';
import { type KeyRequest, keyDenial } from '../../apply/key-permissions.ts';
import { type Rate, REQUEST_RATES } from '../../config/limits-file.ts';
import type { Member } from '../../runtime/member.ts';
import type { PendingCall } from '../admission-checks.ts';
import { type Callers, clientOf } from '../callers.ts';
import { type Account, type Client, type Limit, LimitIndex } from './limit.ts';
import { type Excess, type Origin, type Rejections } from './rejections.ts';
import {
  expectedBytes,
  isDeletion,
  isRange,
  isWithin,
  type Keys,
  keyRequestOf,
  keysOf,
  prefixShare,
  type Share,
  sideOf,
  spanOf,
  wholeShare,
} from './request-cost.ts';
import type { TokenBucket } from './token-bucket.ts';

/** Smaller responses are not worth a timer: a burst of them is limited by the calls in flight. */
const EXPECTED_BYTES_MIN = 32 * 1024;
/** A read that fails is never charged, so its expected size counts only for this long. */
const EXPECTED_MS = 1000;

export interface RateLimiterPorts {
  readonly scheduler: Scheduler;
  readonly member: Member;
  readonly callers: Callers;
  readonly rejections: Rejections;
  /** The live sums of a rule's prefix, if it has a rate of bytes. */
  readonly countOf: (limit: Limit) => Readonly<PrefixCount> | undefined;
}

/** What one rule charges a request. */
interface Charge {
  readonly limit: Limit;
  readonly account: Account;
  readonly share: Share;
}

interface RateExcess extends Excess {
  readonly waitMs: number;
}

export class RateLimiter {
  readonly #ports: RateLimiterPorts;
  #indexes = indexesOf([]);

  constructor(ports: RateLimiterPorts) {
    this.#ports = ports;
  }

  use(limits: readonly Limit[]): void {
    this.#indexes = indexesOf(limits);
  }

  get limitsReads(): boolean {
    return !this.#indexes.reads.isEmpty;
  }

  get limitsWrites(): boolean {
    return !this.#indexes.writes.isEmpty;
  }

  /** Charges the call to the rules that match it and resumes it, or rejects it. */
  enforce(pending: PendingCall): void {
    const { call, resume } = pending;
    this.#ports.callers.find(call, (identity) => {
      if (call.cancelled) return;
      // A call that fails authentication is not charged; that error is left to its handler.
      if (identity instanceof CodedError || this.#admit(pending, identity)) resume();
    });
  }

  /** Charges an authorized put, at less cost than the general path. False, without any effect, if {@link enforce} must decide. */
  admitsPut(
    client: Client,
    { key }: Pick<PutRequest, 'key'>,
    requestBytes: number,
    origin: Origin = client,
  ): boolean {
    if (!this.limitsWrites) return true;
    const limits = this.#indexes.writes.find(client, key);
    if (limits.length === 0) return true;
    const nowMs = this.#nowMs;
    for (const limit of limits)
      if (limit.isEnforced && isUsedUp(limit.accountOf(client), nowMs)) return false;
    for (const limit of limits) {
      const account = limit.accountOf(client);
      if (limit.isEnforced || !isUsedUp(account, nowMs)) {
        account.buckets.requests?.spend(nowMs, 1);
        account.buckets.bytes?.spend(nowMs, requestBytes);
      } else {
        const share = { requestBytes, responseBytes: 0, rangeKeys: undefined };
        this.#ports.rejections.judge(excessesOf([{ limit, account, share }], nowMs), origin);
      }
    }
    return true;
  }

  /**
   * Charges a login, or rejects it and returns false. Only for a verified password: otherwise anyone
   * could use up the logins of another user.
   */
  admitsLogin(call: Call, user: string): boolean {
    const client = clientOf(call, { username: user });
    const nowMs = this.#nowMs;
    const buckets = this.#bucketsOf(this.#indexes.logins.find(client), client, 'logins');
    const excesses = buckets
      .filter(([, bucket]) => bucket.waitMs(nowMs) >= 0)
      .map(([limit, bucket]) => excessOf(limit, 'logins', bucket.waitMs(nowMs)));
    if (this.#rejectIfExceeded(call, excesses, 0)) return false;
    for (const [, bucket] of buckets) if (bucket.waitMs(nowMs) < 0) bucket.spend(nowMs, 1);
    return true;
  }

  /** For a read of `key` that can wait: the tokens that it may take now. */
  spare(client: Client, rate: Rate, key: Uint8Array): number {
    let tokens = Infinity;
    for (const [limit, bucket] of this.#bucketsOf(
      this.#indexes.reads.find(client, key),
      client,
      rate,
    ))
      if (limit.isEnforced) tokens = Math.min(tokens, bucket.spare(this.#nowMs));
    return tokens;
  }

  spendSpare(
    client: Client,
    { rate, key, tokens }: { rate: Rate; key: Uint8Array; tokens: number },
    origin: Origin,
  ): void {
    const limits = this.#indexes.reads.find(client, key);
    for (const [limit, bucket] of this.#bucketsOf(limits, client, rate)) {
      const nowMs = this.#nowMs;
      if (limit.isEnforced || bucket.spare(nowMs) > 0) bucket.spendSpare(nowMs, tokens);
      else this.#ports.rejections.judge([excessOf(limit, rate, 0)], origin);
    }
  }

  get #nowMs(): number {
    return this.#ports.member.clock.monotonicMs();
  }

  #bucketsOf(limits: readonly Limit[], client: Client, rate: Rate): [Limit, TokenBucket][] {
    return limits
      .filter(({ rule }) => rule.perSecond[rate] !== undefined)
      .map((limit) => [limit, limit.accountOf(client).buckets[rate] as TokenBucket]);
  }

  /** Checks all matching rules before charging any, so that a rejected call costs no tokens. */
  #admit(pending: PendingCall, identity: Identity): boolean {
    const { call, method, request } = pending;
    const operation = keyRequestOf(method, request);
    if (
      operation?.kind === 'put' &&
      keyDenial(operation, identity, this.#ports.member) === undefined
    )
      if (this.admitsPut(clientOf(call, identity), operation.request, request.length, call))
        return true;
    const charges = this.#chargesOf(pending, operation, identity);
    if (charges.length === 0) return true;
    const nowMs = this.#nowMs;
    const excesses = excessesOf(charges, nowMs);
    if (this.#rejectIfExceeded(call, excesses, request.length)) return false;
    const paid = spend(charges, excesses, nowMs);
    const settle =
      operation?.kind === 'range' ? this.#expect(paid, operation.request, identity) : undefined;
    // The size of a response is known only later, so its handler charges it, perhaps in parts.
    let chargedBytes = 0;
    call.charge = (bytes) => {
      settle?.();
      for (const { account, share } of paid) {
        const dueBytes = Math.min(bytes, share.responseBytes - chargedBytes);
        if (dueBytes > 0) account.buckets.bytes?.spend(this.#nowMs, dueBytes);
      }
      chargedBytes += bytes;
    };
    return true;
  }

  /** Otherwise any number of large reads that arrive together would pass. Returns what ends it. */
  #expect(
    charges: readonly Charge[],
    request: RangeRequest,
    identity: Identity,
  ): (() => void) | undefined {
    if (charges.every(({ account }) => account.buckets.bytes === undefined)) return undefined;
    const { member } = this.#ports;
    const bytes = expectedBytes(request, member.store);
    if (bytes < EXPECTED_BYTES_MIN) return undefined;
    if (keyDenial({ kind: 'range', request }, identity, member) !== undefined) return undefined;
    const add = (sign: 1 | -1): void => {
      for (const { account, share } of charges)
        if (account.buckets.bytes !== undefined)
          account.buckets.bytes.expected += sign * Math.floor(Math.min(bytes, share.responseBytes));
    };
    let isSettled = false;
    const settle = (): void => {
      if (!isSettled) add(-1);
      isSettled = true;
    };
    add(1);
    this.#ports.scheduler.after(EXPECTED_MS, settle);
    return settle;
  }

  #chargesOf(
    { call, method, request }: PendingCall,
    operation: KeyRequest | undefined,
    identity: Identity,
  ): Charge[] {
    const { member, countOf } = this.#ports;
    const client = clientOf(call, identity);
    const index = this.#indexes[sideOf(method, operation)];
    const keys = operation === undefined ? [] : keysOf(operation);
    const whole = wholeShare(keys, request.length, member.store);
    const charges = index
      .find(client)
      .map((limit) => ({ limit, account: limit.accountOf(client), share: whole }));
    if (operation === undefined || isDeletion(operation)) return charges;
    for (const limit of this.#permitted(limitsOfKeys(index, keys, client), operation, identity)) {
      const span = limit.span as KeySpan;
      const share = keys.every((some) => isWithin(some, span))
        ? whole
        : prefixShare(keys, { span, count: countOf(limit) }, member.store);
      if (share !== undefined) charges.push({ limit, account: limit.accountOf(client), share });
    }
    return charges;
  }

  /** A caller without permission for the keys must not drain the buckets of their prefixes. */
  #permitted(limits: Limit[], operation: KeyRequest, identity: Identity): Limit[] {
    if (limits.length === 0) return limits;
    return keyDenial(operation, identity, this.#ports.member) === undefined ? limits : [];
  }

  #rejectIfExceeded(call: Call, excesses: readonly RateExcess[], bytes: number): boolean {
    const { rejections } = this.#ports;
    const excess = rejections.judge(excesses, call);
    if (excess === undefined) return false;
    const message = `etcdserver: too many requests: ${excess.reason}; retry in ${Math.floor(excess.waitMs) + 1}ms`;
    rejections.delay(excess.limit, { origin: call, bytes }, () =>
      call.fail({ code: 'ResourceExhausted', message }),
    );
    return true;
  }
}

function indexesOf(
  limits: readonly Limit[],
): Record<'reads' | 'writes' | 'both' | 'logins', LimitIndex> {
  const rated = limits.filter(({ rule }) => REQUEST_RATES.some((rate) => rate in rule.perSecond));
  return {
    reads: new LimitIndex(rated.filter(({ rule }) => rule.appliesTo !== 'writes')),
    writes: new LimitIndex(rated.filter(({ rule }) => rule.appliesTo !== 'reads')),
    both: new LimitIndex(rated),
    logins: new LimitIndex(limits.filter(({ rule }) => 'logins' in rule.perSecond)),
  };
}

/** The rules that select the caller, and whose prefixes overlap the keys. */
function limitsOfKeys({ byPrefix }: LimitIndex, keys: readonly Keys[], client: Client): Limit[] {
  const limits: Limit[] = [];
  for (const some of keys) {
    const overlapping = isRange(some)
      ? byPrefix.overlapping(some.key, spanOf(some).end)
      : byPrefix.covering(some.key);
    for (const limit of overlapping) if (limit.selects(client)) limits.push(limit);
  }
  return keys.length > 1 ? [...new Set(limits)] : limits;
}

/** Whether a request without a range has an excess. */
function isUsedUp({ buckets: { requests, bytes } }: Account, nowMs: number): boolean {
  return (requests?.waitMs(nowMs) ?? -1) >= 0 || (bytes?.waitMs(nowMs) ?? -1) >= 0;
}

/** For each rule that is exceeded, its rate with the longest wait. */
function excessesOf(charges: readonly Charge[], nowMs: number): RateExcess[] {
  const excesses: RateExcess[] = [];
  for (const { limit, account, share } of charges) {
    let worst: RateExcess | undefined;
    for (const rate of REQUEST_RATES) {
      // A debt of scanned keys blocks only ranges.
      if (rate === 'range-keys' && share.rangeKeys === undefined) continue;
      const waitMs = account.buckets[rate]?.waitMs(nowMs) ?? -1;
      if (waitMs >= (worst?.waitMs ?? 0)) worst = excessOf(limit, rate, waitMs);
    }
    if (worst !== undefined) excesses.push(worst);
  }
  return excesses;
}

function excessOf(limit: Limit, rate: Rate, waitMs: number): RateExcess {
  const { name, perSecond } = limit.rule;
  return { limit, waitMs, reason: `${name} allows ${perSecond[rate]} ${rate} a second` };
}

/** Returns the charges that it has made. A rule that only reports is not charged what it would reject. */
function spend(
  charges: readonly Charge[],
  excesses: readonly Excess[],
  nowMs: number,
): readonly Charge[] {
  const due =
    excesses.length === 0
      ? charges
      : charges.filter((charge) => !excesses.some(({ limit }) => limit === charge.limit));
  for (const { account, share } of due) {
    const { buckets } = account;
    buckets.requests?.spend(nowMs, 1);
    buckets.bytes?.spend(nowMs, share.requestBytes);
    buckets['range-keys']?.spend(nowMs, share.rangeKeys?.() ?? 0);
  }
  return due;
}
