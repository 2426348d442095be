/**
 * Enforces `max-bytes` and `max-keys`. Every proposal of this member passes through here, after its
 * authorization, so apply stays the same on all members. Writes in flight count as if they had succeeded.
 */
import { compareBytes, concatBytes } from '../../../base/bytes.ts';
import { humanBytes } from '../../../base/human-bytes.ts';
import { PrefixMap } from '../../../base/prefix-map.ts';
import { clipped, type PrefixCount, prefixSpan, txnsIn } from '../../../mvcc/index.ts';
import type { PutRequest, RequestOp } from '../../../pb/index.ts';
import type { AnyRequest, Outcome, RequestKind, RequestOf } from '../../apply/requests.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { Member } from '../../runtime/member.ts';
import type { Proposer, Requester } from '../../runtime/writes/writes.ts';
import type { Limit } from './limit.ts';
import { type Excess, type Origin, type Rejections, rejects } from './rejections.ts';
import { isRange, spanOf } from './request-cost.ts';

/** The most that a row takes beyond its key and value, for revisions below 2^35. */
const ROW_OVERHEAD_BYTES = 56;
/** With more room than this, a single put in flight counts as a new key, which saves looking its key up. */
const AMPLE_KEYS = 10_000;

interface Size {
  bytes: number;
  keys: number;
}

interface Quota {
  readonly limit: Limit;
  readonly count: Readonly<PrefixCount>;
  readonly inFlight: Size;
}

/** What a write adds to one quota. */
interface Cost extends Size {
  readonly quota: Quota;
  /**
   * `keys` less those that the write deletes. This must fit, but `keys` count as in flight, since
   * concurrent writes may all delete the same key.
   */
  netKeys: number;
}

const prefixOf = ({ count }: Quota): Uint8Array => count.prefix;

export class PrefixQuotas implements Proposer {
  readonly #member: Member;
  readonly #rejections: Rejections;
  #quotas: readonly Quota[] = [];
  #byPrefix = new PrefixMap<Quota>([], prefixOf);

  constructor(member: Member, rejections: Rejections) {
    this.#member = member;
    this.#rejections = rejections;
  }

  /** `counts` has the sums of each rule with a quota, and perhaps of others. */
  use(counts: ReadonlyMap<Limit, Readonly<PrefixCount>>): void {
    const inFlight = new Map(this.#quotas.map((quota) => [quota.limit.rule.name, quota.inFlight]));
    this.#quotas = [...counts]
      .filter(([{ rule }]) => (rule.max.bytes ?? rule.max.keys) !== undefined)
      .map(([limit, count]) => ({
        limit,
        count,
        inFlight: inFlight.get(limit.rule.name) ?? { bytes: 0, keys: 0 },
      }));
    this.#byPrefix = new PrefixMap(this.#quotas, prefixOf);
    this.#member.proposer = this.#quotas.length > 0 ? this : this.#member.writes;
  }

  propose<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    requester: Requester = {},
  ): void {
    const { writes } = this.#member;
    const write = { kind, request } as AnyRequest;
    let costs = this.#costsOf(write, requester);
    if (costs.length === 0) return writes.propose(kind, request, done, requester);
    const decide = (excess: Excess | undefined): void => {
      if (excess !== undefined) return done({ error: overQuota(excess.reason) });
      addInFlight(costs, 1);
      const release = (outcome: Outcome<K>): void => {
        addInFlight(costs, -1);
        done(outcome);
      };
      writes.propose(kind, request, release, requester);
    };
    const excesses = excessesOf(costs);
    if (excesses.length === 0) return decide(undefined);
    if (requester.isBatched === true && rejects(excesses)) return decide(excesses[0]);
    const origin: Origin = requester.call ?? {};
    // The next writes of the v2 API wait for this one.
    if (requester.isInternal === true) return decide(this.#rejections.judge(excesses, origin));
    const find = (): Excess[] => excessesOf((costs = this.#costsOf(write, requester)));
    const bytes = Math.max(...costs.map((cost) => cost.bytes));
    this.#rejections.judgeTwice(find, { origin, bytes }, decide);
  }

  /** For a txn, the larger branch in each quota: it is not known yet which will run. */
  #costsOf({ kind, request }: AnyRequest, requester: Requester): Cost[] {
    if (requester.isInternal === true) return this.#costsOfPuts(requester.clientPuts ?? [], '');
    const user = requester.identity?.username ?? '';
    if (kind === 'put') return this.#costsOfPuts([request], user);
    if (kind !== 'txn') return [];
    const costs = this.#costsOfBranch(request.success, user);
    const failure = request.compare.length === 0 ? [] : request.failure;
    for (const { quota, bytes, keys, netKeys } of this.#costsOfBranch(failure, user)) {
      const cost = costIn(costs, quota);
      cost.bytes = Math.max(cost.bytes, bytes);
      cost.keys = Math.max(cost.keys, keys);
      cost.netKeys = Math.max(cost.netKeys, netKeys);
    }
    return costs;
  }

  #costsOfBranch(ops: readonly RequestOp[], user: string): Cost[] {
    const costs = this.#costsOfPuts(putsIn(ops), user);
    for (const cost of costs)
      if (cost.keys > 0) cost.netKeys -= this.#keysDeleted(ops, prefixOf(cost.quota));
    return costs;
  }

  /**
   * Without the deletes of nested txns, which may not run, and those without an end: as in etcd, the
   * txn may put their keys again.
   */
  #keysDeleted(ops: readonly RequestOp[], prefix: Uint8Array): number {
    const spans = ops.flatMap(({ requestDeleteRange: keys }) => {
      if (keys === undefined) return [];
      const { key } = keys;
      return isRange(keys)
        ? spanOf(keys)
        : { start: key, end: concatBytes([key, Uint8Array.of(0)]) };
    });
    if (spans.length === 0) return 0;
    // Deletes may overlap, so each counts only the keys after those of the earlier ones.
    let [count, rest] = [0, prefixSpan(prefix)];
    for (const span of spans.sort((a, b) => compareBytes(a.start, b.start))) {
      if (span.end === undefined) continue;
      count += this.#member.store.browser.count(clipped([span], rest));
      if (compareBytes(span.end, rest.start) > 0) rest = { start: span.end, end: rest.end };
    }
    return count;
  }

