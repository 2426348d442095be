/** Servers of our own on ports of their own, that come and go. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer, type TlsOptions } from 'node:tls';
import type { ServiceTable } from '../../../../src/grpc/index.ts';
import { type EndpointOptions, GrpcEndpoint } from './grpc-endpoint.ts';

export class RpcServer {
  readonly #listener: Server;
  readonly #served: GrpcEndpoint;
  readonly #sockets = new Set<Socket>();

  /** On any port if none is given. */
  static async start(
    table: ServiceTable,
    options: EndpointOptions & { port?: number; tls?: TlsOptions } = {},
  ): Promise<RpcServer> {
    const server = new RpcServer(table, options);
    server.#listener.listen(options.port ?? 0, '127.0.0.1');
    await once(server.#listener, 'listening');
    return server;
  }

  private constructor(table: ServiceTable, options: EndpointOptions & { tls?: TlsOptions }) {
    this.#served = new GrpcEndpoint(table, options);
    const take = (socket: Socket): void => {
      this.#sockets.add(socket.on('error', () => undefined));
      this.#served.injectConnection(socket);
    };
    this.#listener =
      options.tls === undefined
        ? createServer(take)
        : createTlsServer({ ALPNProtocols: ['h2'], ...options.tls }, take);
  }

  get port(): number {
    return (this.#listener.address() as AddressInfo).port;
  }

  get endpoint(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** As if the process died. */
  async kill(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await this.leave(0);
  }

  /** Takes no new calls, and ends when the last one has. */
  async leave(graceMs: number): Promise<void> {
    this.#listener.close();
    await this.#served.shutdown(graceMs);
  }
}
