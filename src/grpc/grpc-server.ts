/**
 * Serves a table of methods on HTTP/2 streams: validates the request headers, and dispatches the
 * call to its handler. Rejections have grpc-go's codes, texts and HTTP statuses.
 */
import type { Clock } from '../base/ports/clock.ts';
import type { Scheduler } from '../base/ports/scheduler.ts';
import type { RequestHead, StreamUser } from '../http2/index.ts';
import { BidiReceiver } from './bidi-call.ts';
import type { ServiceMethod, ServiceTable } from './call.ts';
import type { CallCounters } from './call-counters.ts';
import { Deadlines } from './deadlines.ts';
import { type CallRecorder, EndedCalls, type EndedCallsPorts } from './ended-calls.ts';
import { quotedText, unquotedText } from './go-text.ts';
import type { GzipCodec } from './gzip-codec.ts';
import { RequestHeader } from './request-header.ts';
import { type ResponseFormat, responseFormat } from './response-format.ts';
import type { CallRequest, GrpcStream } from './served-call.ts';
import type { CallOrigin, MethodScope, ServerScope } from './server-scope.ts';
import { ServerStreamReceiver } from './server-stream-call.ts';
import type { RpcFailure } from './status.ts';
import { UnaryReceiver } from './unary-call.ts';

/** Bytes by which a request message may be larger than the largest proposal, as in etcd. */
const REQUEST_OVERHEAD_BYTES = 512 * 1024;

/** Peers reject a raft message above 512 MiB, so a larger entry would block the raft log. */
const PROPOSAL_BYTES_MAX = 510 * 1024 * 1024;

/** The maximum size of a request message, after decompression, however it arrives. */
export function messageBytesMax(maxRequestBytes: number): number {
  return Math.min(maxRequestBytes + REQUEST_OVERHEAD_BYTES, PROPOSAL_BYTES_MAX);
}

export interface GrpcServerOptions {
  /** `--max-request-bytes`. A message over {@link messageBytesMax} fails with ResourceExhausted. */
  readonly maxRequestBytes: number;
}

export interface GrpcServerPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'after' | 'defer'>;
  readonly gzip: GzipCodec;
  /** Counts the calls that reach a handler. */
  readonly counters: CallCounters;
  /** Receives the completed calls that reached a handler, in one batch per turn. */
  readonly record?: CallRecorder | undefined;
  readonly returnPages?: EndedCallsPorts['returnPages'];
  readonly recordLate?: EndedCallsPorts['recordLate'];
  /** Receives exceptions that escape a handler. The call fails with Internal. */
  readonly onHandlerError: (error: unknown, path: string) => void;
}

/** Creates the call for a request, and returns the receiver of the request body. */
type CallFactory = (request: CallRequest) => StreamUser;

/** Serves a request whose headers have been validated. */
type Route = (stream: GrpcStream, from: CallOrigin) => StreamUser;

/**
 * The route for one set of request headers. It is cached in `RequestHead.note`, so that requests
 * with identical headers are validated only once.
 */
class CachedRoute {
  readonly serve: Route;

  constructor(serve: Route) {
    this.serve = serve;
  }
}

export class GrpcServer {
  readonly #factories = new Map<string, CallFactory>();
  readonly #services = new Set<string>();
  readonly #deadlines: Deadlines;

  constructor(table: ServiceTable, options: GrpcServerOptions, ports: GrpcServerPorts) {
    this.#deadlines = new Deadlines(ports.clock, ports.scheduler);
    const server: ServerScope = {
      messageBytesMax: messageBytesMax(options.maxRequestBytes),
      deadlines: this.#deadlines,
      ended: new EndedCalls(ports, ports.record),
      counters: ports.counters,
      clock: ports.clock,
      gzip: ports.gzip,
      onHandlerError: ports.onHandlerError,
    };
    for (const [path, method] of table) {
      const counters = ports.counters.of(path);
      this.#factories.set(
        path,
        callFactoryOf(method, { path, kind: method.kind, counters, server }),
      );
      this.#services.add(path.slice(1, path.lastIndexOf('/')));
    }
  }

  /**
   * Accepts a request of any content type. `from` is shared by the calls of a connection. The
   * response may already be sent, and the stream closed, when this returns.
   */
  accept(stream: GrpcStream, request: RequestHead, from: CallOrigin): StreamUser {
    const { note } = request;
    const route = note instanceof CachedRoute ? note : new CachedRoute(this.#resolveRoute(request));
    request.note = route;
    return route.serve(stream, from);
  }

  /** Resolves request headers to a call of a method, or to a rejection. */
  #resolveRoute(request: RequestHead): Route {
    const { rejection, encoding, contentType, timeoutMs } = new RequestHeader(request);
    const format = responseFormat(contentType, encoding === 'gzip');
    if (rejection !== undefined) return reject(format, rejection, rejection.httpStatus);
    const createCall = this.#factories.get(request.path);
    if (createCall === undefined)
      return reject(format, unknownMethod(request.path, this.#services));
    if (encoding !== undefined && encoding !== 'gzip') {
      const message = `grpc: Decompressor is not installed for grpc-encoding ${quotedText(encoding)}`;
      return reject(format, { code: 'Unimplemented', message });
    }
    const { fields } = request;
    return (stream, from) => createCall({ stream, fields, from, format, timeoutMs });
  }

  /** Stops the deadline timer. Deadlines are no longer enforced. */
  close(): void {
    this.#deadlines.close();
  }
}

function callFactoryOf(method: ServiceMethod, scope: MethodScope): CallFactory {
  switch (method.kind) {
    case 'unary':
      return (request) => new UnaryReceiver(scope, method.handler, request);
    case 'server-stream':
      return (request) => new ServerStreamReceiver(scope, method.handler, request);
    case 'bidi':
      return (request) => new BidiReceiver(scope, method.handler, request);
  }
}

function reject(format: ResponseFormat, failure: RpcFailure, httpStatus?: string): Route {
  const trailers = format.failureTrailersOnly(failure, httpStatus);
  return (stream) => {
    stream.endWithTrailers(trailers);
    return DISCARD_BODY;
  };
}

/** Discards the body of a rejected request. */
const DISCARD_BODY: StreamUser = {
  onData: () => undefined,
  onEnd: () => undefined,
  onCancel: () => undefined,
  onDrain: () => undefined,
};

/** The error for an unknown `path`. Its text depends on whether the service is known. */
function unknownMethod(path: string, services: ReadonlySet<string>): RpcFailure {
  const at = path.lastIndexOf('/');
  const service = path.slice(1, at);
  let message: string;
  if (at < 1 || !path.startsWith('/')) {
    message = `malformed method name: ${quotedText(path)}`;
  } else if (services.has(service)) {
    message = `unknown method ${unquotedText(path.slice(at + 1))} for service ${unquotedText(service)}`;
  } else {
    message = `unknown service ${unquotedText(service)}`;
  }
  return { code: 'Unimplemented', message };
}
