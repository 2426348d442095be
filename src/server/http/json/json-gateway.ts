/** The JSON gateway: etcd's gRPC API as JSON, at the paths below `/v3/` on the client port. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  type CallOrigin,
  type GrpcServer,
  messageBytesMax,
  type RpcFailure,
} from '../../../grpc/index.ts';
import type { RequestField } from '../../../http2/index.ts';
import { originOf } from '../../net/connection-origin.ts';
import { ROUTES } from './api-paths.ts';
import { callFields, tokenFields } from './call-fields.ts';
import { type ClientChannel, HttpChannel } from './client-channel.ts';
import { refuse } from './json-answer.ts';
import { JsonCall } from './json-call.ts';
import { type Upgrade, WebSocketUpgrades } from './web-sockets.ts';

/**
 * JSON may take so many times the bytes of its message: base64, names, spaces and escapes add up.
 */
const JSON_BYTES_FACTOR = 4;

export interface JsonGatewayOptions {
  /** `--max-request-bytes`. */
  readonly maxRequestBytes: number;
}

/** A request for a call, whether over HTTP or a WebSocket. */
interface GatewayRequest {
  /** The path of the API, for example `/v3/kv/range`. */
  readonly path: string;
  readonly method: string;
  /** Metadata of the call, or the failure to answer with when the headers are no good. */
  readonly fields: readonly RequestField[] | RpcFailure;
  readonly from: CallOrigin;
}

/** The paths that a port offers, and who it takes a request for. */
export interface GatewayFace {
  readonly routes: typeof ROUTES;
  readonly callerOf: (request: IncomingMessage) => CallOrigin;
}

export class JsonGateway {
  readonly #valueBytesMax: number;
  readonly #grpc: Pick<GrpcServer, 'accept'>;
  readonly #face: GatewayFace;
  readonly #upgrades: WebSocketUpgrades;

  constructor(
    { maxRequestBytes }: JsonGatewayOptions,
    grpc: Pick<GrpcServer, 'accept'>,
    face: GatewayFace = { routes: ROUTES, callerOf },
  ) {
    this.#face = face;
    this.#valueBytesMax = JSON_BYTES_FACTOR * messageBytesMax(maxRequestBytes);
    this.#grpc = grpc;
    this.#upgrades = new WebSocketUpgrades({ messageBytesMax: this.#valueBytesMax });
  }

  /** Answers a request to a path that begins with `/v3/`. */
  answer(request: IncomingMessage, response: ServerResponse, path: string): void {
    const channel = new HttpChannel(request, response);
    const { method = '', rawHeaders } = request;
    const fields = callFields(rawHeaders);
    const call = this.#begin(channel, { path, method, fields, from: this.#face.callerOf(request) });
    if (call !== undefined) channel.attach(call);
  }

  /** Answers a request that asks for a WebSocket, to a path that begins with `/v3/`. */
  async upgrade(upgrade: Upgrade, path: string): Promise<void> {
    const { request } = upgrade;
    const from = this.#face.callerOf(request);
    const fields = tokenFields(request.headers);
    await this.#upgrades.accept(upgrade, (channel) => {
      // WebSockets are asked for with GET, but the API has POST alone.
      const call = this.#begin(channel, { path, method: 'POST', fields, from });
      if (call !== undefined) channel.attach(call);
    });
  }

  /** Starts the call; undefined when the request was refused, which the client has been told. */
  #begin(channel: ClientChannel, request: GatewayRequest): JsonCall | undefined {
    const { path, fields, from } = request;
    const method = this.#face.routes.get(path);
    if (method === undefined) {
      refuse(channel, { code: 'NotFound', message: 'Not Found' });
      return undefined;
    }
    if (request.method !== 'POST') {
      refuse(channel, { code: 'Unimplemented', message: 'Method Not Allowed' });
      return undefined;
    }
    if ('code' in fields) {
      refuse(channel, fields);
      return undefined;
    }
    const target = { grpc: this.#grpc, path: method.path, fields, from };
    return new JsonCall(channel, { method, target, valueBytesMax: this.#valueBytesMax });
  }
}

/** A call of the gateway has no name from a certificate: only a token says which user calls. */
function callerOf({ socket }: IncomingMessage): CallOrigin {
  return { peer: originOf(socket).peer, clientCommonName: undefined };
}
