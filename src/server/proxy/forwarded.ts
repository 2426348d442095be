/**
 * Passes calls on to the cluster as they are: the bytes of requests there, the bytes of answers
 * back.
 */
import { copyBytes } from '../../base/bytes.ts';
import type { ServerStreamCall, ServiceMethod, ServiceTable, UnaryCall } from '../../grpc/index.ts';
import { HealthService, SERVICES } from '../../pb/index.ts';
import { methodAt } from '../api/methods.ts';
import { failureBy, optionsFor, type Upstream } from './upstream.ts';

/** The method that a call is passed on to, and the cluster that it goes to. */
interface Route {
  readonly path: string;
  readonly upstream: Upstream;
  /** Called after success and failure, before the client gets the answer. */
  readonly onAnswer?: () => void;
}

/**
 * Serves all methods of etcd's services that take a single request. Those with a stream of requests
 * have services of their own here, and gRPC's health service is a member's business.
 */
export function forwardedTable(upstream: Upstream): ServiceTable {
  return new Map(
    SERVICES.filter((service) => service !== HealthService)
      .flatMap(({ methods }) => Object.values(methods))
      .filter(({ requestStream }) => !requestStream)
      .map(({ path, responseStream }) => [
        path,
        responseStream ? streamed({ path, upstream }) : unary({ path, upstream }),
      ]),
  );
}

function unary(route: Route): ServiceMethod {
  const forward = methodAt(route.path).proxy === 'cancel' ? forwardWaiting : forwardUnary;
  return { kind: 'unary', handler: (call, request) => forward(call, request, route) };
}

function streamed(route: Route): ServiceMethod {
  return {
    kind: 'server-stream',
    handler: (call, request) => forwardStream(call, request, route),
  };
}

export function forwardUnary(
  call: UnaryCall,
  request: Uint8Array,
  { path, upstream, onAnswer }: Route,
): void {
  const isRepeatable = methodAt(path).proxy === 'retry';
  upstream.call(path, request, { ...optionsFor(call), isRepeatable }).then(
    (response) => {
      onAnswer?.();
      call.reply(response);
    },
    (error: unknown) => {
      onAnswer?.();
      call.fail(failureBy(error));
    },
  );
}

function forwardWaiting(call: UnaryCall, request: Uint8Array, { path, upstream }: Route): void {
  let response: Uint8Array | undefined;
  const remote = upstream.open(path, optionsFor(call), {
    onMessage: (message) => {
      response = copyBytes(message);
    },
    onEnd: (failure) => {
      if (failure !== undefined) call.fail(failure);
      else if (response !== undefined) call.reply(response);
      else
        call.fail({ code: 'Internal', message: 'the member closed the stream without a response' });
    },
  });
  remote.send(request);
  remote.halfClose();
  call.onCancel(() => remote.cancel());
}

/** Passes a stream of answers on. The member has to wait while the client does not read. */
function forwardStream(
  call: ServerStreamCall,
  request: Uint8Array,
  { path, upstream }: Route,
): void {
  const remote = upstream.open(path, optionsFor(call), {
    onMessage: (message) => {
      if (!call.send(copyBytes(message))) remote.pause();
    },
    onEnd: (failure) => {
      if (failure === undefined) call.end();
      else call.fail(failure);
    },
  });
  call.onDrain(() => remote.resume());
  call.onCancel(() => remote.cancel());
  remote.send(request);
  remote.halfClose();
}
