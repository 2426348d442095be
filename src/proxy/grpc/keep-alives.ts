/**
 * The proxy's LeaseKeepAlive service. All clients of one user share one upstream stream, and
 * concurrent keep-alives for the same lease are coalesced.
 */
import type { LeaseId, Revision } from '../../base/ids.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { type BidiCall, RpcError, type RpcFailure } from '../../grpc/index.ts';
import { decoded, type ServiceEntry } from '../../member/api/decoded-request.ts';
import { KEEP_ALIVES_WAITING_MAX } from '../../member/api/lease.ts';
import type { OpenCalls } from '../../member/api/open-calls.ts';
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse, LeaseService } from '../../pb/index.ts';
import { Handover } from './handover.ts';
import { metadataOf, type Upstream, type UpstreamCall } from './upstream.ts';

/**
 * After this long without any response, pending keep-alives are also sent on a second stream. A
 * follower of etcd waits 7 s for a frozen leader, even after another has been elected.
 */
const HEDGE_MS = 1000;

export function keepAliveService(
  upstream: Upstream,
  calls: OpenCalls,
  scheduler: Pick<Scheduler, 'after'>,
): ServiceEntry {
  const streams = new Map<string, SharedStream>();
  const handler = (call: BidiCall): void => {
    const metadata = metadataOf(call);
    const id = JSON.stringify(metadata);
    const stream =
      streams.get(id) ??
      new SharedStream({ upstream, scheduler, metadata, onIdle: () => streams.delete(id) });
    streams.set(id, stream);
    calls.add(call, { leader: false });
    new KeepAliveCall(call, stream).serve();
  };
  return [LeaseService.methods.LeaseKeepAlive.path, { kind: 'bidi', handler }];
}

/** One client's stream. Each request gets exactly one response. */
class KeepAliveCall {
  readonly pendingLeases = new Set<LeaseId>();
  readonly #call: BidiCall;
  readonly #stream: SharedStream;
  #waiting = 0;
  /** The highest revision that it has been sent. The next member may lag behind the previous one. */
  #revision: Revision = 0;
  #isFull = false;
  #isHalfClosed = false;

  constructor(call: BidiCall, stream: SharedStream) {
    this.#call = call;
    this.#stream = stream;
  }

  serve(): void {
    this.#stream.join(this);
    this.#call.onCancel(() => this.#stream.leave(this));
    this.#call.onMessage((bytes) => this.#accept(bytes));
    this.#call.onDrain(() => {
      this.#isFull = false;
      this.#updateBackpressure();
    });
    this.#call.onHalfClose(() => {
      this.#isHalfClosed = true;
      this.#endWhenDone();
    });
  }

  respond(response: LeaseKeepAliveResponse): void {
    this.pendingLeases.delete(response.ID);
    this.#waiting--;
    this.#revision = Math.max(this.#revision, response.header?.revision ?? 0);
    const header = response.header && { ...response.header, revision: this.#revision };
    if (!this.#call.send(LeaseKeepAliveResponse.encode({ ...response, header })))
      this.#isFull = true;
    this.#updateBackpressure();
    this.#endWhenDone();
  }

  fail(failure: RpcFailure): void {
    this.#call.fail(failure);
    this.#stream.leave(this);
  }

  #accept(bytes: Uint8Array): void {
    const request = decoded(LeaseKeepAliveRequest, bytes, 'stream');
    if (request instanceof RpcError) return this.fail(request);
    this.pendingLeases.add(request.ID);
    this.#waiting++;
    this.#updateBackpressure();
    this.#stream.renew(request.ID, this);
  }

  #updateBackpressure(): void {
    if (this.#isFull || this.#waiting >= KEEP_ALIVES_WAITING_MAX) this.#call.pause();
    else this.#call.resume();
  }

  #endWhenDone(): void {
    if (!this.#isHalfClosed || this.#waiting > 0) return;
    this.#call.end();
    this.#stream.leave(this);
  }
}

interface SharedStreamPorts {
  readonly upstream: Upstream;
  readonly scheduler: Pick<Scheduler, 'after'>;
  readonly metadata: Readonly<Record<string, string>>;
  /** Called when the last client leaves the stream. */
  readonly onIdle: () => void;
}

