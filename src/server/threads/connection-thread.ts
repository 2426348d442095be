/**
 * The main thread's handle on one connection thread: starts the worker, passes it sockets, serves
 * its relayed calls, and writes its log lines.
 */

import type { Server as HttpServer } from 'node:http';
import type { Socket } from 'node:net';
import type { Worker } from 'node:worker_threads';
import { defined } from '../../base/assert.ts';
import { lengthOf } from '../../base/chunks.ts';
import { guardedCallback, guardedScheduler } from '../../base/guarded.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { responsePages } from '../../base/response-pages.ts';
import { type RelayedTable, RelayServer, type SharedMessages } from '../../grpc/index.ts';
import { MemoryBudget } from '../../http2/index.ts';
import { RELAYED_METADATA } from '../../member/api/relayed/main-thread-methods.ts';
import type { ClientRow } from '../../pb/index.ts';
import { setOrigin } from '../net/connection-origin.ts';
import type { ConnectionTable } from '../net/connection-table.ts';
import { stopThread } from '../platform/native-calls.ts';
import { realClock, realScheduler } from '../platform/real-ports.ts';
import { scriptUrl } from '../platform/workers/script-url.ts';
import { startThread } from '../platform/workers/thread-start.ts';
import { WorkerScript } from '../platform/workers/worker-script.ts';
import { PortSocket } from './port-socket.ts';
import type { ThreadCounts } from './thread-counts.ts';
import {
  type ConnectionThreadData,
  type FromThread,
  postBatch,
  type ToThread,
} from './thread-messages.ts';

/** Fingerprinted when the process starts, because a thread may start after an upgrade. */
const SCRIPT = new WorkerScript(scriptUrl('connection-worker', import.meta.url));

/** How long connections wait for a thread that is starting, before they are served elsewhere. */
const START_WAIT_MS = 3000;

/**
 * Only a `running` thread has been passed sockets. A `starting` one is assigned connections, which
 * the main thread holds for it. A `late` one is still starting after {@link START_WAIT_MS}, and is
 * assigned none until it runs. Only a failure in `running` loses connections.
 */
type Phase = 'starting' | 'late' | 'running' | 'closed';

export interface ConnectionThreadPorts {
  /** etcd's services, and the internal methods of `MainThreadMethod`. */
  readonly table: RelayedTable;
  readonly shared: SharedMessages;
  /** The main thread's HTTP server, for the requests that the thread does not serve itself. */
  readonly http: HttpServer;
  /** The main thread's table, which counts those requests. */
  readonly connections: ConnectionTable;
  readonly loggers: Readonly<Record<'etcd-ts' | 'rpc', Logger>>;
  readonly writeAudit: (lines: string) => void;
  readonly onCounts: (counts: ThreadCounts, reads: number) => void;
  readonly onHandlerError: (error: unknown, path: string) => void;
  /** Called if the thread fails before it is running. It is closed, and no connection is lost. */
  readonly onStartFailure: (error: unknown) => void;
  /** Takes back an unread connection that was held for this thread, to be served elsewhere. */
  readonly giveBack: (socket: Socket, point: number) => void;
  /** Called once a running thread has thrown or exited. Its connections are lost, and its calls cancelled. */
  readonly onLost: (error: unknown) => void;
}

export class ConnectionThread {
  readonly number: number;
  /** Resolves when the thread is running, or has failed to start. */
  readonly started: Promise<void>;
  readonly #ports: ConnectionThreadPorts;
  readonly #connections = new Int32Array(new SharedArrayBuffer(4));
  readonly #relay: RelayServer;
  readonly #held: MemoryBudget;
  /** The bytes of the batches that have been posted, which the thread releases when it receives them. */
  #postedBytes = 0;
  /** Why the main thread has terminated the running worker. */
  #failure: unknown;
  readonly #closed = new AbortController();
  /** Undefined until the thread has started. */
  #worker: Worker | undefined;
  /** Messages that were sent before there was a worker. */
  readonly #unsent: ToThread[] = [];
  readonly #exited: Promise<void>;
  /** One resolver per `count` message in flight; the thread responds in order. */
  readonly #countWaiters: (() => void)[] = [];
  readonly #listWaiters: ((rows: ClientRow[]) => void)[] = [];
  /** The rows so far for the first of them. */
  readonly #listedRows: ClientRow[] = [];
  /** Connections that stay on the main thread, unread, until the thread is running. */
  readonly #heldSockets: (readonly [socket: Socket, point: number])[] = [];
  #phase: Phase = 'starting';
  #hasExited = false;

