/**
 * Routes HTTP/2 requests by content type: `application/grpc` to the gRPC server, all others to the
 * HTTP server.
 */
import type { Server as HttpServer } from 'node:http';
import { assert } from '../../base/assert.ts';
import type { GrpcServer } from '../../grpc/index.ts';
import type { Http2Stream, RequestHead, StreamAcceptor, StreamUser } from '../../http2/index.ts';
import type { ConnectionOrigin } from './connection-origin.ts';
import { HttpBridge } from './http-bridge.ts';

/** A port's servers. At least one is required; if there is only one, it gets all requests. */
export interface RequestTargets {
  readonly grpc?: Pick<GrpcServer, 'accept'> | undefined;
  readonly http?: HttpServer | undefined;
}

/** Routes the requests of one connection. */
export class RequestRouter implements StreamAcceptor {
  readonly #targets: RequestTargets;
  readonly #origin: ConnectionOrigin;
  /** Created on the first non-gRPC request. */
  #bridge: HttpBridge | undefined;

  constructor(targets: RequestTargets, origin: ConnectionOrigin) {
    this.#targets = targets;
    this.#origin = origin;
  }

  accept(stream: Http2Stream, head: RequestHead, endStream: boolean): StreamUser {
    const { grpc, http } = this.#targets;
    if (grpc !== undefined && (http === undefined || isGrpc(head))) {
      return grpc.accept(stream, head, this.#origin);
    }
    assert(http !== undefined, 'a port must serve gRPC or HTTP');
    this.#bridge ??= new HttpBridge(http, this.#origin);
    return this.#bridge.accept(stream, head, endStream);
  }
}

function isGrpc({ fields }: RequestHead): boolean {
  for (const { name, value } of fields) {
    if (name === 'content-type') return value.startsWith('application/grpc');
  }
  return false;
}
