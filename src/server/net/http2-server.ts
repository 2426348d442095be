/**
 * Runs `src/http2` on Node's sockets. All connections share limits and one timer, and are shut down
 * together.
 */
import type { Socket } from 'node:net';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import {
  type ByteSink,
  Http2Connection,
  type Http2Options,
  type Http2Ports,
  Http2Shared,
  type MemoryBudget,
  type StreamAcceptor,
  type Written,
} from '../../http2/index.ts';

/** Interval of the keepalive and timeout checks for all connections. */
const TICK_MS = 1000;

export interface Http2ServerPorts extends Http2Ports {
  readonly scheduler: Scheduler;
}

export class Http2Server {
  readonly #shared: Http2Shared;
  readonly #scheduler: Scheduler;
  readonly #connections = new Set<Http2Socket>();
  readonly #ticks: Timer;
  /** Set when the server shuts down; called when the last connection is gone. */
  #onEmpty: (() => void) | undefined;

  constructor(options: Http2Options, ports: Http2ServerPorts, held?: MemoryBudget) {
    const { clock, scheduler } = ports;
    this.#shared = new Http2Shared(options, ports, held);
    this.#scheduler = scheduler;
    this.#ticks = scheduler.every(TICK_MS, () => this.#tick(clock.monotonicMs()));
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  /** Serves HTTP/2 on `socket`. Any bytes already read from it must have been unshifted. */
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

  /** Rejects new streams, drains open ones for up to `graceMs`, then destroys all connections. */
  async shutdown(graceMs: number): Promise<void> {
    await new Promise<void>((resolve) => {
      const graceTimer = this.#scheduler.after(graceMs, () => {
        for (const connection of this.#connections) connection.destroy();
      });
      this.#onEmpty = () => {
        graceTimer.cancel();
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

/** Adapts a Node socket to an `Http2Connection`. */
class Http2Socket implements ByteSink {
  readonly connection: Http2Connection;
  readonly #socket: Socket;
  readonly #isTls: boolean;

  constructor(socket: Socket, acceptor: StreamAcceptor, shared: Http2Shared) {
    this.#socket = socket;
    this.#isTls = 'encrypted' in socket;
    this.connection = new Http2Connection(this, acceptor, shared);
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('error', ignoreError);
    // HTTP/2 has no TCP half-close, so EOF means that the client is gone.
    socket.once('end', () => this.connection.onSinkClosed());
    socket.once('close', () => this.connection.onSinkClosed());
  }

  write(bytes: Uint8Array, onWritten: () => void): Written {
    // Every TLS write completes later. Others seldom do, and a callback would cost each of them a tick.
    const isWritable = this.#socket.write(bytes, this.#isTls ? onWritten : undefined);
    // `write` returns false for a large chunk even if the kernel accepted all of it synchronously.
    if (!this.#isTls && this.#socket.writableLength === 0) return 'sent';
    if (isWritable) return 'kept';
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
    // Pass a plain Uint8Array: its `slice` copies, whereas Buffer's returns a view.
    this.connection.receive(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length));
  }
}

function ignoreError(): void {
  // Node destroys a failed socket and then emits `close`, which is handled.
}
