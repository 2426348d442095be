/** Bounds the cost of a request that any user may send in a loop, without serving an old result. */
import { RpcError } from '../../grpc/index.ts';

/** The calls of one caller that can wait for its next round. Each costs a response. */
export const WAITING_MAX = 64;

export class PacedRounds<Result> {
  readonly #pause: () => Promise<void>;
  /** The waiting calls of each caller that is in a round, or in the pause after one. */
  readonly #waiting = new Map<string, PromiseWithResolvers<Result>[]>();

  constructor(pause: () => Promise<void>) {
    this.#pause = pause;
  }

  /**
   * Settles as the next `round` that begins for this caller, whose calls must pass equivalent
   * functions. No caller waits for another. Rejects with ResourceExhausted beyond `WAITING_MAX`.
   */
  join(caller: string, round: () => Promise<Result>): Promise<Result> {
    const isIdle = !this.#waiting.has(caller);
    const waiting = this.#waiting.getOrInsert(caller, []);
    if (waiting.length >= WAITING_MAX) {
      const message = `too many requests: ${WAITING_MAX} such calls of this user are waiting`;
      return Promise.reject(new RpcError('ResourceExhausted', message));
    }
    const call = Promise.withResolvers<Result>();
    waiting.push(call);
    if (isIdle) void this.#run(caller, round);
    return call.promise;
  }

  async #run(caller: string, round: () => Promise<Result>): Promise<void> {
    const waiting = this.#waiting.get(caller) ?? [];
    while (waiting.length > 0) {
      const result = round();
      for (const { resolve } of waiting.splice(0)) resolve(result);
      await Promise.allSettled([result]);
      await this.#pause();
    }
    this.#waiting.delete(caller);
  }
}