  /** Starts the worker. That fails if the script has changed, or the OS cannot create a thread. */
  constructor(
    data: Omit<ConnectionThreadData, 'plan' | 'connections'>,
    ports: ConnectionThreadPorts,
  ) {
    this.number = data.number;
    this.#ports = ports;
    // A batch is charged to the budget until the thread receives it and accounts for its responses.
    this.#held = new MemoryBudget(data.config.memory.shares.clientBuffers, data.held);
    this.#relay = new RelayServer(ports.table, RELAYED_METADATA, {
      clock: realClock,
      scheduler: guardedScheduler(realScheduler, this.#terminate),
      post: (batch, chunks) => {
        if (this.#hasExited) return;
        const bytes = batch.length + (chunks === undefined ? 0 : lengthOf(chunks));
        this.#held.add(bytes, true);
        this.#postedBytes += bytes;
        const worker = defined(this.#worker, 'a thread must be started before it relays calls');
        postBatch(worker, batch, chunks);
      },
      shared: ports.shared,
      onHandlerError: ports.onHandlerError,
    });
    const workerData: ConnectionThreadData = {
      ...data,
      plan: this.#relay.plan,
      connections: this.#connections,
    };
    const { promise: exited, resolve: onExit } = Promise.withResolvers<unknown>();
    this.#exited = exited.then((cause) => this.#onExit(cause));
    const running = this.#start(workerData, onExit).then(
      () => this.#run(),
      (error: unknown) => this.#failStart(error),
    );
    this.started = Promise.race([running, this.#exited]);
    setTimeout(() => this.#markLate(), START_WAIT_MS).unref();
  }

  get takesConnections(): boolean {
    return this.#phase === 'starting' || this.#phase === 'running';
  }

  /** Open connections, including those that are held for the thread or in transit to it. */
  get connections(): number {
    return Atomics.load(this.#connections, 0) + this.#heldSockets.length;
  }

  /**
   * Takes over an unread TCP connection. `point` is the index of the listen address that accepted it.
   */
  take(socket: Socket, point: number): void {
    if (this.#phase !== 'running') return void this.#heldSockets.push([socket, point]);
    Atomics.add(this.#connections, 0, 1);
    const worker = defined(this.#worker, 'a running thread must have a worker');
    worker.postMessage({ kind: 'socket', socket, point } satisfies ToThread, [socket]);
  }

  /** Resolves after `onCounts` has received everything that the thread has counted so far. */
  count(): Promise<void> {
    if (this.#phase !== 'running') return Promise.resolve();
    this.send({ kind: 'count' });
    return new Promise((resolve) => this.#countWaiters.push(resolve));
  }

  list(): Promise<ClientRow[]> {
    if (this.#phase !== 'running') return Promise.resolve([]);
    this.send({ kind: 'list' });
    return new Promise((resolve) => this.#listWaiters.push(resolve));
  }

  send(message: ToThread): void {
    if (this.#worker === undefined) this.#unsent.push(message);
    else this.#worker.postMessage(message);
  }

  /**
   * Gives calls in flight up to `graceMs` to complete, then closes the connections and the thread.
   * The relay is closed last, because those calls need it.
   */
  async close(graceMs: number): Promise<void> {
    const isRunning = this.#phase === 'running';
    this.#phase = 'closed';
    this.#closed.abort();
    if (isRunning) {
      // The relay posts the ends of calls when this turn is over, and they must arrive first.
      await new Promise<void>((resolve) => realScheduler.defer(resolve));
      this.send({ kind: 'close', graceMs });
      await this.#exited;
    } else this.#stopWorker();
    this.#relay.close();
  }

  async #start(workerData: ConnectionThreadData, onExit: (cause: Error) => void): Promise<void> {
    // V8's limit covers three semi-spaces rather than two: the third is for large objects.
    const youngGenerationMb = (1.5 * workerData.config.memory.shares.youngGeneration) / 2 ** 20;
    const plan = { name: `connections ${this.number}`, workerData, youngGenerationMb };
    const onMessage = guardedCallback((message: ArrayBuffer | FromThread) => {
      if (this.#failure !== undefined) return;
      if (message instanceof ArrayBuffer) this.#relay.receive(new Uint8Array(message));
      else this.#receive(message);
    }, this.#terminate);
    this.#worker = await startThread(SCRIPT, plan, {
      onMessage,
      onExit,
      signal: this.#closed.signal,
    });
    for (const message of this.#unsent.splice(0)) this.send(message);
  }

  #run(): void {
    if (this.#phase === 'closed') return;
    this.#phase = 'running';
    this.#releaseSockets((socket, point) => this.take(socket, point));
  }

  #markLate(): void {
    if (this.#phase !== 'starting') return;
    this.#phase = 'late';
    this.#releaseSockets(this.#ports.giveBack);
  }

  #releaseSockets(to: (socket: Socket, point: number) => void): void {
    for (const [socket, point] of this.#heldSockets.splice(0))
      if (!socket.destroyed) to(socket, point);
  }

  #receive(message: FromThread): void {
    const { loggers, writeAudit, onCounts, http, connections } = this.#ports;
    switch (message.kind) {
      case 'log':
        return loggers[message.caller][message.level](message.text, message.fields);
      case 'contained':
        return loggers['etcd-ts'].contained(message.scope, message.error, message.fields);
      case 'pages':
        for (const page of message.pages) responsePages.takeBack(page);
        return;
      case 'audit':
        return writeAudit(message.lines);
      case 'counts':
        onCounts(message.counts, message.reads);
        return this.#countWaiters.shift()?.();
      case 'rows':
        return void this.#listedRows.push(...message.rows);
      case 'listed':
        return this.#listWaiters.shift()?.(this.#listedRows.splice(0));
      case 'http': {
        const socket = new PortSocket(message.port);
        setOrigin(socket, connections.add(socket, message.origin, message.id));
        return void http.emit('connection', socket);
      }
      case 'closed':
        return this.#stopWorker();
    }
  }

  #stopWorker(): void {
    if (this.#worker !== undefined) void stopThread(this.#worker);
  }

  /** After an exception, the two ends of the relay may disagree about which call an ID names. */
  readonly #terminate = (error: unknown): void => {
    this.#failure ??= error;
    this.#stopWorker();
  };

  #onExit(cause: unknown): void {
    this.#hasExited = true;
    if (this.#phase !== 'running') return this.#failStart(cause);
    this.#phase = 'closed';
    this.#relay.close();
    this.#held.add(-this.#postedBytes, true);
    this.#held.releaseThread(this.number);
    for (const resolve of this.#countWaiters.splice(0)) resolve();
    for (const resolve of this.#listWaiters.splice(0)) resolve([]);
    this.#ports.onLost(this.#failure ?? cause);
  }

  #failStart(cause: unknown): void {
    if (this.#phase === 'closed') return;
    void this.close(0);
    this.#ports.onStartFailure(cause);
    this.#releaseSockets(this.#ports.giveBack);
  }
}
