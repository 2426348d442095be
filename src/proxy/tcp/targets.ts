/** Chooses the server for a connection by priority and weight, as in SRV records (RFC 2782). */
import type { Random } from '../../base/ports/random.ts';

export interface Target {
  readonly host: string;
  readonly port: number;
  /** Reachable targets with the lowest value get all connections. */
  readonly priority: number;
  /** Relative share of connections within a priority. For 0, see {@link WEIGHTLESS_SHARE}. */
  readonly weight: number;
}

/** If other targets have a weight, those of weight 0 get one in this many connections. */
const WEIGHTLESS_SHARE = 100;

export class Targets {
  readonly #all: readonly Target[];
  readonly #random: Random;
  readonly #unreachable = new Set<Target>();
  #roundRobin = 0;

  constructor(all: readonly Target[], random: Random) {
    this.#all = all;
    this.#random = random;
  }

  /** Targets that could not be reached at the last attempt. */
  get unreachable(): readonly Target[] {
    return [...this.#unreachable];
  }

  setReachable(target: Target, isReachable: boolean): void {
    if (isReachable) this.#unreachable.delete(target);
    else this.#unreachable.add(target);
  }

  /** Picks a target not in `tried`, preferring reachable ones; undefined if all were tried. */
  pick(tried: ReadonlySet<Target>): Target | undefined {
    const left = this.#all.filter((target) => !tried.has(target));
    const reachable = left.filter((target) => !this.#unreachable.has(target));
    const candidates = reachable.length > 0 ? reachable : left;
    const first = Math.min(...candidates.map(({ priority }) => priority));
    return this.#oneOf(candidates.filter(({ priority }) => priority === first));
  }

  #oneOf(targets: readonly Target[]): Target | undefined {
    const weighted = targets.filter(({ weight }) => weight > 0);
    const others = targets.filter(({ weight }) => weight === 0);
    const isForOthers =
      weighted.length === 0 || (others.length > 0 && this.#random.below(WEIGHTLESS_SHARE) === 0);
    return isForOthers ? others[this.#roundRobin++ % others.length] : this.#byWeight(weighted);
  }

  #byWeight(targets: readonly Target[]): Target | undefined {
    const sum = targets.reduce((total, { weight }) => total + weight, 0);
    let remaining = this.#random.below(sum);
    return targets.find(({ weight }) => {
      remaining -= weight;
      return remaining < 0;
    });
  }
}
