/**
 * The client connections of one thread, with their meters. Those that have closed in the last minute
 * are summed up for each client. Its timer runs only while a connection has been active that recently.
 */
import { randomBytes } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { hostOf } from '../../base/host-of.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { Steps } from '../../base/steps.ts';
import type { ClientRow } from '../../pb/index.ts';
import { ConnectionMeter, SAMPLE_MS } from './connection-meter.ts';
import type { ConnectionOrigin } from './connection-origin.ts';

/** Beyond this many clients, closed connections are summed up in one row. */
export const CLOSED_CLIENTS_MAX = 1000;

/** The rows of a listing that are made, or passed between threads, in one turn. */
export const SLICE_ROWS = 500;

export interface ConnectionTablePorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'every'>;
}

export class ConnectionTable {
  readonly #ports: ConnectionTablePorts;
  /** Makes IDs unique among threads, members and restarts. */
  readonly #prefix = randomBytes(4).toString('hex');
  readonly #open = new Map<ConnectionMeter, Duplex>();
  readonly #closed = new Map<string, ConnectionMeter>();
  readonly #active = new Set<ConnectionMeter>();
  #count = 0;
  #timer: Timer | undefined;
  #sampledMs = 0;

  constructor(ports: ConnectionTablePorts) {
    this.#ports = ports;
  }

  /** Returns `origin` with a meter. `id` is given for a part of another thread's connection. */
  add(
    socket: Duplex,
    origin: ConnectionOrigin,
    id = `${this.#prefix}-${++this.#count}`,
  ): ConnectionOrigin {
    if (socket.destroyed) return origin;
    const sinceMs = this.#ports.clock.monotonicMs();
    const certificate = origin.clientCommonName ?? '';
    const meter = new ConnectionMeter(
      { id, address: origin.peer, certificate, sinceMs },
      this.#activate,
    );
    this.#open.set(meter, socket);
    socket.once('close', () => this.#remove(meter));
    return { ...origin, meter };
  }

  /** The rows of the connections that it has at the first step. */
  *rows(): Steps<ClientRow[]> {
    const meters = [...this.#open.keys(), ...this.#closed.values()];
    const rows: ClientRow[] = [];
    for (;;) {
      const nowMs = this.#ports.clock.monotonicMs();
      const sampleAgeMs = Math.min(SAMPLE_MS, nowMs - this.#sampledMs);
      for (const meter of meters.slice(rows.length, rows.length + SLICE_ROWS))
        rows.push(meter.row(nowMs, sampleAgeMs));
      if (rows.length === meters.length) return rows;
      yield;
    }
  }

  /** Destroys the connection, if this table has it. */
  close(id: string): void {
    for (const [meter, socket] of this.#open) if (meter.id === id) socket.destroy();
  }

  stop(): void {
    this.#timer?.cancel();
    // Stays set, so that the connections that close afterwards start no other.
    this.#timer = { cancel: () => undefined };
  }

  readonly #activate = (meter: ConnectionMeter): void => {
    meter.isActive = true;
    this.#active.add(meter);
    if (this.#timer !== undefined) return;
    this.#sampledMs = this.#ports.clock.monotonicMs();
    this.#timer = this.#ports.scheduler.every(SAMPLE_MS, () => this.#sample());
  };

  #sample(): void {
    this.#sampledMs = this.#ports.clock.monotonicMs();
    for (const meter of this.#active) {
      meter.isActive = meter.advance();
      if (!meter.isActive) this.#active.delete(meter);
    }
    for (const [client, { isActive }] of this.#closed) if (!isActive) this.#closed.delete(client);
    if (this.#active.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #remove(meter: ConnectionMeter): void {
    this.#open.delete(meter);
    if (this.#active.delete(meter)) this.#sumOf(meter).absorb(meter);
    // The calls that the close cancels must not bring it back.
    meter.isActive = true;
  }

  #sumOf({
    address,
    certificate,
    user,
    agent,
    protocol,
    sinceMs,
  }: ConnectionMeter): ConnectionMeter {
    const own = { address: hostOf(address), certificate, user, agent, protocol };
    const hasSpace =
      this.#closed.size < CLOSED_CLIENTS_MAX || this.#closed.has(JSON.stringify(own));
    const client = hasSpace
      ? own
      : { address: 'others', certificate: '', user: '', agent: '', protocol: '' };
    const name = JSON.stringify(client);
    const sum =
      this.#closed.get(name) ??
      Object.assign(new ConnectionMeter({ ...client, id: '', sinceMs }, this.#activate), client);
    this.#closed.set(name, sum);
    return sum;
  }
}