  #costsOfPuts(puts: readonly PutRequest[], user: string): Cost[] {
    const { browser } = this.#member.store;
    const costs: Cost[] = [];
    for (const { key, value, ignoreValue } of puts) {
      for (const quota of this.#byPrefix.covering(key)) {
        if (!quota.limit.selects({ user, commonName: '' })) continue;
        const cost = costIn(costs, quota);
        const bytes = ignoreValue ? browser.rowBytes(key) : key.length + value.length;
        cost.bytes += ROW_OVERHEAD_BYTES + bytes;
        const { keys: keysMax = Infinity } = quota.limit.rule.max;
        const room = keysMax - quota.count.keys - quota.inFlight.keys;
        const isAmple = room === Infinity || (puts.length === 1 && room > AMPLE_KEYS);
        if (isAmple || browser.rowBytes(key) === 0) cost.netKeys = ++cost.keys;
      }
    }
    return costs;
  }
}

/** Includes both branches of nested txns. */
function putsIn(ops: readonly RequestOp[]): PutRequest[] {
  const puts: PutRequest[] = [];
  for (const { requestPut, requestTxn } of ops) {
    if (requestPut !== undefined) puts.push(requestPut);
    if (requestTxn === undefined) continue;
    for (const { success, failure } of txnsIn(requestTxn))
      for (const op of [...success, ...failure])
        if (op.requestPut !== undefined) puts.push(op.requestPut);
  }
  return puts;
}

/** Adds an empty cost if there is none. */
function costIn(costs: Cost[], quota: Quota): Cost {
  for (const cost of costs) if (cost.quota === quota) return cost;
  const cost = { quota, bytes: 0, keys: 0, netKeys: 0 };
  costs.push(cost);
  return cost;
}

function addInFlight(costs: readonly Cost[], sign: 1 | -1): void {
  for (const { quota, bytes, keys } of costs) {
    quota.inFlight.bytes += sign * bytes;
    quota.inFlight.keys += sign * keys;
  }
}

function excessesOf(costs: readonly Cost[]): Excess[] {
  const excesses: Excess[] = [];
  for (const cost of costs) {
    const reason = reasonToReject(cost);
    if (reason !== undefined) excesses.push({ limit: cost.quota.limit, reason });
  }
  return excesses;
}

function reasonToReject({ quota, bytes, keys, netKeys }: Cost): string | undefined {
  const { limit, count, inFlight } = quota;
  const { name, max } = limit.rule;
  const usedBytes = count.liveBytes + count.historyBytes + inFlight.bytes;
  if (max.bytes !== undefined && usedBytes + bytes > max.bytes) {
    return (
      `${name} uses ${usedBytes} of ${max.bytes} bytes, of which ${count.historyBytes} are history, ` +
      `and this write needs ${humanBytes(bytes)}; old values and deleted keys count until a compaction`
    );
  }
  const usedKeys = count.keys + inFlight.keys;
  if (max.keys === undefined || keys === 0 || usedKeys + netKeys <= max.keys) return undefined;
  return `${name} uses ${usedKeys} of ${max.keys} keys, and this write adds ${keys}`;
}

/** Clients recognise NOSPACE and rate limits by their texts, so this has the words of neither. */
function overQuota(reason: string): ServerError {
  return new ServerError('SERVER_OVER_QUOTA', `etcdserver: prefix quota reached: ${reason}`);
}
