/** A gRPC channel to another etcd cluster. */

import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { RunningClock } from '../../base/running-time.ts';
import { type Call, Deadlines, RpcError } from '../../grpc/index.ts';
import { type CallEvents, retain } from './attempt.ts';
import { Balancer, type BalancerRules } from './balancer.ts';
import { HealthMonitor } from './health-monitor.ts';
import { type CallOptions, type CallScope, RemoteCall } from './remote-call.ts';

export interface ClusterClientOptions extends BalancerRules {
  /** The servers, at least one: `host:port`, `http://…`, `https://…`, `unix://…` or `unixs://…`. */
  readonly endpoints: readonly string[];
  /** The maximum size of a response message. */
  readonly messageBytesMax?: number;
}

export interface ClusterClientPorts {
  readonly clock: RunningClock;
  readonly scheduler: Pick<Scheduler, 'after' | 'defer' | 'every'>;
  /** Gets the failed dials, and the changes of an endpoint's health. */
  readonly logger?: Logger;
}

export interface UnaryOptions extends CallOptions {
  /** The call on whose behalf this one is made. After its cancellation no attempt begins. */
  readonly caller?: Pick<Call, 'onCancel'>;
}

const MESSAGE_BYTES_MAX = 2 ** 31 - 1;

export class ClusterClient {
  readonly #scope: CallScope;
  readonly #monitor: HealthMonitor | undefined;
  #isClosed = false;

  /** Connects on the first call, or at once with `checksHealth`. Throws CLIENT_ENDPOINT. */
  constructor(options: ClusterClientOptions, ports: ClusterClientPorts) {
    const { clock, scheduler } = ports;
    const balancer = new Balancer(options, ports);
    this.#scope = {
      balancer,
      clock,
      scheduler,
      deadlines: new Deadlines(clock, scheduler),
      messageBytesMax: options.messageBytesMax ?? MESSAGE_BYTES_MAX,
    };
    balancer.useEndpoints(options.endpoints);
    if (options.checksHealth === true) this.#monitor = new HealthMonitor(balancer, ports);
  }

  /** Replaces the endpoints without failing calls in flight. Throws CLIENT_ENDPOINT. */
  useEndpoints(texts: readonly string[]): void {
    if (!this.#isClosed) this.#scope.balancer.useEndpoints(texts);
  }

  /** Makes a unary call. Rejects with `RpcError`. */
  call(path: string, request: Uint8Array, options: UnaryOptions = {}): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      let response: Uint8Array | undefined;
      const events: CallEvents = {
        onMessage: (message) => {
          response = retain(message);
        },
        onEnd: (failure) => {
          if (failure !== undefined) reject(new RpcError(failure.code, failure.message));
          else if (response !== undefined) resolve(response);
          else reject(new RpcError('Internal', 'the server closed the stream without a response'));
        },
      };
      const call = new RemoteCall(path, options, events, this.#scope);
      call.sendOnly(request);
      options.caller?.onCancel(() => call.withdraw());
      if (!call.isEnded) this.#scope.balancer.route(call);
    });
  }

  /** Opens a streaming call. It is retried like a unary one until its first message arrives. */
  open(path: string, options: CallOptions, events: CallEvents): RemoteCall {
    const call = new RemoteCall(path, options, events, this.#scope);
    this.#scope.balancer.route(call);
    return call;
  }

  /** Fails all calls in flight. Later calls fail immediately. */
  close(): void {
    this.#isClosed = true;
    this.#monitor?.stop();
    this.#scope.balancer.close();
  }
}
