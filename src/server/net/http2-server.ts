/**
 * The HTTP/2 connections of a process: our HTTP/2 on Node's sockets, with limits and timers that
 * all connections share, and one end for all of them.
 */
import type { Socket } from 'node:net';
import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import {
  type ByteSink,
  Http2Connection,
  type Http2Options,
  Http2Shared,
  type MemoryBudget,
  type StreamAcceptor,
  type Written,
} from '../../http2/index.ts';

/** How often keepalive and time limits are looked at, for all connections at once. */
const TICK_MS = 1000;

export interface Http2ServerPorts {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

export class Http2Server {
  readonly #shared: Http2Shared;
  readonly #scheduler: Scheduler;
  readonly #connections = new Set<Http2Socket>();
  readonly #ticks: Timer;
  /** Set when the server shuts down; called when the last connection is gone. */
  #onEmpty: (() => void) | undefined;

  constructor(options: Http2Options, { clock, scheduler }: Http2ServerPorts, held?: MemoryBudget) {
    this.#shared = new Http2Shared(options, { clock, scheduler }, held);
    this.#scheduler = scheduler;
    this.#ticks = scheduler.every(TICK_MS, () => this.#tick(clock.monotonicMs()));
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  /** Takes over a connection from which nothing was read, or what was read was put back. */
  injectConnection(socket: Socket, acceptor: StreamAcceptor): void {
    if (this.#onEmpty !== undefined || socket.destroyed) {
      socket.destroy();
      return;
    }
    const connection = new Http2Socket(socket, acceptor, this.#shared);
    this.#connections.add(connection);
    socket.once('close', () => {
      this.#connections.delete(connection);
      if (this.#connections.size === 0) this.#onEmpty?.();
    });
  }

  /** Takes no new streams, lets others end for at most `graceMs`, then cuts all connections. */
  async shutdown(graceMs: number): Promise<void> {
    await new Promise<void>((resolve) => {
      const cut = this.#scheduler.after(graceMs, () => {
        for (const connection of this.#connections) connection.destroy();
      });
      this.#onEmpty = () => {
        cut.cancel();
        resolve();
      };
      for (const { connection } of this.#connections) connection.shutdown();
      if (this.#connections.size === 0) this.#onEmpty();
    });
    this.#ticks.cancel();
  }

  #tick(nowMs: number): void {
    for (const { connection } of this.#connections) connection.tick(nowMs);
  }
}

/** One socket and the HTTP/2 connection on it: each hears of the other through this. */
class Http2Socket implements ByteSink {
  readonly connection: Http2Connection;
  readonly #socket: Socket;

  constructor(socket: Socket, acceptor: StreamAcceptor, shared: Http2Shared) {
    this.#socket = socket;
    this.connection = new Http2Connection(this, acceptor, shared);
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('error', closeFollows);
    // By HTTP/2's rules, a client that sends no more has left.
    socket.once('end', () => this.connection.onSinkClosed());
    socket.once('close', () => this.connection.onSinkClosed());
  }

  write(bytes: Uint8Array): Written {
    const hasRoom = this.#socket.write(bytes);
    // `hasRoom` judges by what Node was given, even when the system has taken all of it at once.
    if (this.#socket.writableLength === 0) return 'sent';
    if (hasRoom) return 'kept';
    this.#socket.once('drain', () => this.connection.onSinkDrained());
    return 'full';
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  end(): void {
    this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #onData(chunk: Buffer): void {
    // No Buffer goes further: its `slice` is a view where that of Uint8Array is a copy.
    this.connection.receive(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length));
  }
}

function closeFollows(): void {
  // Node destroys a socket that fails, and then tells of its close.
}
