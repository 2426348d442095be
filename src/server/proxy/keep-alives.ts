/**
 * The proxy's LeaseKeepAlive service. All clients of one user share one upstream stream, and
 * concurrent keep-alives for the same lease are coalesced.
 */
import { copyBytes } from '../../base/bytes.ts';
import type { LeaseId } from '../../base/ids.ts';
import { type BidiCall, RpcError, type RpcFailure } from '../../grpc/index.ts';
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse, LeaseService } from '../../pb/index.ts';
import { decoded, type ServiceEntry } from '../api/decoded-request.ts';
import { KEEP_ALIVES_WAITING_MAX } from '../api/lease.ts';
import type { OpenCalls } from '../api/open-calls.ts';
import { metadataOf, type Upstream, type UpstreamCall } from './upstream.ts';

export function keepAliveService(upstream: Upstream, calls: OpenCalls): ServiceEntry {
  const streams = new Map<string, SharedStream>();
  const handler = (call: BidiCall): void => {
    const metadata = metadataOf(call);
    const id = JSON.stringify(metadata);
    const stream =
      streams.get(id) ?? new SharedStream({ upstream, metadata, onIdle: () => streams.delete(id) });
    streams.set(id, stream);
    calls.add(call, { leader: false });
    new KeepAliveCall(call, stream).serve();
  };
  return [LeaseService.methods.LeaseKeepAlive.path, { kind: 'bidi', handler }];
}

/** One client's stream. Each request gets exactly one response. */
class KeepAliveCall {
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

  respond(response: Uint8Array): void {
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
  #hasResponded = false;

  constructor(ports: SharedStreamPorts) {
    this.#ports = ports;
  }

  join(call: KeepAliveCall): void {
    this.#calls.add(call);
  }

  leave(call: KeepAliveCall): void {
    if (!this.#calls.delete(call) || this.#calls.size > 0) return;
    this.#remote?.cancel();
    this.#ports.onIdle();
  }

  renew(ID: LeaseId, call: KeepAliveCall): void {
    const others = this.#pending.get(ID);
    if (others !== undefined) {
      others.push(call);
      return;
    }
    this.#pending.set(ID, [call]);
    this.#remote ??= this.#open();
    this.#remote.send(LeaseKeepAliveRequest.encode({ ID }));
  }

  #open(): UpstreamCall {
    const { upstream, metadata } = this.#ports;
    this.#hasResponded = false;
    return upstream.open(
      LeaseService.methods.LeaseKeepAlive.path,
      { metadata, isRepeatable: true },
      {
        onMessage: (message) => this.#onResponse(copyBytes(message)),
        onAvoided: () => this.#reopen(),
        onEnd: (failure) => this.#onStreamEnd(failure ?? ENDED),
      },
    );
  }

  /** Sends the pending keep-alives again, on a new stream. */
  #reopen(): void {
    this.#remote?.cancel();
    this.#remote = this.#pending.size === 0 ? undefined : this.#open();
    for (const ID of this.#pending.keys()) this.#remote?.send(LeaseKeepAliveRequest.encode({ ID }));
  }

  #onResponse(bytes: Uint8Array): void {
    const response = decoded(LeaseKeepAliveResponse, bytes, 'stream');
    if (response instanceof RpcError) {
      this.#remote?.cancel();
      this.#onStreamEnd(response);
      return;
    }
    this.#hasResponded = true;
    const calls = this.#pending.get(response.ID) ?? [];
    this.#pending.delete(response.ID);
    for (const call of calls) call.respond(bytes);
  }

  /**
   * If a stream that had worked ends with Unavailable, resends the pending keep-alives on a new
   * stream. Otherwise fails the waiting calls.
   */
  #onStreamEnd(failure: RpcFailure): void {
    this.#remote = undefined;
    if (this.#pending.size === 0) return;
    if (this.#hasResponded && failure.code === 'Unavailable') return this.#reopen();
    const calls = new Set([...this.#pending.values()].flat());
    this.#pending.clear();
    for (const call of calls) call.fail(failure);
  }
}

const ENDED: RpcFailure = { code: 'Unavailable', message: 'the member closed the stream' };
