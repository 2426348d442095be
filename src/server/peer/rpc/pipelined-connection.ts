/**
 * One HTTP/1.1 connection on which small, idempotent requests are sent without waiting for earlier
 * responses. Node's client cannot pipeline, and needs a socket and several system calls per request.
 *
 * It handles only the usual case. On anything else, such as a response without `Content-Length` or a
 * late response, it closes and rejects all pending requests, which the caller can then repeat.
 */

import type { Socket } from 'node:net';
import { defined } from '../../../base/assert.ts';
import { runningMsSince } from '../../../base/running-time.ts';
import { realClock } from '../../platform/real-ports.ts';
import { PeerError } from '../peer-error.ts';
import {
  type ResponseHead,
  type ResponseListener,
  ResponseParser,
} from '../wire/response-parser.ts';

/**
 * Maximum requests in flight; more are sent as responses arrive. The server handles everything it
 * has received in one turn, so the backlog after an outage could delay the leader's heartbeats.
 */
export const PIPELINE_DEPTH_MAX = 256;
const RESPONSE_BYTES_MAX = 16 * 1024;

export interface PipelinedResponse extends ResponseHead {
  readonly body: Buffer;
}

interface Pending {
  readonly resolve: (response: PipelinedResponse) => void;
  readonly reject: (error: unknown) => void;
}

export interface PipelineTimeouts {
  readonly connectMs: number;
  /** The response timeout of a sent request, and also the idle timeout. The owner may change it. */
  responseMs: number;
}

export class PipelinedConnection {
  readonly #socket: Socket;
  readonly #pending: Pending[] = [];
  /** The pending requests that are not sent yet: the tail of `#pending`. */
  readonly #unsent: Uint8Array[] = [];
  /** The send time of each request in flight: the head of `#pending`. */
  readonly #sentAtMs: number[] = [];
  /** The response that is being read. */
  #head: ResponseHead | undefined;
  readonly #body: Uint8Array[] = [];
  #usedAtMs = performance.now();
  #timer: NodeJS.Timeout | undefined;
  #hasConnected = false;

  /** `socket` must still be connecting. */
  constructor(socket: Socket, timeouts: Readonly<PipelineTimeouts>) {
    this.#socket = socket;
    this.#closeWhenLate(() => timeouts.connectMs);
    socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => {
      this.#hasConnected = true;
      this.#sentAtMs.fill(performance.now());
      this.#closeWhenLate(() => timeouts.responseMs);
    });
    socket.on('data', (bytes: Buffer) => this.#read(bytes));
    // 'close' follows, and the caller's retry reports the cause.
    socket.on('error', () => undefined);
    socket.once('close', () => {
      clearTimeout(this.#timer);
      const error = new PeerError('PEER_UNREACHABLE', 'the connection was closed');
      for (const { reject } of this.#pending.splice(0)) reject(error);
    });
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  get hasConnected(): boolean {
    return this.#hasConnected;
  }

  get inFlight(): number {
    return this.#pending.length;
  }

  /** Sends a complete HTTP request, in one write with all others of this turn. */
  send(request: Uint8Array): Promise<PipelinedResponse> {
    if (this.#pending.length === 0) this.#usedAtMs = performance.now();
    if (this.#unsent.push(request) === 1) setImmediate(() => this.#flush());
    return new Promise((resolve, reject) => this.#pending.push({ resolve, reject }));
  }

  close(): void {
    this.#socket.destroy();
  }

  #flush(): void {
    const requests = this.#unsent.splice(0, PIPELINE_DEPTH_MAX - this.#sentAtMs.length);
    const nowMs = performance.now();
    this.#sentAtMs.push(...requests.map(() => nowMs));
    if (this.isOpen && requests.length > 0) this.#socket.write(Buffer.concat(requests));
  }

  #read(bytes: Buffer): void {
    this.#usedAtMs = performance.now();
    try {
      for (let at = 0; at < bytes.length;) {
        if (this.#sentAtMs.length === 0) return this.close();
        at = this.#parser.parse(bytes, bytes.length, at);
        if (this.#parser.isComplete) this.#complete();
      }
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
      return this.close();
    }
    this.#flush();
  }

  readonly #listener: ResponseListener = {
    onHead: (head) => {
      const { 'content-length': length, 'transfer-encoding': coding } = head.headers;
      if (coding !== undefined || !(Number(length) <= RESPONSE_BYTES_MAX))
        throw new PeerError('PEER_MALFORMED', 'a pipelined response must state a short length');
      this.#head = head;
    },
    // The socket does not reuse its buffers.
    onBody: (part) => void this.#body.push(part),
  };
  #parser = new ResponseParser(this.#listener);

  #complete(): void {
    const { status, headers } = defined(this.#head, 'a complete response must have a head');
    this.#parser = new ResponseParser(this.#listener);
    this.#sentAtMs.shift();
    this.#pending.shift()?.resolve({ status, headers, body: Buffer.concat(this.#body.splice(0)) });
  }

  #closeWhenLate(limitMs: () => number): void {
    clearTimeout(this.#timer);
    if (!this.isOpen) return;
    const leftMs = limitMs() - runningMsSince(realClock, this.#sentAtMs[0] ?? this.#usedAtMs);
    if (leftMs <= 0) return this.close();
    // Poll the socket once more before the check, since a long turn may have kept a response unread.
    const check = (): void => void setImmediate(() => this.#closeWhenLate(limitMs));
    this.#timer = setTimeout(check, leftMs).unref();
  }
}
