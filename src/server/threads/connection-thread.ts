/** One connection thread, as the core sees it. */
import type { Server as HttpServer } from 'node:http';
import type { Socket } from 'node:net';
import { Worker } from 'node:worker_threads';
import { CodedError } from '../../base/coded-error.ts';
import { messageOf } from '../../base/error-text.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { type RelayedTable, RelayServer, type SharedMessages } from '../../grpc/index.ts';
import { RELAYED_METADATA } from '../api/relayed/main-thread-methods.ts';
import { setOrigin } from '../net/connection-origin.ts';
import { realClock, realScheduler } from '../platform/real-ports.ts';
import { PortSocket } from './port-socket.ts';
import { SocketSender } from './socket-passing.ts';
import type { ThreadCounts } from './thread-counts.ts';
import {
  type ConnectionThreadData,
  type FromThread,
  postBatch,
  type ToThread,
} from './thread-messages.ts';

class ThreadError extends CodedError<'THREAD_FAILED'> {
  override readonly name = 'ThreadError';

  constructor(cause: unknown) {
    super('THREAD_FAILED', `a connection thread failed: ${messageOf(cause)}`, { cause });
  }
}

export interface ConnectionThreadPorts {
  /** etcd's services and the core's own methods. */
  readonly table: RelayedTable;
  readonly shared: SharedMessages;
  readonly http: HttpServer;
  readonly loggers: Readonly<Record<'etcd-ts' | 'rpc', Logger>>;
  readonly writeAudit: (lines: string) => void;
  readonly onCounts: (counts: ThreadCounts, reads: number) => void;
  readonly onHandlerError: (error: unknown, path: string) => void;
  /** The thread has ended by itself, and its clients' connections with it. */
  readonly fatal: (error: unknown) => void;
}

export class ConnectionThread {
  readonly #ports: ConnectionThreadPorts;
  readonly #sender = new SocketSender();
  readonly #connections = new Int32Array(new SharedArrayBuffer(4));
  readonly #relay: RelayServer;
  readonly #worker: Worker;
  readonly #exited: Promise<void>;
  /** One for each question for counts that is not answered yet. */
  readonly #counted: (() => void)[] = [];
  #isClosing = false;

  constructor(
    given: Omit<ConnectionThreadData, 'plan' | 'meeting' | 'connections'>,
    ports: ConnectionThreadPorts,
  ) {
    this.#ports = ports;
    this.#relay = new RelayServer(ports.table, RELAYED_METADATA, {
      clock: realClock,
      scheduler: realScheduler,
      post: (batch) => postBatch(this.#worker, batch),
      shared: ports.shared,
      onHandlerError: ports.onHandlerError,
    });
    const workerData: ConnectionThreadData = {
      ...given,
      plan: this.#relay.plan,
      meeting: this.#sender.point,
      connections: this.#connections,
    };
    this.#worker = new Worker(new URL('./connection-worker.js', import.meta.url), {
      workerData,
      name: `connections ${given.number}`,
    });
    this.#worker.on('message', (message: ArrayBuffer | FromThread) => {
      if (message instanceof ArrayBuffer) this.#relay.receive(new Uint8Array(message));
      else this.#hear(message);
    });
    this.#worker.on('error', (error) => this.#fail(error));
    this.#sender.met.catch((error: unknown) => this.#fail(error));
    this.#exited = new Promise((resolve) => this.#worker.once('exit', () => resolve()));
    this.#worker.once('exit', () => this.#fail('it has ended'));
  }

  /** Resolves when the thread takes connections. */
  get ready(): Promise<unknown> {
    return this.#sender.met;
  }

  get connections(): number {
    return Atomics.load(this.#connections, 0);
  }

  /** Takes a connection to the client address with this number; it waits until the thread is ready. */
  take(socket: Socket, point: number): void {
    Atomics.add(this.#connections, 0, 1);
    const pass = (): void => {
      if (socket.destroyed) Atomics.sub(this.#connections, 0, 1);
      else this.#sender.send(socket, point);
    };
    this.ready.then(pass, () => socket.destroy());
  }

  /** Resolves when the thread has handed in all that it has counted by now. */
  count(): Promise<void> {
    this.tell({ kind: 'count' });
    return new Promise((resolve) => this.#counted.push(resolve));
  }

  tell(message: ToThread): void {
    this.#worker.postMessage(message);
  }

  /** Lets running calls end, for at most `graceMs`; then cuts the connections, and ends the thread. */
  async close(graceMs: number): Promise<void> {
    this.#isClosing = true;
    this.tell({ kind: 'close', graceMs });
    await this.#exited;
    this.#sender.close();
    this.#relay.close();
  }

  #hear(message: FromThread): void {
    const { loggers, writeAudit, onCounts, http } = this.#ports;
    switch (message.kind) {
      case 'log':
        return loggers[message.caller][message.level](message.text, message.fields);
      case 'audit':
        return writeAudit(message.lines);
      case 'counts':
        onCounts(message.counts, message.reads);
        return this.#counted.shift()?.();
      case 'http': {
        const socket = new PortSocket(message.port);
        setOrigin(socket, message.origin);
        return void http.emit('connection', socket);
      }
      case 'closed':
        return void this.#worker.terminate();
    }
  }

  #fail(cause: unknown): void {
    if (!this.#isClosing) this.#ports.fatal(new ThreadError(cause));
  }
}
