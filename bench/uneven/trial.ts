/** One scenario on one server: its clients, its random numbers, and the CPU time of its steps. */
import { setTimeout as pause } from 'node:timers/promises';
import { KVService, type MethodDescriptor, PutRequest, RequestOp } from '../../src/pb/index.ts';
import { Session, type SessionOptions } from '../../src/server/client/session.ts';
import { BenchError } from '../bench-error.ts';
import { startCpuMeter } from '../run/cpu-meter.ts';
import type { Server } from '../run/servers.ts';

const IN_FLIGHT = 100;
const TXN_PUTS = 100;
const TIMEOUT_MS = 300_000;
/** Includes the backend commit that follows a step. */
const SETTLE_MS = 120;

export interface Stream<Request> {
  send(request: Partial<Request>): void;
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
  readonly cpuMs: Map<string, number> = new Map();
  readonly call: Session['call'];
  readonly #server: Server;
  readonly #sessions: Session[] = [];
  readonly #anonymous: Session;
  #seed = 1;
  #streamFailure: string | undefined;

  constructor(server: Server) {
    this.#server = server;
    this.#anonymous = this.connect(undefined);
    this.call = this.#anonymous.call.bind(this.#anonymous);
  }

  connect(user: SessionOptions['user']): Session {
    const endpoints = this.#server.endpoints.map(({ host, port }) => `${host}:${port}`);
    const session = new Session({
      endpoints,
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

  async step(name: string, count: number, action: (at: number) => Promise<unknown>): Promise<void> {
    const used = startCpuMeter(this.#server.pids);
    await times(count, action);
    await pause(SETTLE_MS);
    this.cpuMs.set(name, (used().memberUs[0] ?? 0) / 1000);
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
    return {
      send: (fields) => void call.send(request.encode(request.create(fields))),
      halfClose: () => call.halfClose(),
      cancel: () => call.cancel(),
    };
  }

  async until(isDone: () => boolean | Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + TIMEOUT_MS;
    while (!(await isDone())) {
      const failure = performance.now() > deadlineMs ? 'timeout' : this.#streamFailure;
      if (failure !== undefined) throw new BenchError('BENCH_STATUS', failure);
      await pause(100);
    }
  }

  close(): void {
    for (const session of this.#sessions) session.close();
  }
}
