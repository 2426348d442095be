/** The JSON gateway: etcd's gRPC API as JSON, at the paths below `/v3/` on the client port. */
import { constants } from 'node:buffer';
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
import { JsonCall } from './json-call.ts';
import { sendCallError } from './json-response.ts';
import { type Upgrade, WebSocketUpgrades } from './web-sockets.ts';

/** Allowed ratio of JSON size to protobuf size, for base64, names, white space and escapes. */
const JSON_BYTES_FACTOR = 4;

/** The maximum size of a JSON request. Each of its fields must fit in a string. */
export function jsonBytesMax(maxRequestBytes: number): number {
  return Math.min(
    JSON_BYTES_FACTOR * messageBytesMax(maxRequestBytes),
    constants.MAX_STRING_LENGTH,
  );
}

export interface JsonGatewayOptions {
  /** `--max-request-bytes`. */
  readonly maxRequestBytes: number;
}

/** A request for a call, whether over HTTP or a WebSocket. */
interface GatewayRequest {
  /** The path of the API, for example `/v3/kv/range`. */
  readonly path: string;
  readonly method: string;
  /** The call's metadata, or the failure to send if the headers are invalid. */
  readonly fields: readonly RequestField[] | RpcFailure;
  readonly from: CallOrigin;
}

/** What varies between listeners: the routes served, and how the caller is identified. */
export interface GatewayRouting {
  readonly routes: typeof ROUTES;
  readonly callerOf: (request: IncomingMessage) => CallOrigin;
}

export class JsonGateway {
  readonly #valueBytesMax: number;
  readonly #grpc: Pick<GrpcServer, 'accept'>;
  readonly #face: GatewayRouting;
  readonly #upgrades: WebSocketUpgrades;

  constructor(
    { maxRequestBytes }: JsonGatewayOptions,
    grpc: Pick<GrpcServer, 'accept'>,
    face: GatewayRouting = { routes: ROUTES, callerOf },
  ) {
    this.#face = face;
    this.#valueBytesMax = jsonBytesMax(maxRequestBytes);
    this.#grpc = grpc;
    this.#upgrades = new WebSocketUpgrades({ messageBytesMax: this.#valueBytesMax });
  }

  /** Handles an HTTP request under `/v3/`. */
  serve(request: IncomingMessage, response: ServerResponse, path: string): void {
    const channel = new HttpChannel(request, response);
    const { method = '', rawHeaders } = request;
    const fields = callFields(rawHeaders);
    const call = this.#startCall(channel, {
      path,
      method,
      fields,
      from: this.#face.callerOf(request),
    });
    if (call !== undefined) channel.attach(call);
  }

  /** Handles a WebSocket upgrade request under `/v3/`. */
  async upgrade(upgrade: Upgrade, path: string): Promise<void> {
    const { request } = upgrade;
    const from = this.#face.callerOf(request);
    const fields = tokenFields(request.headers);
    await this.#upgrades.accept(upgrade, (channel) => {
      // The WebSocket handshake is a GET, but the routes accept only POST.
      const call = this.#startCall(channel, { path, method: 'POST', fields, from });
      if (call !== undefined) channel.attach(call);
    });
  }

  /** Starts the call, or sends an error response and returns undefined. */
  #startCall(channel: ClientChannel, request: GatewayRequest): JsonCall | undefined {
    const { path, fields, from } = request;
    const method = this.#face.routes.get(path);
    if (method === undefined) {
      sendCallError(channel, { code: 'NotFound', message: 'Not Found' });
      return undefined;
    }
    if (request.method !== 'POST') {
      sendCallError(channel, { code: 'Unimplemented', message: 'Method Not Allowed' });
      return undefined;
    }
    if ('code' in fields) {
      sendCallError(channel, fields);
      return undefined;
    }
    const target = { grpc: this.#grpc, path: method.path, fields, from };
    return new JsonCall(channel, { method, target, valueBytesMax: this.#valueBytesMax });
  }
}

/** Omits the certificate's common name: gateway calls authenticate by token only. */
function callerOf({ socket, headers }: IncomingMessage): CallOrigin {
  const { peer, meter } = originOf(socket);
  meter?.describe(headers.upgrade === undefined ? 'HTTP' : 'WebSocket', headers['user-agent']);
  return { peer, meter, clientCommonName: undefined };
}
