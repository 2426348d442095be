/** Serves a table of methods over our own transport, as a member does, with limits for tests. */
import { createServer as createHttpServer, type Server as HttpServer } from 'node:http';
import type { Socket } from 'node:net';
import { CallCounters, GrpcServer, type ServiceTable } from '../../../../src/grpc/index.ts';
import type { Http2Options, MemoryBudget } from '../../../../src/http2/index.ts';
import type { ConnectionOrigin } from '../../../../src/server/net/connection-origin.ts';
import { remoteAddress } from '../../../../src/server/net/connection-origin.ts';
import { Http2Server, type Http2ServerPorts } from '../../../../src/server/net/http2-server.ts';
import { RequestRouter } from '../../../../src/server/net/request-router.ts';
import { nodeGzip } from '../../../../src/server/platform/node-gzip.ts';
import { realClock, realScheduler } from '../../../../src/server/platform/real-ports.ts';
import { failTest } from '../../contained-errors.ts';
import { HTTP2_OPTIONS } from '../http2/http2-options.ts';

const REAL_TIME: Omit<Http2ServerPorts, 'onError'> = { clock: realClock, scheduler: realScheduler };

export interface EndpointOptions {
  readonly maxRequestBytes?: number;
  readonly held?: MemoryBudget;
  readonly http2?: Partial<Http2Options>;
  /** Gets the requests that are not gRPC. */
  readonly http?: HttpServer;
  readonly time?: Omit<Http2ServerPorts, 'onError'>;
}

export class GrpcEndpoint {
  readonly counters = new CallCounters({ hasExtensiveMetrics: true });
  /** Exceptions that escaped handlers. */
  readonly escaped: { error: unknown; path: string }[] = [];
  readonly #http2: Http2Server;
  readonly #grpc: GrpcServer;
  readonly #http: HttpServer;

  constructor(table: ServiceTable, options: EndpointOptions = {}) {
    const { maxRequestBytes = 1024, http = createHttpServer(), time = REAL_TIME } = options;
    this.#http = http;
    const maxConcurrentStreams = 2 ** 32 - 1;
    this.#http2 = new Http2Server(
      { ...HTTP2_OPTIONS, maxConcurrentStreams, ...options.http2 },
      { ...time, onError: failTest },
      options.held,
    );
    const ports = {
      ...time,
      gzip: nodeGzip,
      counters: this.counters,
      onHandlerError: (error: unknown, path: string) => void this.escaped.push({ error, path }),
    };
    this.#grpc = new GrpcServer(table, { maxRequestBytes }, ports);
  }

  get connectionCount(): number {
    return this.#http2.connectionCount;
  }

  injectConnection(socket: Socket, from: ConnectionOrigin = originOf(socket)): void {
    const targets = { grpc: this.#grpc, http: this.#http };
    this.#http2.injectConnection(socket, new RequestRouter(targets, from));
  }

  async shutdown(graceMs: number): Promise<void> {
    await this.#http2.shutdown(graceMs);
    this.#grpc.close();
  }
}

function originOf(socket: Socket): ConnectionOrigin {
  return { peer: remoteAddress(socket), clientCommonName: undefined, isTls: false };
}
