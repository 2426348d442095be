/**
 * The LeaseKeepAlive service of a proxy. All clients of one user share one stream to the cluster,
 * and a lease that several clients ask for at once is asked for once.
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
  const lines = new Map<string, KeepAliveLine>();
  const handler = (call: BidiCall): void => {
    const metadata = metadataOf(call);
    const id = JSON.stringify(metadata);
    const line =
      lines.get(id) ?? new KeepAliveLine({ upstream, metadata, onIdle: () => lines.delete(id) });
    lines.set(id, line);
    calls.add(call, { leader: false });
    new KeepAliveCall(call, line).serve();
  };
  return [LeaseService.methods.LeaseKeepAlive.path, { kind: 'bidi', handler }];
}

/** The stream of one client, which gets one answer for each of its requests. */
class KeepAliveCall {
  readonly #call: BidiCall;
  readonly #line: KeepAliveLine;
  #waiting = 0;
  #isFull = false;
  #isHalfClosed = false;

  constructor(call: BidiCall, line: KeepAliveLine) {
    this.#call = call;
    this.#line = line;
  }

  serve(): void {
    this.#line.join(this);
    this.#call.onCancel(() => this.#line.leave(this));
    this.#call.onMessage((bytes) => this.#accept(bytes));
    this.#call.onDrain(() => {
      this.#isFull = false;
      this.#pace();
    });
    this.#call.onHalfClose(() => {
      this.#isHalfClosed = true;
      this.#endWhenDone();
    });
  }

  answer(response: Uint8Array): void {
    this.#waiting--;
    if (!this.#call.send(response)) this.#isFull = true;
    this.#pace();
    this.#endWhenDone();
  }

  fail(failure: RpcFailure): void {
    this.#call.fail(failure);
    this.#line.leave(this);
  }

  #accept(bytes: Uint8Array): void {
    const request = decoded(LeaseKeepAliveRequest, bytes, 'stream');
    if (request instanceof RpcError) return this.fail(request);
    this.#waiting++;
    this.#pace();
    this.#line.ask(request.ID, this);
  }

  #pace(): void {
    if (this.#isFull || this.#waiting >= KEEP_ALIVES_WAITING_MAX) this.#call.pause();
    else this.#call.resume();
  }

  #endWhenDone(): void {
    if (!this.#isHalfClosed || this.#waiting > 0) return;
    this.#call.end();
    this.#line.leave(this);
  }
}

interface LinePorts {
  readonly upstream: Upstream;
  readonly metadata: Readonly<Record<string, string>>;
  /** Called when no client uses the line any more. */
  readonly onIdle: () => void;
}

/** The stream to the cluster that all clients of one user share. */
class KeepAliveLine {
  readonly #ports: LinePorts;
  readonly #calls = new Set<KeepAliveCall>();
  /** Calls that wait for an answer about a lease, each as often as it has asked. */
  readonly #asked = new Map<LeaseId, KeepAliveCall[]>();
  #remote: UpstreamCall | undefined = undefined;
  #hasAnswered = false;

  constructor(ports: LinePorts) {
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

  ask(ID: LeaseId, call: KeepAliveCall): void {
    const others = this.#asked.get(ID);
    if (others !== undefined) {
      others.push(call);
      return;
    }
    this.#asked.set(ID, [call]);
    this.#remote ??= this.#open();
    this.#remote.send(LeaseKeepAliveRequest.encode({ ID }));
  }

  #open(): UpstreamCall {
    const { upstream, metadata } = this.#ports;
    this.#hasAnswered = false;
    return upstream.open(
      LeaseService.methods.LeaseKeepAlive.path,
      { metadata },
      {
        onMessage: (message) => this.#answer(copyBytes(message)),
        onEnd: (failure) => this.#lost(failure ?? ENDED),
      },
    );
  }

  #answer(bytes: Uint8Array): void {
    const response = decoded(LeaseKeepAliveResponse, bytes, 'stream');
    if (response instanceof RpcError) {
      this.#remote?.cancel();
      this.#lost(response);
      return;
    }
    this.#hasAnswered = true;
    const calls = this.#asked.get(response.ID) ?? [];
    this.#asked.delete(response.ID);
    for (const call of calls) call.answer(bytes);
  }

  /**
   * The stream to the cluster has ended. If it had worked and the member went away, another one is
   * asked everything that is unanswered; otherwise those who wait get the failure.
   */
  #lost(failure: RpcFailure): void {
    this.#remote = undefined;
    if (this.#asked.size === 0) return;
    if (this.#hasAnswered && failure.code === 'Unavailable') {
      this.#remote = this.#open();
      for (const ID of this.#asked.keys()) this.#remote.send(LeaseKeepAliveRequest.encode({ ID }));
      return;
    }
    const calls = new Set([...this.#asked.values()].flat());
    this.#asked.clear();
    for (const call of calls) call.fail(failure);
  }
}

const ENDED: RpcFailure = { code: 'Unavailable', message: 'the member closed the stream' };
