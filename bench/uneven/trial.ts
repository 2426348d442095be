/** One scenario on one server: its clients, its random numbers, and the CPU time of its steps. */

import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import { KVService, type MethodDescriptor, PutRequest, RequestOp } from '../../src/pb/index.ts';
import { Session, type SessionOptions } from '../../src/server/client/session.ts';
import type { MemberProcess } from '../../test/support/processes.ts';
import { BenchError } from '../bench-error.ts';
import { startProcessMeter } from '../run/cpu-meter.ts';
import type { Turns } from './turns.ts';

const IN_FLIGHT = 100;
const TXN_PUTS = 100;
const TIMEOUT_MS = 300_000;
/** Includes the backend commit that follows a step. */
const SETTLE_MS = 120;
/** A step has up to this many turns, each with at least `IN_FLIGHT` calls. */
const TURNS_MAX = 5;
const PROBE_INTERVAL_MS = 5;

export interface Stream<Request> {
  send(request: Partial<Request>): void;
  /** Sends `count` requests without waiting for responses, but lets this process do other work. */
  sendEach(count: number, request: (at: number) => Partial<Request>): Promise<void>;
  halfClose(): void;
  cancel(): void;
}

export function keyOf(number: number): Uint8Array {
  return Buffer.from(`/k/${String(number).padStart(8, '0')}`);
}

export function span(from: number, to: number): { key: Uint8Array; rangeEnd: Uint8Array } {
  return { key: keyOf(from), rangeEnd: keyOf(to) };
}

/** Runs `action` for each number below `count`, with many in flight. */
export async function times(
  count: number,
  action: (at: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await action(next++);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, work));
}

export class Trial {
  /** Milliseconds, by the name of the step. */
  readonly results: Map<string, number> = new Map();
  readonly call: Session['call'];
  readonly #member: MemberProcess;
  readonly #pids: readonly number[];
  readonly #turns: Turns;
  readonly #sessions: Session[] = [];
  readonly #anonymous: Session;
  #seed = 1;
  #streamFailure: string | undefined;

  /** Calls go to `member`. The CPU time is that of all `pids`. */
  constructor(member: MemberProcess, pids: readonly number[], turns: Turns) {
    this.#member = member;
    this.#pids = pids;
    this.#turns = turns;
    this.#anonymous = this.connect(undefined);
    this.call = this.#anonymous.call.bind(this.#anonymous);
  }

  connect(user: SessionOptions['user']): Session {
    const session = new Session({
      endpoints: [this.#member.endpoint],
      user,
      dialTimeoutMs: TIMEOUT_MS,
      timeoutMs: TIMEOUT_MS,
    });
    this.#sessions.push(session);
    return session;
  }

  /** A random integer. Every server gets the same sequence. */
  below(limit: number): number {
    this.#seed = (this.#seed * 48_271) % 2_147_483_647;
    return this.#seed % limit;
  }

  /** A Pareto distribution: half are below twice `least`, and one in n exceeds n times `least`. */
  skewed(least: number, most: number): number {
    return Math.min(most, Math.floor((least * 1e6) / (1 + this.below(1e6))));
  }

  /** Measures `count` actions, from this server's first turn to its last. Every server must take the same steps. */
  async step(name: string, count: number, action: (at: number) => Promise<unknown>): Promise<void> {
    const share = Math.max(IN_FLIGHT, Math.ceil(count / TURNS_MAX));
    let meters: (() => number)[] | undefined;
    for (let from = 0; from < count; from += share) {
      await this.#turns.take(async () => {
        meters ??= this.#pids.map(startProcessMeter);
        await times(Math.min(share, count - from), (at) => action(from + at));
        if (from + share < count) return;
        await pause(SETTLE_MS);
        this.results.set(
          name,
          meters.reduce((sum, usedMs) => sum + usedMs(), 0),
        );
      });
    }
  }

  /** A step of one action, beside the puts of another client. Also records the slowest put. */
  async stepBesidePuts(name: string, action: () => Promise<unknown>): Promise<void> {
    const other = this.connect(undefined);
    const put = (): Promise<unknown> => other.call(KVService.methods.Put, { key: keyOf(-1) });
    const probe = { isDone: false, slowestMs: 0 };
    const putUntilDone = async (): Promise<void> => {
      while (!probe.isDone) {
        const startMs = performance.now();
        await put();
        probe.slowestMs = Math.max(probe.slowestMs, performance.now() - startMs);
        await pause(PROBE_INTERVAL_MS);
      }
    };
    await put();
    await this.step(name, 1, () =>
      Promise.all([putUntilDone(), action().finally(() => (probe.isDone = true))]),
    );
    this.results.set(`${name}: slowest put, elapsed`, probe.slowestMs);
  }

  /** Makes `count` puts, a multiple of 100, in transactions. */
  fill(count: number, put: (at: number) => Partial<PutRequest>): Promise<void> {
    return times(count / TXN_PUTS, (txn) => {
      const success = Array.from({ length: TXN_PUTS }, (_, at) =>
        RequestOp.create({ requestPut: PutRequest.create(put(txn * TXN_PUTS + at)) }),
      );
      return this.call(KVService.methods.Txn, { success });
    });
  }

  /** A failure of the stream rejects {@link until}. */
  open<Request, Response>(
    { path, request, response }: MethodDescriptor<Request, Response>,
    receive: (response: Response) => unknown,
  ): Stream<Request> {
    const call = this.#anonymous.open(path, {
      onMessage: (message) => void receive(response.decode(message)),
      onEnd: (failure) => {
        this.#streamFailure ??= failure?.message;
      },
    });
    const send = (fields: Partial<Request>): void =>
      void call.send(request.encode(request.create(fields)));
    return {
      send,
      async sendEach(count, fields) {
        for (let at = 0; at < count; at++) {
          send(fields(at));
          if (at % IN_FLIGHT === 0) await nextTurn();
        }
      },
      halfClose: () => call.halfClose(),
      cancel: () => call.cancel(),
    };
  }

  async until(isDone: () => boolean | Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + TIMEOUT_MS;
    while (!(await isDone())) {
      const failure = performance.now() > deadlineMs ? 'timeout' : this.#streamFailure;
      if (failure !== undefined) throw new BenchError('BENCH_STATUS', failure);
      await pause(20);
    }
  }

  close(): void {
    for (const session of this.#sessions) session.close();
  }
}
