/**
 * The pool of connection threads: starts them, and assigns each new client connection to the thread
 * with the fewest. A connection never moves afterwards, because its TLS state cannot.
 */
import type { Socket } from 'node:net';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { runInTurns } from '../../base/steps.ts';
import { SharedMessages } from '../../grpc/index.ts';
import type { Config } from '../../member/config/config.ts';
import type { Member } from '../../member/runtime/member.ts';
import type { SharedMember } from '../../member/runtime/state/thread-mirror.ts';
import type { ClientRow } from '../../pb/index.ts';
import { counter, type SeriesGroup } from '../metrics-page/series.ts';
import { hasSpareDescriptor } from '../net/file-reserve.ts';
import type { ClientPortFacts, ClientThreads } from '../net/member-listeners.ts';
import { presizeYoungGenerations } from '../platform/memory/young-generation.ts';
import { readProcessFacts } from '../platform/process-facts.ts';
import { ConnectionThread, type ConnectionThreadPorts } from './connection-thread.ts';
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
      'shared' | 'http' | 'onCounts' | 'onStartFailure' | 'onLost' | 'giveBack'
    >,
    CallMeters {
  readonly member: Pick<Member, 'shared' | 'store'>;
}

interface SharedByThreads {
  readonly member: SharedMember;
  readonly messages: SharedMessages;
}

/**
 * With a number in `--connection-threads`, the threads start in {@link open}. With `auto`, they
 * start when a connection first exceeds {@link MAIN_THREAD_CONNECTIONS_MAX}.
 */
export class ConnectionThreads implements ClientThreads {
  #config: Config;
  readonly #ports: ConnectionThreadsPorts;
  readonly #count: number;
  readonly #openFilesLimit = readProcessFacts().openFilesLimit;
  /** The threads that are running or starting. One that fails to start is not started again. */
  #threads: readonly ConnectionThread[] = [];
  /** The numbers of the threads that the next connection starts: first all, then those that were lost. */
  readonly #missing: number[];
  #shared: SharedByThreads | undefined;
  /** Open connections that count against {@link MAIN_THREAD_CONNECTIONS_MAX}. */
  #onMainThread = 0;
  #reads = 0;

  constructor(config: Config, ports: ConnectionThreadsPorts) {
    const { connectionThreads: configured } = config;
    const affordable = config.memory.connectionThreadsMax;
    this.#count =
      configured === 'auto' ? Math.min(threadsFor(usableCores()), affordable) : configured;
    this.#config = config;
    this.#ports = ports;
    this.#missing = Array.from({ length: this.#count }, (_, at) => at + 1);
  }

  /** Starts a fixed number of threads, and resolves when each is running or has failed to start. */
  async open(port: ClientPortFacts): Promise<void> {
    if (this.#config.connectionThreads === 'auto' || this.#count === 0) return;
    await Promise.all(this.#startMissing(port).map(({ started }) => started));
  }

  /**
   * Assigns an unread connection to a thread, or returns false if the main thread must serve it.
   * `point` is the index of the listen address.
   */
  takes(socket: Socket, point: number, port: ClientPortFacts): boolean {
    // Node transfers only TCP sockets. A unix socket has no local port.
    if (this.#count === 0 || socket.localPort === undefined) return false;
    if (
      this.#config.connectionThreads === 'auto' &&
      this.#onMainThread < MAIN_THREAD_CONNECTIONS_MAX
    ) {
      this.#onMainThread++;
      socket.once('close', () => this.#onMainThread--);
      return false;
    }
    const threads = this.#startMissing(port).filter(({ takesConnections }) => takesConnections);
    // A transfer duplicates the descriptor and frees the original, which the next connection gets. So
    // the listener would never see a reserved one. Without any left, Node silently leaks the socket.
    if (threads.length === 0 || !hasSpareDescriptor(this.#openFilesLimit)) return false;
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
    return (await runInTurns(this.#ports.connections.rows(), nextTurn)).concat(...listed);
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

  #startMissing(port: ClientPortFacts): readonly ConnectionThread[] {
    if (this.#missing.length === 0) return this.#threads;
    const logger = this.#ports.loggers['etcd-ts'];
    logger.info('starting connection threads', { threads: this.#missing.length });
    for (const number of this.#missing.splice(0)) {
      const forget = (): void => {
        this.#threads = this.#threads.filter((thread) => thread.number !== number);
      };
      const onStartFailure = (error: unknown): void => {
        forget();
        const fields = { thread: number, error };
        logger.warn('failed to start a connection thread; serving without it', fields);
      };
      const onLost = (error: unknown): void => {
        forget();
        this.#missing.push(number);
        logger.contained('thread', error, { thread: number });
      };
      try {
        this.#threads = [...this.#threads, this.#start(number, port, { onStartFailure, onLost })];
      } catch (error) {
        onStartFailure(error);
      }
    }
    return this.#threads;
  }

  #start(
    number: number,
    { http, held, certificate, giveBack }: ClientPortFacts,
    onFailure: Pick<ConnectionThreadPorts, 'onStartFailure' | 'onLost'>,
  ): ConnectionThread {
    const config = this.#config;
    const { member, messages: shared } = (this.#shared ??= this.#openShared());
    const onCounts: ConnectionThreadPorts['onCounts'] = (counts, reads) => {
      addCounts(this.#ports, counts);
      // Fast-path reads bypass the store, but must count in `etcd_mvcc_range_total`.
      this.#ports.member.store.counters.ranges += reads;
      this.#reads += reads;
    };
    return new ConnectionThread(
      { config, member, held, certificate, threads: this.#count, number },
      { ...this.#ports, ...onFailure, shared, http, onCounts, giveBack },
    );
  }

  #openShared(): SharedByThreads {
    const { sharedRows, youngGeneration } = this.#config.memory.shares;
    presizeYoungGenerations(youngGeneration);
    return { member: this.#ports.member.shared.open(sharedRows), messages: new SharedMessages() };
  }
}
