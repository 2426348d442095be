/** The rules of `--limits-file` at one member, and the parts that enforce them. */
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import type { Call } from '../../../grpc/index.ts';
import type { PrefixCount } from '../../../mvcc/index.ts';
import { type LimitRule, MAXIMUMS, RATES } from '../../config/limits-file.ts';
import type { Member } from '../../runtime/member.ts';
import type { Callers } from '../callers.ts';
import { CallerCap } from './caller-cap.ts';
import { LeaseLimits } from './lease-limits.ts';
import { type Account, type Client, Limit } from './limit.ts';
import { PrefixQuotas } from './prefix-quotas.ts';
import { RateLimiter } from './rate-limiter.ts';
import { Rejections } from './rejections.ts';
import { type StreamLimitPorts, StreamLimits } from './stream-limits.ts';

export interface LimitsPorts {
  readonly member: Member;
  readonly callers: Callers;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}

/** One rule at this member. */
export interface LimitStatus {
  readonly rule: LimitRule;
  /** False without a viewer. */
  readonly selectsViewer: boolean;
  readonly measures: readonly LimitMeasure[];
  /** The part of the use of `max-bytes` that a compaction can remove. */
  readonly historyBytes: number;
  /** While the prefix is being counted, the use of `max-bytes` and `max-keys` is too low. */
  readonly isCounting: boolean;
  /** Both since the member started. See {@link Limit.counts}. */
  readonly rejected: number;
  readonly reported: number;
}

export interface LimitMeasure {
  /** As in the file, such as `max-bytes` or `requests-per-second`. */
  readonly name: string;
  readonly limit: number;
  /** For a rate, the average of the last ten seconds. */
  readonly used: number;
}

export class Limits {
  readonly rates: RateLimiter;
  readonly leases: LeaseLimits;
  readonly #member: Member;
  readonly #quotas: PrefixQuotas;
  readonly #streams: StreamLimitPorts;
  #limits: readonly Limit[] = [];
  #counts = new Map<Limit, Readonly<PrefixCount>>();

  constructor({ member, callers, scheduler, logger }: LimitsPorts) {
    const rejections = new Rejections({ clock: member.clock, scheduler, logger });
    const countOf = (limit: Limit) => this.#counts.get(limit);
    this.rates = new RateLimiter({ member, callers, scheduler, rejections, countOf });
    this.leases = new LeaseLimits(member, rejections);
    this.#member = member;
    this.#quotas = new PrefixQuotas(member, rejections);
    const watchers = new CallerCap('watchers');
    this.#streams = { rates: this.rates, watchers, rejections, scheduler };
    member.events.stateReplaced.observe(() => this.#countPrefixes());
  }

  /** Replaces all rules. Buckets start full; a rule that keeps its name keeps its counts of rejections. */
  use(rules: readonly LimitRule[]): void {
    const previous = new Map(this.#limits.map((limit) => [limit.rule.name, limit]));
    this.#limits = rules.map((rule) => new Limit(rule, previous.get(rule.name)));
    for (const part of [this.rates, this.leases, this.#streams.watchers]) part.use(this.#limits);
    this.#countPrefixes();
    const { limitsReads, limitsWrites } = this.rates;
    this.#member.shared.reloaded({ limitsReads, limitsWrites });
  }

  /** See {@link StreamLimits} for `resume`. */
  openStream(call: Call, resume: () => boolean): StreamLimits {
    return new StreamLimits(call, this.#streams, resume);
  }

  /**
   * The rules in the order of the file. For a rule with a `*`, the use is that of `viewer`, or else
   * the highest of any caller.
   */
  status(viewer?: Client): LimitStatus[] {
    return this.#limits.map((limit) => {
      const { historyBytes = 0, uncounted } = this.#counts.get(limit) ?? {};
      return {
        rule: limit.rule,
        selectsViewer: viewer !== undefined && limit.selects(viewer),
        measures: this.#measuresOf(limit, viewer),
        historyBytes,
        isCounting: uncounted !== undefined,
        ...limit.counts,
      };
    });
  }

  #measuresOf(limit: Limit, viewer: Client | undefined): LimitMeasure[] {
    const { perSecond, max } = limit.rule;
    const nowMs = this.#member.clock.monotonicMs();
    const { keys = 0, liveBytes = 0, historyBytes = 0 } = this.#counts.get(limit) ?? {};
    const accounts =
      viewer === undefined
        ? [...limit.accounts.values()]
        : [limit.accounts.get(limit.accountName(viewer)) ?? []].flat();
    const highest = (usedOf: (account: Account) => number): number =>
      accounts.reduce((most, account) => Math.max(most, usedOf(account)), 0);
    const held = {
      bytes: () => liveBytes + historyBytes,
      keys: () => keys,
      watchers: () => highest(({ watchers }) => watchers),
      leases: () => highest(({ leases }) => leases),
    };
    return [
      ...MAXIMUMS.filter((one) => one in max).map((one) => ({
        name: `max-${one}`,
        limit: max[one] ?? 0,
        used: held[one](),
      })),
      ...RATES.filter((one) => one in perSecond).map((one) => ({
        name: `${one}-per-second`,
        limit: perSecond[one] ?? 0,
        used: highest(({ buckets }) => buckets[one]?.rate(nowMs) ?? 0),
      })),
    ];
  }

  /** A rate of bytes needs the sums too, for a prefix's share of a wider range. */
  #countPrefixes(): void {
    const member = this.#member;
    const { store } = member;
    const counted = this.#limits.filter(
      ({ span, rule: { max, perSecond } }) =>
        span !== undefined && (max.bytes ?? max.keys ?? perSecond.bytes) !== undefined,
    );
    const counts = store.prefixes.track(counted.map(({ rule }) => utf8Bytes(rule.prefix ?? '')));
    this.#counts = new Map(counted.map((limit, at) => [limit, counts[at] as PrefixCount]));
    this.#quotas.use(this.#counts);
    if (counted.length === 0) return;
    const caller = {
      get cancelled() {
        return member.store !== store || member.shared.isStopped;
      },
    };
    store
      .readInSlices(store.prefixes.count(), caller)
      .catch((error: unknown) => member.contain('task', error));
  }
}
