/**
 * The connections to one endpoint. There is usually one. Another is dialled while the server's
 * limit of concurrent streams is reached, so that long calls cannot starve the others.
 */
import { connect, type OnReadOpts, type Socket } from 'node:net';
import { messageOf } from '../../base/error-text.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Timer } from '../../base/ports/scheduler.ts';
import { DIALLING, dial } from '../platform/dialling.ts';
import type { Endpoint } from './endpoint.ts';
import { EndpointHealth } from './endpoint-health.ts';
import { withFewerPings } from './keep-alive.ts';
import { type DialTls, defaultDialTls } from './peer-agents.ts';
import {
  Transport,
  type TransportPorts,
  type TransportRules,
  type TransportState,
} from './transport.ts';

export interface ConnectionRules extends TransportRules {
  /** If set, endpoints without a scheme (`host:port`) use TLS too. `https://…` always does. */
  readonly tls?: DialTls | undefined;
}

export interface SubchannelPorts extends Pick<TransportPorts, 'clock' | 'scheduler'> {
  readonly logger?: Logger | undefined;
  /** Waiting calls may now be able to begin, to dial, or to fail. */
  readonly onChange: () => void;
}

/** gRPC's multiplier and jitter. Its maximum of 120 s would let leases expire after an outage. */
const BACKOFF = { firstMs: 100, multiplier: 1.6, jitter: 0.2, msMax: 1000 } as const;
/** The interval at which additional connections without streams are closed. */
const SPARE_CHECK_MS = 30_000;

export class Subchannel {
  readonly endpoint: Endpoint;
  readonly health: EndpointHealth = new EndpointHealth();
  /** All that are not closed, oldest first. */
  transports: readonly Transport[] = [];
  /** Why the last dial failed. Empty if it succeeded, or before the first. */
  problem = '';
  readonly #ports: SubchannelPorts;
  #rules: ConnectionRules;
  #dialState: 'idle' | 'dialling' | 'backoff' | 'retired' = 'idle';
  #backoffMs: number = BACKOFF.firstMs;
  #backoff: Timer | undefined;
  #spareCheck: Timer | undefined;

  constructor(endpoint: Endpoint, rules: ConnectionRules, ports: SubchannelPorts) {
    this.endpoint = endpoint;
    this.#rules = rules;
    this.#ports = ports;
  }

  get isReady(): boolean {
    return this.transports.some((transport) => transport.isReady);
  }

  /** A transport on which a call can begin now. */
  get available(): Transport | undefined {
    return this.transports.find((transport) => transport.hasCapacity);
  }

  /** Connects, unless a call could begin, a dial is in progress, or the last has just failed. */
  dial(): void {
    if (this.#dialState !== 'idle') return;
    // A server that allows no streams at all would not allow any on another connection.
    const suffices = ({ hasCapacity, isReady, owners }: Transport): boolean =>
      hasCapacity || (isReady && owners.length === 0);
    if (this.transports.some(suffices)) return;
    this.#dialState = 'dialling';
    void Promise.resolve(this.#rules.tls?.refresh?.()).then(() => this.#dialNow());
  }

  /** Forgets that the last dial has failed. */
  reset(): void {
    this.problem = '';
    this.#backoff?.cancel();
    if (this.#dialState === 'backoff') this.#dialState = 'idle';
  }

  /** Makes new calls use a new connection. Calls in flight can still complete. */
  abandon(): void {
    for (const transport of this.transports.filter(({ isReady }) => isReady)) {
      transport.isAbandoned = true;
      transport.drain();
    }
  }

  /** Closes gracefully: accepts no new calls, but lets those in flight complete. */
  retire(): void {
    this.#dialState = 'retired';
    this.#backoff?.cancel();
    this.#spareCheck?.cancel();
    for (const transport of this.transports) transport.drain();
  }

  /** Closes immediately, failing all calls in flight. */
  destroy(): void {
    this.retire();
    for (const transport of this.transports) transport.destroy();
  }

  #dialNow(): void {
    if (this.#dialState !== 'dialling') return;
    const { clock, scheduler, onChange } = this.#ports;
    try {
      const transport = new Transport((options) => this.#connect(options), this.#rules, {
        clock,
        scheduler,
        onCapacity: onChange,
        onState: (changed, previous) => this.#onState(changed, previous),
        onTooManyPings: () => this.#pingLess(),
      });
      this.transports = [...this.transports, transport];
    } catch (error) {
      // The TLS files are currently unreadable or invalid.
      this.#backOff(messageOf(error));
      onChange();
    }
  }

  /** Each dial resolves the host name again. */
  #connect(options: { onread?: OnReadOpts }): Socket {
    const { address, isSecure } = this.endpoint;
    const { tls } = this.#rules;
    const to = { ...address, ...DIALLING, ...options };
    if (!(isSecure ?? tls !== undefined)) return dial(() => connect(to));
    return dial(() => (tls ?? defaultDialTls)({ ...to, ALPNProtocols: ['h2'] }).setNoDelay(true));
  }

  #onState(transport: Transport, previous: TransportState): void {
    this.transports = this.transports.filter(({ state }) => state !== 'closed');
    if (this.#dialState === 'retired') return;
    if (transport.isBroken && transport.isUsed) {
      const fields = { endpoint: this.endpoint.text, error: transport.problem };
      this.#ports.logger?.warn('lost a connection to an endpoint', fields);
    }
    if (transport.state === 'ready') this.#onConnected();
    else if (previous === 'connecting') this.#backOff(transport.problem);
    else if (previous === 'ready') this.#onDisconnected(transport);
    this.#ports.onChange();
  }

  #onConnected(): void {
    const { logger, scheduler } = this.#ports;
    if (this.problem !== '')
      logger?.info('connected to an endpoint', { endpoint: this.endpoint.text });
    this.problem = '';
    this.#dialState = 'idle';
    if (this.transports.length === 1) return;
    this.#spareCheck ??= scheduler.every(SPARE_CHECK_MS, () => {
      const { available } = this;
      for (const each of this.transports)
        if (each !== available && each.hasCapacity && each.owners.length === 0) each.drain();
    });
  }

  /** A server that closes each connection before its first call must not be dialled in a tight loop. */
  #onDisconnected({ isUsed, problem }: Transport): void {
    if (isUsed) this.#backoffMs = BACKOFF.firstMs;
    else if (this.#dialState === 'idle' && !this.isReady) this.#backOff(problem);
  }

  #backOff(error: string): void {
    const { logger, scheduler, onChange } = this.#ports;
    if (error !== this.problem)
      logger?.warn('failed to connect to an endpoint', { endpoint: this.endpoint.text, error });
    this.problem = error;
    this.#dialState = 'backoff';
    const pauseMs = this.#backoffMs * (1 + BACKOFF.jitter * (2 * Math.random() - 1));
    this.#backoffMs = Math.min(this.#backoffMs * BACKOFF.multiplier, BACKOFF.msMax);
    this.#backoff = scheduler.after(pauseMs, () => {
      this.#dialState = 'idle';
      onChange();
    });
  }

  #pingLess(): void {
    if (this.#rules.keepAlive === undefined) return;
    const keepAlive = withFewerPings(this.#rules.keepAlive);
    this.#rules = { ...this.#rules, keepAlive };
    this.#ports.logger?.warn('an endpoint reported too many pings; doubled the keepalive time', {
      endpoint: this.endpoint.text,
      'keepalive-time-ms': keepAlive.timeMs,
    });
  }
}
