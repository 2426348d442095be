/**
 * Serves a table of methods on HTTP/2 streams: checks what a request says of its call, and hands
 * the call to its handler. Codes, texts and HTTP statuses of refusals are those of grpc-go.
 */
import type { Clock } from '../base/ports/clock.ts';
import type { Scheduler } from '../base/ports/scheduler.ts';
import type { RequestHead, StreamUser } from '../http2/index.ts';
import { type AnswerFormat, answerFormat } from './answer-format.ts';
import { BidiIntake } from './bidi-call.ts';
import type { ServiceMethod, ServiceTable } from './call.ts';
import type { CallCounters } from './call-counters.ts';
import { Deadlines } from './deadlines.ts';
import { type CallRecorder, EndedCalls } from './ended-calls.ts';
import { quotedText, unquotedText } from './go-text.ts';
import type { GzipCodec } from './gzip-codec.ts';
import { RequestHeader } from './request-header.ts';
import type { CallRequest, GrpcStream } from './served-call.ts';
import type { CallOrigin, MethodScope, ServerScope } from './server-scope.ts';
import { ServerStreamIntake } from './server-stream-call.ts';
import type { RpcFailure } from './status.ts';
import { UnaryIntake } from './unary-call.ts';

/** Bytes by which a request message may be larger than the largest proposal, as in etcd. */
const REQUEST_OVERHEAD_BYTES = 512 * 1024;

/** Bytes of the largest message that a server takes. */
export function messageBytesMax(maxRequestBytes: number): number {
  return maxRequestBytes + REQUEST_OVERHEAD_BYTES;
}

export interface GrpcServerOptions {
  /** `--max-request-bytes`; a message beyond it and 512 KiB ends as ResourceExhausted. */
  readonly maxRequestBytes: number;
}

export interface GrpcServerPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'after' | 'defer'>;
  readonly gzip: GzipCodec;
  /** Counts the calls that reach a handler. */
  readonly counters: CallCounters;
  /** Gets the calls that reached a handler and have ended, a turn's at once. */
  readonly record?: CallRecorder;
  /** Told of exceptions that escape a handler; its call ends as Internal. */
  readonly onHandlerError: (error: unknown, path: string) => void;
}

/** Makes a call of a request, and returns who hears of its body. */
type Row = (request: CallRequest) => StreamUser;

/** Takes over a request whose head has been read. */
type Serve = (stream: GrpcStream, from: CallOrigin) => StreamUser;

/**
 * The plan for requests with one head. It is noted on the head, so that equal requests need no
 * second look.
 */
class HeadPlan {
  readonly serve: Serve;

  constructor(serve: Serve) {
    this.serve = serve;
  }
}

export class GrpcServer {
  readonly #rows = new Map<string, Row>();
  readonly #services = new Set<string>();
  readonly #deadlines: Deadlines;

  constructor(table: ServiceTable, options: GrpcServerOptions, ports: GrpcServerPorts) {
    this.#deadlines = new Deadlines(ports.clock, ports.scheduler);
    const server: ServerScope = {
      messageBytesMax: messageBytesMax(options.maxRequestBytes),
      deadlines: this.#deadlines,
      ended: new EndedCalls(ports, ports.record),
      ...ports,
    };
    for (const [path, method] of table) {
      const counters = ports.counters.of(path);
      this.#rows.set(path, rowOf(method, { path, kind: method.kind, counters, server }));
      this.#services.add(path.slice(1, path.lastIndexOf('/')));
    }
  }

  /**
   * Takes a request over, whatever its content type; `from` is shared by the calls of a
   * connection. The request may be answered, and the stream ended, when this returns.
   */
  accept(stream: GrpcStream, request: RequestHead, from: CallOrigin): StreamUser {
    const { note } = request;
    const plan = note instanceof HeadPlan ? note : new HeadPlan(this.#plan(request));
    request.note = plan;
    return plan.serve(stream, from);
  }

  /** Decides what becomes of requests with this head: a call of a method, or a refusal. */
  #plan(request: RequestHead): Serve {
    const { refusal, encoding, contentType, timeoutMs } = new RequestHeader(request);
    const format = answerFormat(contentType, encoding === 'gzip');
    if (refusal !== undefined) return refuse(format, refusal, refusal.httpStatus);
    const row = this.#rows.get(request.path);
    if (row === undefined) return refuse(format, unknownMethod(request.path, this.#services));
    if (encoding !== undefined && encoding !== 'gzip') {
      const message = `grpc: Decompressor is not installed for grpc-encoding ${quotedText(encoding)}`;
      return refuse(format, { code: 'Unimplemented', message });
    }
    const { fields } = request;
    return (stream, from) => row({ stream, fields, from, format, timeoutMs });
  }

  /** Lets go of the timer; calls have no deadline any more. */
  close(): void {
    this.#deadlines.close();
  }
}

function rowOf(method: ServiceMethod, scope: MethodScope): Row {
  switch (method.kind) {
    case 'unary':
      return (request) => new UnaryIntake(scope, method.handler, request);
    case 'server-stream':
      return (request) => new ServerStreamIntake(scope, method.handler, request);
    case 'bidi':
      return (request) => new BidiIntake(scope, method.handler, request);
  }
}

function refuse(format: AnswerFormat, failure: RpcFailure, httpStatus?: string): Serve {
  const answer = format.failureAlone(failure, httpStatus);
  return (stream) => {
    stream.endWithTrailers(answer);
    return NOBODY;
  };
}

/** Hears the rest of a request that was refused. */
const NOBODY: StreamUser = {
  onData: () => undefined,
  onEnd: () => undefined,
  onCancel: () => undefined,
  onDrain: () => undefined,
};

/** Why nobody serves `path`, given the services that have other methods. */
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
