/** A client HTTP server whose JSON gateway serves the given table of gRPC handlers. */
import { once } from 'node:events';
import type { Server as HttpServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { CallCounters, GrpcServer, type ServiceTable } from '../../../src/grpc/index.ts';
import { HealthMeters } from '../../../src/member/meters/health-meters.ts';
import { clientHttpServer } from '../../../src/server/http/client-http.ts';
import { HttpAccess, type HttpAccessOptions } from '../../../src/server/http/http-access.ts';
import { JsonGateway } from '../../../src/server/http/json/json-gateway.ts';
import { nodeGzip } from '../../../src/server/platform/node-gzip.ts';
import { realClock, realScheduler } from '../../../src/server/platform/real-ports.ts';
import { RecordingLogger } from '../fakes/recording-logger.ts';
import { LEADER_VIEW } from './raft-view.ts';

const REQUEST_BYTES_MAX = 1024;

export interface JsonEndpointOptions extends Partial<HttpAccessOptions> {
  readonly hasGateway?: boolean;
  readonly isAuthEnabled?: boolean;
}

export class JsonEndpoint {
  readonly counters = new CallCounters({ hasExtensiveMetrics: false });
  /** Exceptions that escaped handlers. */
  readonly escaped: unknown[] = [];
  readonly http: HttpServer;
  readonly #grpc: GrpcServer;

  private constructor(table: ServiceTable, options: JsonEndpointOptions) {
    const { corsOrigins = [], hostWhitelist = [] } = options;
    const limits = { maxRequestBytes: REQUEST_BYTES_MAX };
    this.#grpc = new GrpcServer(table, limits, {
      clock: realClock,
      scheduler: realScheduler,
      gzip: nodeGzip,
      counters: this.counters,
      onHandlerError: (error) => this.escaped.push(error),
    });
    this.http = clientHttpServer({
      access: new HttpAccess({ corsOrigins, hostWhitelist }, () => ({
        isEnabled: options.isAuthEnabled ?? false,
      })),
      gateway: options.hasGateway === false ? undefined : new JsonGateway(limits, this.#grpc),
      health: {
        hasLeader: true,
        alarms: [],
        isLearner: false,
        meters: new HealthMeters(),
        logger: new RecordingLogger(),
        read: (_serializable, done) => done(undefined),
      },
      version: { clusterVersion: '3.6.0', storageVersion: '3.6.0' },
      debug: { raft: LEADER_VIEW, profiler: undefined, calls: undefined },
      metrics: { text: () => Promise.resolve('up 1\n') },
    });
  }

  /** Listens on a free port. */
  static async open(table: ServiceTable, options: JsonEndpointOptions = {}): Promise<JsonEndpoint> {
    const endpoint = new JsonEndpoint(table, options);
    endpoint.http.listen(0, '127.0.0.1');
    await once(endpoint.http, 'listening');
    return endpoint;
  }

  get port(): number {
    return (this.http.address() as AddressInfo).port;
  }

  url(path: string): string {
    return `http://127.0.0.1:${this.port}${path}`;
  }

  /** POSTs an object as JSON, or a string unchanged. */
  async post(
    path: string,
    body: object | string = {},
    headers: Record<string, string> = {},
  ): Promise<Response> {
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    return fetch(this.url(path), { method: 'POST', body: text, headers });
  }

  async close(): Promise<void> {
    this.http.closeAllConnections();
    const closed = once(this.http, 'close');
    this.http.close();
    await closed;
    this.#grpc.close();
  }
}
