/**
 * The proxy's LeaseKeepAlive service. All clients of one user share one upstream stream, and
 * concurrent keep-alives for the same lease are coalesced.
 */
import { copyBytes } from '../../base/bytes.ts';
import type { LeaseId } from '../../base/ids.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { type BidiCall, RpcError, type RpcFailure } from '../../grpc/index.ts';
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse, LeaseService } from '../../pb/index.ts';
import { decoded, type ServiceEntry } from '../api/decoded-request.ts';
import { KEEP_ALIVES_WAITING_MAX } from '../api/lease.ts';
import type { OpenCalls } from '../api/open-calls.ts';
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

  respond(ID: LeaseId, response: Uint8Array): void {
    this.pendingLeases.delete(ID);
    this.#waiting--;
    if (!this.#call.send(response)) this.#isFull = true;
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
  #remote: UpstreamCall | undefined = undefined;
  /** Replaces `#remote` if it responds first. Its failure is ignored. */
  #hedge: UpstreamCall | undefined = undefined;
  #hedgeTimer: Timer | undefined = undefined;
  #hasResponded = false;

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
    this.#keepOnly(undefined);
    this.#ports.onIdle();
  }

  renew(ID: LeaseId, call: KeepAliveCall): void {
    const others = this.#pending.get(ID);
    if (others !== undefined) {
      others.push(call);
      return;
    }
    this.#pending.set(ID, [call]);
    if (this.#remote === undefined) return this.#reopen();
    for (const remote of [this.#remote, this.#hedge])
      remote?.send(LeaseKeepAliveRequest.encode({ ID }));
    this.#planHedge();
  }

  /** Opens a stream, and sends the pending keep-alives on it. */
  #open(): UpstreamCall {
    const { upstream, metadata } = this.#ports;
    const remote = upstream.open(
      LeaseService.methods.LeaseKeepAlive.path,
      { metadata, isRepeatable: true },
      {
        onMessage: (message) => {
          this.#keepOnly(remote);
          this.#onResponse(copyBytes(message));
          this.#planHedge();
        },
        onAvoided: () => {
          if (remote === this.#remote) this.#reopen();
        },
        onEnd: (failure) => {
          if (remote === this.#remote) this.#onStreamEnd(failure ?? ENDED);
        },
      },
    );
    for (const ID of this.#pending.keys()) remote.send(LeaseKeepAliveRequest.encode({ ID }));
    return remote;
  }

  #reopen(): void {
    this.#hasResponded = false;
    this.#keepOnly(this.#pending.size === 0 ? undefined : this.#open());
    this.#planHedge();
  }

  #keepOnly(kept: UpstreamCall | undefined): void {
    for (const remote of [this.#remote, this.#hedge]) if (remote !== kept) remote?.cancel();
    this.#remote = kept;
    this.#hedge = undefined;
    this.#hedgeTimer?.cancel();
    this.#hedgeTimer = undefined;
  }

  #planHedge(): void {
    if (this.#remote === undefined || this.#pending.size === 0) return;
    this.#hedgeTimer ??= this.#ports.scheduler.after(HEDGE_MS, () => {
      this.#hedgeTimer = undefined;
      this.#hedge?.cancel();
      this.#hedge = this.#open();
      this.#planHedge();
    });
  }

  #onResponse(bytes: Uint8Array): void {
    const response = decoded(LeaseKeepAliveResponse, bytes, 'stream');
    if (response instanceof RpcError) return this.#onStreamEnd(response);
    this.#hasResponded = true;
    const calls = this.#pending.get(response.ID) ?? [];
    this.#pending.delete(response.ID);
    for (const call of calls) call.respond(response.ID, bytes);
  }

  /**
   * If a stream that had worked ends with Unavailable, resends the pending keep-alives on a new
   * stream. Otherwise fails the waiting calls.
   */
  #onStreamEnd(failure: RpcFailure): void {
    this.#keepOnly(undefined);
    if (this.#pending.size === 0) return;
    if (this.#hasResponded && failure.code === 'Unavailable') return this.#reopen();
    const calls = new Set([...this.#pending.values()].flat());
    this.#pending.clear();
    for (const call of calls) call.fail(failure);
  }
}

const ENDED: RpcFailure = { code: 'Unavailable', message: 'the member closed the stream' };
