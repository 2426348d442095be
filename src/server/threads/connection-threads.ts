/**
 * The pool of connection threads: starts them, and assigns each new client connection to the thread
 * with the fewest. A connection never moves afterwards, because its TLS state cannot.
 */
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { SharedMessages } from '../../grpc/index.ts';
import type { Config } from '../../member/config/config.ts';
import type { Member } from '../../member/runtime/member.ts';
import type { ClientRow } from '../../pb/index.ts';
import { counter, type SeriesGroup } from '../metrics-page/series.ts';
import type { ClientPortFacts, ClientThreads } from '../net/member-listeners.ts';
import { presizeYoungGenerations } from '../platform/memory/young-generation.ts';
import { ConnectionThread, type ConnectionThreadPorts } from './connection-thread.ts';
import { canPassSockets } from './socket-passing.ts';
import { threadsFor, usableCores } from './thread-count.ts';
import { addCounts, type CallMeters } from './thread-counts.ts';

/**
 * Connections that the main thread serves itself under `auto`. A hop between threads takes longer
 * than serving a request, so a small number of clients gets lower latency without threads.
 */
export const MAIN_THREAD_CONNECTIONS_MAX = 16;
/** How long a scrape waits for the threads' counts. Late counts appear in the next scrape. */
const COUNTS_MS = 1000;

export interface ConnectionThreadsPorts
  extends Omit<
      ConnectionThreadPorts,
      'shared' | 'http' | 'onCounts' | 'onStartFailure' | 'giveBack'
    >,
    CallMeters {
  readonly member: Pick<Member, 'shared' | 'store'>;
}

/**
 * With a number in `--connection-threads`, the threads start in {@link open}. With `auto`, they
 * start when a connection first exceeds {@link MAIN_THREAD_CONNECTIONS_MAX}.
 */
export class ConnectionThreads implements ClientThreads {
  #config: Config;
  readonly #ports: ConnectionThreadsPorts;
  readonly #count: number;
  /** The threads that are running or starting. One that fails to start is not started again. */
  #threads: readonly ConnectionThread[] = [];
  #hasStarted = false;
  /** Open connections that count against {@link MAIN_THREAD_CONNECTIONS_MAX}. */
  #onMainThread = 0;
  #reads = 0;

  constructor(config: Config, ports: ConnectionThreadsPorts) {
    const { connectionThreads: configured } = config;
    const affordable = config.memory.connectionThreadsMax;
    const requested =
      configured === 'auto' ? Math.min(threadsFor(usableCores()), affordable) : configured;
    this.#config = config;
    this.#ports = ports;
    this.#count = requested > 0 && canPassSockets() ? requested : 0;
    if (configured === 'auto' || this.#count === configured) return;
    const facts = { system: process.platform, 'node-version': process.version };
    ports.loggers['etcd-ts'].warn('--connection-threads has no effect on this system', facts);
  }

  /** Starts a fixed number of threads, and resolves when each is running or has failed to start. */
  async open(port: ClientPortFacts): Promise<void> {
    if (this.#config.connectionThreads === 'auto' || this.#count === 0) return;
    await Promise.all(this.#startOnce(port).map(({ started }) => started));
  }

  /**
   * Assigns an unread connection to a thread, or returns false if the main thread must serve it.
   * `point` is the index of the listen address, and has to fit into the one byte that is sent with
   * a socket.
   */
  takes(socket: Socket, point: number, port: ClientPortFacts): boolean {
    if (this.#count === 0 || point > 0xff) return false;
    if (
      this.#config.connectionThreads === 'auto' &&
      this.#onMainThread < MAIN_THREAD_CONNECTIONS_MAX
    ) {
      this.#onMainThread++;
      socket.once('close', () => this.#onMainThread--);
      return false;
    }
    const threads = this.#startOnce(port).filter(({ takesConnections }) => takesConnections);
    if (threads.length === 0) return false;
    threads
      .reduce((best, thread) => (thread.connections < best.connections ? thread : best))
      .take(socket, point);
    return true;
  }

  /** Passes a reloaded configuration to the threads, and keeps it for those not yet started. */
  use(config: Config): void {
    this.#config = config;
    for (const thread of this.#threads) thread.send({ kind: 'reload', config });
  }

  stopAccepting(): void {
    for (const thread of this.#threads) thread.send({ kind: 'stop-accepting' });
  }

  async close(graceMs: number): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.close(graceMs)));
  }

  /** Adds what the threads have counted to the meters of the main thread. */
  async collect(): Promise<void> {
    if (this.#threads.length === 0) return;
    const counted = Promise.all(this.#threads.map((thread) => thread.count()));
    await Promise.race([counted, sleep(COUNTS_MS, undefined, { ref: false })]);
  }

  /** The client connections of all threads, including the main thread. */
  async list(): Promise<ClientRow[]> {
    const listed = await Promise.all(this.#threads.map((thread) => thread.list()));
    return [...this.#ports.connections.rows(), ...listed.flat()];
  }

  /** Destroys a client connection, on whichever thread it is. */
  disconnect(id: string): void {
    this.#ports.connections.close(id);
    for (const thread of this.#threads) thread.send({ kind: 'disconnect', id });
  }

  /** Open connections on all connection threads; the main thread's are not included. */
  get connections(): number {
    return this.#threads.reduce((sum, { connections }) => sum + connections, 0);
  }

  get metrics(): SeriesGroup {
    return {
      refresh: () => this.collect(),
      series: [
        {
          type: 'gauge',
          name: 'etcd_ts_thread_connections',
          help: 'Number of client connections on each connection thread.',
          read: () =>
            this.#threads.map(({ connections: value, number }) => ({
              labels: { thread: String(number) },
              value,
            })),
        },
        counter(
          'etcd_ts_thread_reads_total',
          'Total number of reads that connection threads served without the main thread.',
          () => (this.#threads.length === 0 ? undefined : this.#reads),
        ),
      ],
    };
  }

  #startOnce({ http, held, certificate, giveBack }: ClientPortFacts): readonly ConnectionThread[] {
    if (this.#hasStarted) return this.#threads;
    this.#hasStarted = true;
    const { member, loggers, table, writeAudit, onHandlerError, fatal, connections } = this.#ports;
    const threads = this.#count;
    loggers['etcd-ts'].info('starting connection threads', { threads });
    const { sharedRows, youngGeneration } = this.#config.memory.shares;
    presizeYoungGenerations(youngGeneration);
    const shared = member.shared.open(sharedRows);
    const data = { config: this.#config, member: shared, held, certificate, threads };
    const messages = new SharedMessages();
    const onCounts: ConnectionThreadPorts['onCounts'] = (counts, reads) => {
      addCounts(this.#ports, counts);
      // Fast-path reads bypass the store, but must count in `etcd_mvcc_range_total`.
      member.store.counters.ranges += reads;
      this.#reads += reads;
    };
    for (let number = 1; number <= threads; number++) {
      const onStartFailure = (error: unknown): void => {
        this.#threads = this.#threads.filter((thread) => thread.number !== number);
        const fields = { thread: number, error };
        loggers['etcd-ts'].warn('failed to start a connection thread; serving without it', fields);
      };
      try {
        const thread = new ConnectionThread(
          { ...data, number },
          {
            table,
            shared: messages,
            http,
            connections,
            loggers,
            writeAudit,
            onCounts,
            onHandlerError,
            giveBack,
            fatal,
            onStartFailure,
          },
        );
        this.#threads = [...this.#threads, thread];
      } catch (error) {
        onStartFailure(error);
      }
    }
    return this.#threads;
  }
}
