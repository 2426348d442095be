/** What the clients of one run share: the keys, fresh values and leases, and what they have seen. */
import type { KeyRow } from '../check/history.ts';

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l'];

/** Every client may read and delete these. */
export const SHARED_KEYS = { from: 'a', end: 'z' };

/** Keys whose writes are in no history: those of v2, of an episode's own checks, and of users. */
export function isUnrecorded(key: string): boolean {
  return /^[_~]/.test(key);
}

/** Whether `value` comes from {@link WorkloadState.freshValue}, so that only one request has it. */
export function isFreshValue(value: string): boolean {
  return /^v\d+\.+$/.test(value);
}

export class WorkloadState {
  readonly keys: readonly string[];
  /** Leases that keys may be put under. */
  readonly leases: bigint[] = [];
  /** Highest revision that any answer named. */
  revision = 1;
  /** Highest revision that somebody asked to compact. */
  compacted = 0;
  /** Rows as they were last seen, by key. */
  readonly seen = new Map<string, KeyRow>();
  readonly #valueBytes: number;
  /** Multiplies the time between two operations. */
  slowdown = 1;
  allowsCompactions = true;
  #counts = { values: 0, leases: 0n };

  constructor(keys: number, valueBytes: number) {
    this.keys = KEYS.slice(0, keys);
    this.#valueBytes = valueBytes;
  }

  /** For other clients of the same history. */
  fork(keys: number, valueBytes: number): WorkloadState {
    const state = new WorkloadState(keys, valueBytes);
    state.#counts = this.#counts;
    return state;
  }

  /** A value that nobody has written yet. */
  freshValue(): string {
    return `v${++this.#counts.values}`.padEnd(this.#valueBytes, '.');
  }

  freshLease(): bigint {
    return ++this.#counts.leases;
  }

  saw(revision: number, rows: readonly KeyRow[] = []): void {
    this.revision = Math.max(this.revision, revision);
    for (const row of rows) this.seen.set(row.key, row);
  }
}