/** The stream to the cluster that all clients of one user share. */
class SharedStream {
  readonly #ports: SharedStreamPorts;
  readonly #calls = new Set<KeepAliveCall>();
  /** Calls waiting for a response, by lease. A call appears once per request. */
  readonly #pending = new Map<LeaseId, KeepAliveCall[]>();
  /** Of two streams, the one that responds first is kept. */
  readonly #remotes = new Handover<UpstreamCall>((remote) => remote.cancel());
  #hedgeTimer: Timer | undefined = undefined;
  #hasResponded = false;
  /** Another member is healthier, so the next keep-alive is sent on a second stream too. */
  #isAvoided = false;

  constructor(ports: SharedStreamPorts) {
    this.#ports = ports;
  }

  join(call: KeepAliveCall): void {
    this.#calls.add(call);
  }

  leave(call: KeepAliveCall): void {
    if (!this.#calls.delete(call)) return;
    // Calls that time out would otherwise accumulate for as long as no member responds.
    for (const ID of call.pendingLeases) {
      const others = this.#pending.get(ID)?.filter((other) => other !== call);
      if (others !== undefined) this.#pending.set(ID, others);
    }
    if (this.#calls.size > 0) return;
    this.#remotes.close();
    this.#cancelHedge();
    this.#ports.onIdle();
  }

  renew(ID: LeaseId, call: KeepAliveCall): void {
    const others = this.#pending.get(ID);
    if (others !== undefined) {
      others.push(call);
      return;
    }
    this.#pending.set(ID, [call]);
    const { current, candidate } = this.#remotes;
    for (const remote of [current, candidate]) remote?.send(LeaseKeepAliveRequest.encode({ ID }));
    if (current === undefined || (this.#isAvoided && candidate === undefined)) this.#open();
    else this.#planHedge();
  }

  /** Opens a stream, and sends the pending keep-alives on it. */
  #open(): void {
    const { upstream, metadata } = this.#ports;
    const remote = upstream.open(
      LeaseService.methods.LeaseKeepAlive.path,
      { metadata, isRepeatable: true },
      {
        onMessage: (message) => this.#onResponse(remote, message),
        onAvoided: () => this.#onAvoided(remote),
        onEnd: (failure) => this.#onStreamEnd(remote, failure ?? ENDED),
      },
    );
    if (this.#remotes.current === undefined) this.#hasResponded = false;
    this.#isAvoided = false;
    this.#remotes.propose(remote);
    for (const ID of this.#pending.keys()) remote.send(LeaseKeepAliveRequest.encode({ ID }));
    this.#cancelHedge();
    this.#planHedge();
  }

  #onAvoided(remote: UpstreamCall): void {
    if (remote !== this.#remotes.current || this.#remotes.candidate !== undefined) return;
    if (this.#pending.size > 0) this.#open();
    else this.#isAvoided = true;
  }

  #planHedge(): void {
    if (this.#remotes.current === undefined || this.#pending.size === 0) return;
    this.#hedgeTimer ??= this.#ports.scheduler.after(HEDGE_MS, () => this.#open());
  }

  #cancelHedge(): void {
    this.#hedgeTimer?.cancel();
    this.#hedgeTimer = undefined;
  }

  #onResponse(remote: UpstreamCall, bytes: Uint8Array): void {
    const response = decoded(LeaseKeepAliveResponse, bytes, 'stream');
    if (response instanceof RpcError) return this.#onStreamEnd(remote, response);
    this.#remotes.accept(remote);
    this.#hasResponded = true;
    this.#cancelHedge();
    const calls = this.#pending.get(response.ID) ?? [];
    this.#pending.delete(response.ID);
    for (const call of calls) call.respond(response);
    this.#planHedge();
  }

  /**
   * Only the end of the last stream concerns the clients. If a stream had worked and the code is
   * Unavailable, the pending keep-alives are sent again. Otherwise the waiting calls fail.
   */
  #onStreamEnd(remote: UpstreamCall, failure: RpcFailure): void {
    this.#remotes.drop(remote);
    if (this.#remotes.current !== undefined) return;
    this.#cancelHedge();
    if (this.#pending.size === 0) return;
    if (this.#hasResponded && failure.code === 'Unavailable') return this.#open();
    const calls = new Set([...this.#pending.values()].flat());
    this.#pending.clear();
    for (const call of calls) call.fail(failure);
  }
}

const ENDED: RpcFailure = { code: 'Unavailable', message: 'the member closed the stream' };
