/** Forwards raw TCP connections to the members of a cluster. */

import { connect, type Server, type Socket } from 'node:net';
import { CodedError } from '../../base/coded-error.ts';
import { goDurationText } from '../../base/go-duration.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Random } from '../../base/ports/random.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { TcpUrl } from '../../member/config/member-url.ts';
import { hostAndPort } from '../../member/config/same-urls.ts';
import { listenOn } from '../../server/net/listen-on.ts';
import { DIALLING, dial } from '../../server/platform/dialling.ts';
import { type Target, Targets } from './targets.ts';

export interface TcpProxyOptions {
  readonly listenUrl: TcpUrl;
  /** The members; at least one. */
  readonly targets: readonly Target[];
  /** How often members that could not be reached are tried again. */
  readonly retryDelayMs: number;
}

export interface TcpProxyPorts {
  readonly random: Random;
  readonly scheduler: Pick<Scheduler, 'every'>;
  readonly logger: Logger;
}

export type TcpProxyErrorCode =
  /** The configuration is invalid, or a host cannot be resolved. */
  | 'TCP_PROXY_CONFIG'
  /** A target did not accept the connection in time. */
  | 'TCP_PROXY_UNREACHABLE';

/** Thrown when a TCP proxy cannot start, with etcd's text, and when a target cannot be reached. */
export class TcpProxyError extends CodedError<TcpProxyErrorCode> {
  override readonly name = 'TcpProxyError';

  constructor(code: TcpProxyErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}

/** Time that a target has to accept a connection; then the next one is tried. */
const DIAL_TIMEOUT_MS = 5000;

export class TcpProxy {
  /** Never rejects: a running TCP proxy has no fatal errors. */
  readonly failed: Promise<never> = new Promise(() => {});
  readonly #options: TcpProxyOptions;
  readonly #logger: Logger;
  readonly #targets: Targets;
  readonly #sockets = new Set<Socket>();
  readonly #probes: Timer;
  #listener: Server | undefined;

  /** Resolves when connections are accepted. Rejects with ListenError. */
  static async start(options: TcpProxyOptions, ports: TcpProxyPorts): Promise<TcpProxy> {
    const proxy = new TcpProxy(options, ports);
    try {
      proxy.#listener = await listenOn(options.listenUrl, {
        callers: 'client',
        logger: ports.logger,
        onConnection: (socket) => void proxy.#serve(socket),
      });
    } catch (error) {
      await proxy.stop();
      throw error;
    }
    return proxy;
  }

  private constructor(options: TcpProxyOptions, { random, scheduler, logger }: TcpProxyPorts) {
    this.#options = options;
    this.#logger = logger;
    this.#targets = new Targets(options.targets, random);
    this.#probes = scheduler.every(options.retryDelayMs, () => this.#probe());
  }

  get address(): ReturnType<Server['address']> {
    return this.#listener?.address() ?? null;
  }

  announce(): void {
    const endpoints = this.#options.targets.map(({ host, port }) => hostAndPort(host, port));
    this.#logger.info('ready to proxy client requests', { endpoints });
  }

  /** Stops listening and destroys all connections. */
  async stop(): Promise<void> {
    this.#probes.cancel();
    this.#listener?.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #serve(client: Socket): Promise<void> {
    this.#track(client);
    const server = await this.#dialAnyTarget(client);
    if (server === undefined) client.destroy();
    else relay(client, server);
  }

  /** Connects to one of the targets. Undefined when none can be reached or the client is gone. */
  async #dialAnyTarget(client: Socket): Promise<Socket | undefined> {
    const tried = new Set<Target>();
    for (;;) {
      const target = this.#targets.pick(tried);
      if (target === undefined || client.destroyed) return undefined;
      tried.add(target);
      const server = await this.#dial(target);
      if (server === undefined) continue;
      if (!client.destroyed) return server;
      server.destroy();
    }
  }

  /** Connects to a target; undefined when it cannot be reached. */
  async #dial(target: Target): Promise<Socket | undefined> {
    const { host, port } = target;
    const address = hostAndPort(host, port);
    const wasReachable = !this.#targets.unreachable.includes(target);
    try {
      const socket = await waitForConnect(
        dial(() => connect({ host, port, ...DIALLING, allowHalfOpen: true })),
      );
      this.#targets.setReachable(target, true);
      if (!wasReachable) this.#logger.info('activated', { address });
      this.#track(socket);
      return socket;
    } catch (error) {
      this.#targets.setReachable(target, false);
      const interval = goDurationText(this.#options.retryDelayMs);
      this.#logger.warn('deactivated endpoint', { address, interval, error });
      return undefined;
    }
  }

  #probe(): void {
    for (const target of this.#targets.unreachable) {
      void this.#dial(target).then((socket) => socket?.destroy());
    }
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
    // A socket closes after an error, and `relay` reacts to that.
    socket.on('error', () => undefined);
  }
}

/** Resolves when the socket is connected. Rejects on an error or the dial timeout. */
function waitForConnect(socket: Socket): Promise<Socket> {
  return new Promise((resolve, reject) => {
    socket.setTimeout(DIAL_TIMEOUT_MS, () => {
      const text = `no response within ${DIAL_TIMEOUT_MS} ms`;
      socket.destroy(new TcpProxyError('TCP_PROXY_UNREACHABLE', text));
    });
    socket.once('error', reject);
    socket.once('connect', () => {
      socket.setTimeout(0);
      resolve(socket);
    });
  });
}

/**
 * Pipes two sockets into each other, with backpressure. A half-close is propagated, and an error on
 * one socket destroys the other. Both need `allowHalfOpen`.
 */
function relay(one: Socket, other: Socket): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    from.pipe(to);
    from.on('error', () => to.destroy());
    // The socket closed without a FIN, so `pipe` will not end the other side.
    from.on('close', () => {
      if (!from.readableEnded) to.destroy();
    });
  }
}
