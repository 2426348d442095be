/** A client that picks endpoints, retries calls and resumes streams as etcd's Go client does. */
import type { RpcFailure } from '../../../src/grpc/index.ts';
import {
  Event,
  KeyValue,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '../../../src/pb/index.ts';
import { ClientConnection, type ClientStream } from '../network/client-connection.ts';
import type { Host, SimNetwork } from '../network/sim-network.ts';

const HEADERS = { 'client-api-version': '3.7' };
const ATTEMPTS_MAX = 100;
const BACKOFF_MS = 25;
const WATCH_BACKOFF_MS_MAX = 100;
const KEEP_ALIVE_POLL_MS = 500;

export interface GoCall {
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly timeoutMs: number;
  /** A read is retried after any `Unavailable`, a write only after one text. */
  readonly isRead: boolean;
}

/** `deadline` also stands for a broken connection: the outcome of the last attempt is unknown. */
export type GoOutcome = Uint8Array | RpcFailure | 'deadline';

export function keyValueOf(event: Uint8Array): KeyValue {
  return KeyValue.decode(Event.decode(event).kv ?? new Uint8Array());
}

export class GoClient {
  /** Calls and streams that were sent, retries included. */
  attempts = 0;
  readonly host: Host;
  readonly #connections: readonly ClientConnection[];
  #next: number;

  /** `first` is the index of the endpoint for the first call. */
  constructor(network: SimNetwork, host: Host, endpoints: readonly Host[], first = 0) {
    this.host = host;
    this.#connections = endpoints.map((server) => new ClientConnection(network, host, server));
    this.#next = first;
  }

  call({ path, bytes, timeoutMs, isRead }: GoCall, done: (outcome: GoOutcome) => void): void {
    const { time } = this.host;
    const endMs = time.monotonicMs() + timeoutMs;
    const quorum = Math.floor(this.#connections.length / 2) + 1;
    let cancel = (): void => undefined;
    let isOver = false;
    const finish = (outcome: GoOutcome): void => {
      if (isOver) return;
      isOver = true;
      done(outcome);
    };
    const attempt = (number: number): void => {
      if (isOver) return;
      const call = { path, bytes, headers: HEADERS, deadlineMs: endMs - time.monotonicMs() };
      cancel = this.#pick().unary(call, (outcome) => {
        if (outcome.kind !== 'failed')
          return finish(outcome.kind === 'answered' ? outcome.response : 'deadline');
        const { code, message } = outcome.failure;
        const isSafe =
          code === 'Unavailable' && (isRead || message === 'there is no connection available');
        if (!isSafe || number === ATTEMPTS_MAX) return finish(outcome.failure);
        time.after(number % quorum === 0 ? BACKOFF_MS : 0, () => attempt(number + 1));
      });
    };
    time.after(timeoutMs, () => {
      if (!isOver) cancel();
      finish('deadline');
    });
    attempt(1);
  }

  /** Watches all keys. `revision` 0 starts at the member's current revision. */
  watch(revision: number, listener: (response: WatchResponse) => void): void {
    let backoffMs = 1;
    let next = revision;
    const open = (): void => {
      const stream = this.#pick().stream('/etcdserverpb.Watch/Watch', {
        headers: HEADERS,
        message: (bytes) => {
          const response = WatchResponse.decode(bytes);
          const headerRevision = response.header?.revision ?? 0;
          const last = response.events.at(-1);
          if (!response.created)
            next = ((last && keyValueOf(last).modRevision) ?? headerRevision) + 1;
          else if (next === 0) next = headerRevision;
          listener(response);
        },
        ended: () => {
          backoffMs = Math.min(1.25 * backoffMs, WATCH_BACKOFF_MS_MAX);
          this.host.time.after(backoffMs, open);
        },
      });
      const all = Uint8Array.of(0);
      const createRequest = WatchCreateRequest.create({
        key: all,
        rangeEnd: all,
        startRevision: next,
      });
      stream.send(WatchRequest.encode(WatchRequest.create({ createRequest })));
    };
    open();
  }

  /** Renews a lease after each third of its TTL. */
  keepAlive(ID: bigint, renewed: (ttlS: number) => void): void {
    const { time } = this.host;
    let dueMs = 0;
    let stream: ClientStream | undefined;
    const send = (): void => {
      if (time.monotonicMs() >= dueMs) stream?.send(LeaseKeepAliveRequest.encode({ ID }));
    };
    const open = (): void => {
      stream = this.#pick().stream('/etcdserverpb.Lease/LeaseKeepAlive', {
        headers: HEADERS,
        message: (bytes) => {
          const { TTL } = LeaseKeepAliveResponse.decode(bytes);
          dueMs = time.monotonicMs() + (1000 * TTL) / 3;
          renewed(TTL);
        },
        ended: () => {
          stream = undefined;
          time.after(KEEP_ALIVE_POLL_MS, open);
        },
      });
      send();
    };
    time.every(KEEP_ALIVE_POLL_MS, send);
    open();
  }

  /** Round robin over the connections that are up, shared by all calls and streams. */
  #pick(): ClientConnection {
    this.attempts++;
    const ready = this.#connections.filter(({ isBroken }) => !isBroken);
    return ready[this.#next++ % ready.length] as ClientConnection;
  }
}
