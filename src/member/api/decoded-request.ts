/** Helpers for gRPC handlers: decode a request, and respond with the outcome of a proposal. */
import { isInMemory, type SpoolableMessage } from '../../base/spool.ts';
import { RpcError, type ServiceMethod, SpooledSender, type UnaryCall } from '../../grpc/index.ts';
import { type MessageCodec, WireError, type WireErrorCode } from '../../pb/index.ts';
import type { KeyRequest } from '../apply/key-permissions.ts';
import type { Outcome, RequestKind, ResponseOf } from '../apply/requests.ts';
import type { Method } from './methods.ts';
import { rpcFailure } from './rpc-errors.ts';

/** A row of a service table. */
export type ServiceEntry = readonly [path: string, method: ServiceMethod];

/** Builds a unary method. `handle` gets the decoded request, and must complete `call` once. */
export function unary<Request>(
  path: string,
  codec: MessageCodec<Request>,
  handle: (call: UnaryCall, request: Request) => void,
): ServiceEntry {
  const handler = (call: UnaryCall, bytes: Uint8Array): void => {
    const request = decoded(codec, bytes, 'unary');
    if (request instanceof RpcError) call.fail(request);
    else handle(call, request);
  };
  return [path, { kind: 'unary', handler }];
}

/** The prefixes of grpc-go's errors for an undecodable request. */
const DECODE_ERROR_PREFIXES = {
  unary: 'grpc: error unmarshalling request',
  stream: 'grpc: failed to unmarshal the received message',
} as const;

/** Go's error texts for the most common decoding errors. The others keep our decoder's text. */
const GO_ERROR_TEXTS: Partial<Record<WireErrorCode, string>> = {
  WIRE_TRUNCATED: 'unexpected EOF',
  WIRE_VARINT: 'proto: integer overflow',
  WIRE_UTF8: 'string field contains invalid UTF-8',
};

/** Decodes a request, or returns the error that grpc-go would send for this kind of call. */
export function decoded<Request>(
  codec: MessageCodec<Request>,
  bytes: Uint8Array,
  kind: keyof typeof DECODE_ERROR_PREFIXES,
): Request | RpcError {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const reason = GO_ERROR_TEXTS[error.code] ?? `proto: ${error.message}`;
    return new RpcError('Internal', `${DECODE_ERROR_PREFIXES[kind]}: ${reason}`);
  }
}

/** Undefined for a method without an `operation`, and for bytes that the handler will reject. */
export function operationOf(method: Method, bytes: Uint8Array): KeyRequest | undefined {
  if (method.operation === undefined) return undefined;
  const request = decoded(method.request, bytes, 'unary');
  return request instanceof RpcError
    ? undefined
    : ({ kind: method.operation, request } as KeyRequest);
}

/** Returns a proposal callback that completes `call` with the encoded response or the error. */
export function responder<K extends RequestKind>(
  call: UnaryCall,
  encode: (response: ResponseOf[K]) => SpoolableMessage,
): (outcome: Outcome<K>) => void {
  return (outcome) => {
    if (outcome.error !== undefined) call.fail(rpcFailure(outcome.error));
    else reply(call, encode(outcome.response));
  };
}

/** Completes a call with its response. A spooled one is sent as the client reads it. */
export function reply(call: UnaryCall, response: SpoolableMessage): void {
  if (isInMemory(response)) return call.reply(response);
  spooledReply(call).add(response);
}

/** A sender that completes `call` with one message. */
export function spooledReply(call: UnaryCall): SpooledSender {
  const events = { whole: (message: Uint8Array) => call.reply(message), idle: () => call.end?.() };
  return new SpooledSender(call, events);
}
