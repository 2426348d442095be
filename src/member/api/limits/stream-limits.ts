/**
 * The limits of one watch stream. `max-watchers` denies a watcher. Rates only slow the creation of
 * watchers and the delivery of their history, since a client would not retry either.
 */
import type { Timer } from '../../../base/ports/scheduler.ts';
import type { Call, RpcFailure } from '../../../grpc/index.ts';
import type { HistoryPace } from '../../../mvcc/index.ts';
import { type CallerCap, capMessage } from './caller-cap.ts';
import type { Client } from './limit.ts';
import type { RateLimiter } from './rate-limiter.ts';
import type { RejectionPorts, Rejections } from './rejections.ts';

/** Shorter than the half second that a bucket has to spare, so that waiting wastes none of the rate. */
const RETRY_MS = 250;

export interface StreamLimitPorts extends Pick<RejectionPorts, 'scheduler'> {
  readonly rates: RateLimiter;
  readonly watchers: CallerCap;
  readonly rejections: Rejections;
}

export class StreamLimits implements HistoryPace {
  readonly #call: Call;
  readonly #ports: StreamLimitPorts;
  readonly #resume: () => boolean;
  #client: Client = { user: '', commonName: '' };
  #watchers = 0;
  #timer: Timer | undefined;

  /** `resume` continues the paused watchers that it can, and returns whether others remain. */
  constructor(call: Call, ports: StreamLimitPorts, resume: () => boolean) {
    this.#call = call;
    this.#ports = ports;
    this.#resume = resume;
  }

  /** Calls `done` when a watcher of `key` may be created, or with the reason why it may not. */
  admit(client: Client, key: Uint8Array, done: (failure?: RpcFailure) => void): void {
    const { rates, watchers, rejections, scheduler } = this.#ports;
    const call = this.#call;
    if (call.cancelled) return;
    // The same stream has another user after auth is enabled or disabled.
    if (client.user !== this.#client.user) {
      watchers.add(this.#client, -this.#watchers);
      watchers.add(client, this.#watchers);
    }
    this.#client = client;
    if (rates.spare(client, 'requests', key) === 0)
      return void scheduler.after(RETRY_MS, () => this.admit(client, key, done));
    rates.spendSpare(client, { rate: 'requests', key, tokens: 1 }, call);
    const find = () => watchers.excesses(client);
    rejections.judgeTwice(find, { origin: call, bytes: key.length }, (excess) =>
      done(excess && { code: 'ResourceExhausted', message: capMessage(excess) }),
    );
  }

  /** To be called whenever the number of the stream's watchers has changed. */
  count(watchers: number): void {
    this.#ports.watchers.add(this.#client, watchers - this.#watchers);
    this.#watchers = watchers;
  }

  close(): void {
    this.count(0);
    this.#timer?.cancel();
  }

  get isActive(): boolean {
    return this.#ports.rates.limitsReads;
  }

  allowance(key: Uint8Array): number {
    return this.#ports.rates.spare(this.#client, 'bytes', key);
  }

  charge(key: Uint8Array, tokens: number): void {
    this.#ports.rates.spendSpare(this.#client, { rate: 'bytes', key, tokens }, this.#call);
  }

  paused(): void {
    this.#timer ??= this.#ports.scheduler.after(RETRY_MS, () => {
      this.#timer = undefined;
      if (this.#resume()) this.paused();
    });
  }
}
