/**
 * Recognizes a call that comes back after it was redirected. A server cannot see a client's
 * endpoints, but a call that keeps coming back has no better one. It is then *stranded*, and is
 * served as on etcd, and so is its connection for a while. Mistaking equal calls for a returning one therefore does no harm.
 */
import type { Call } from '../../../grpc/index.ts';

/**
 * The returns that strand a call. With three endpoints, one retry in three comes back by chance.
 * A proxy may open a connection for each attempt, so they are also counted for the whole host.
 */
const RETURNS_MAX = { connection: 10, host: 18 };
/** Closer arrivals count as one, since they may be a burst of equal calls. A retry waits 25 ms. */
const RETURN_INTERVAL_MS_MIN = 20;
/** A call that stays away for this long is forgotten. */
const REMEMBERED_MS = 500;
/** Equal calls are distinguished by their deadlines, at this resolution. */
const DEADLINE_STEP_MS = 100;
/** A call that cannot be remembered is stranded. */
const REMEMBERED_MAX = 100_000;

export interface Attempt extends Pick<Call, 'peer' | 'timeoutMs'> {
  /** The same for each attempt of a call, and for all streams of a method. */
  readonly content: string;
  readonly isStream: boolean;
}

interface Returns {
  count: number;
  countedMs: number;
  forgetMs: number;
}

export class ReturningCalls {
  readonly #requestTimeoutMs: number;
  /** By connection or host, and content. */
  readonly #returns = new Map<string, Returns>();
  /** Until when each connection is stranded. */
  readonly #connections = new Map<string, number>();
  #expireMs = 0;

  constructor(requestTimeoutMs: number) {
    this.#requestTimeoutMs = requestTimeoutMs;
  }

  /** Counts an attempt, and returns whether it is stranded. */
  add({ peer, timeoutMs, content, isStream }: Attempt, nowMs: number): boolean {
    this.#expire(nowMs);
    if (this.#returns.size >= REMEMBERED_MAX) return true;
    const deadline = Math.floor((nowMs + (timeoutMs ?? Infinity)) / DEADLINE_STEP_MS);
    const own = this.#count(`${peer} ${content} ${deadline}`, nowMs);
    // All streams of a method look alike, so one that has its own connection counts only there.
    const ofHost =
      isStream && own.count > 0
        ? own
        : this.#count(`${hostOf(peer)} ${content} ${deadline}`, nowMs);
    if (!this.isStranded(peer, nowMs)) {
      if (own.count < RETURNS_MAX.connection && ofHost.count < RETURNS_MAX.host) return false;
      this.#connections.set(peer, nowMs + this.#requestTimeoutMs);
    }
    // A read that times out is retried, and has only 100 attempts. It can wait for two rounds.
    if (!isStream)
      Object.assign(ofHost, { count: Infinity, forgetMs: nowMs + 3 * this.#requestTimeoutMs });
    return true;
  }

  isStranded(peer: string, nowMs: number): boolean {
    return nowMs < (this.#connections.get(peer) ?? -Infinity);
  }

  clear(): void {
    this.#returns.clear();
    this.#connections.clear();
  }

  #count(key: string, nowMs: number): Returns {
    let returns = this.#returns.get(key);
    if (returns === undefined || returns.forgetMs <= nowMs) {
      returns = { count: 0, countedMs: nowMs, forgetMs: nowMs + REMEMBERED_MS };
      this.#returns.set(key, returns);
    } else if (nowMs >= returns.countedMs + RETURN_INTERVAL_MS_MIN) {
      returns.count++;
      returns.countedMs = nowMs;
      returns.forgetMs = Math.max(returns.forgetMs, nowMs + REMEMBERED_MS);
    }
    return returns;
  }

  #expire(nowMs: number): void {
    if (nowMs < this.#expireMs) return;
    this.#expireMs = nowMs + REMEMBERED_MS;
    for (const [key, { forgetMs }] of this.#returns)
      if (forgetMs <= nowMs) this.#returns.delete(key);
    for (const [peer, untilMs] of this.#connections)
      if (untilMs <= nowMs) this.#connections.delete(peer);
  }
}

export function hostOf(peer: string): string {
  return peer.slice(0, Math.max(0, peer.lastIndexOf(':')));
}
