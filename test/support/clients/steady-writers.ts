/**
 * Open-loop load: puts through several members at a fixed rate, without waiting for responses. The
 * outcome of a failed put is unknown.
 */
import assert from 'node:assert/strict';
import { until } from '../until.ts';
import { type GrpcClient, KV } from './grpc-client.ts';

const PACE_MS = 25;

interface Answered {
  readonly key: string;
  readonly startedAtMs: number;
  readonly answeredAtMs: number;
}

export class SteadyWriters {
  readonly #prefix: string;
  readonly #answered: Answered[] = [];
  readonly #running = new Set<Promise<void>>();
  readonly #timer: NodeJS.Timeout;
  #puts = 0;

  /** Puts a key that begins with `prefix` through each client every `paceMs`, until it is stopped. */
  constructor(clients: readonly GrpcClient[], prefix: string, paceMs: number = PACE_MS) {
    this.#prefix = prefix;
    this.#timer = setInterval(() => {
      for (const client of clients) this.#put(client);
    }, paceMs);
    // A test that fails meanwhile ends all the same.
    this.#timer.unref();
  }

  /** How long after `sinceMs` the first put was answered that began after it; Infinity: none. */
  resumedMs(sinceMs: number): number {
    const later = this.#answered.filter(({ startedAtMs }) => startedAtMs > sinceMs);
    return Math.min(...later.map(({ answeredAtMs }) => answeredAtMs)) - sinceMs;
  }

  /** The same, once that is known. */
  async untilResumed(sinceMs: number): Promise<number> {
    await until('a put is acknowledged again', () => this.resumedMs(sinceMs) < Infinity);
    return Math.round(this.resumedMs(sinceMs));
  }

  /** Waits until `count` more puts are acknowledged. */
  async untilAcknowledged(count: number): Promise<void> {
    const total = this.#answered.length + count;
    await until(`${count} more puts are acknowledged`, () => this.#answered.length >= total);
  }

  get failedPuts(): number {
    return this.#puts - this.#answered.length - this.#running.size;
  }

  /** The longest time without an answer between the first and the last one. */
  get longestGapMs(): number {
    const times = this.#answered.map(({ answeredAtMs }) => answeredAtMs);
    return Math.max(...times.slice(1).map((at, before) => at - (times[before] ?? at)));
  }

  get figures(): string {
    const times = this.#answered
      .map(({ startedAtMs, answeredAtMs }) => answeredAtMs - startedAtMs)
      .sort((a, b) => a - b);
    const [p50, p99] = [0.5, 0.99].map((share) =>
      times[Math.floor(share * times.length)]?.toFixed(1),
    );
    return `${times.length} of ${this.#puts} puts answered, p50 ${p50} ms, p99 ${p99} ms, longest gap ${Math.round(this.longestGapMs)} ms`;
  }

  /** Sends no more puts, and does not wait for those in flight. */
  abandon(): void {
    clearInterval(this.#timer);
  }

  /** Waits for the puts in flight, which may take a member's request timeout. */
  async stop(): Promise<void> {
    this.abandon();
    await Promise.all(this.#running);
  }

  /** Every put that was answered is there. */
  async checkNoneLost(client: GrpcClient): Promise<void> {
    assert.ok(this.#answered.length > 0, 'puts were answered');
    const acknowledged = [...this.#answered];
    const found = new Set(await KV.keys(client, Buffer.from(this.#prefix)));
    const lost = acknowledged.filter(({ key }) => !found.has(key));
    assert.deepEqual(lost, []);
  }

  #put(client: GrpcClient): void {
    const key = `${this.#prefix}${this.#puts++}`;
    const startedAtMs = performance.now();
    const put = KV.put(client, Buffer.from(key), Buffer.from('v')).then(
      () => void this.#answered.push({ key, startedAtMs, answeredAtMs: performance.now() }),
      () => undefined,
    );
    this.#running.add(put);
    void put.then(() => this.#running.delete(put));
  }
}
