/** Sends one HTTP request to a member's peer port, and buffers the whole response. */

import { type ClientRequest, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { Timeout } from '../../base/running-time.ts';
import { parseMemberUrl } from '../../member/config/member-url.ts';
import { startRequest } from '../platform/http-request.ts';
import { realClock, realScheduler, socketTimeout } from '../platform/real-ports.ts';
import { ClientError } from './errors.ts';
import type { PeerAgents } from './peer-agents.ts';

/** The default of {@link PeerRequest.responseBytesMax}. */
export const PEER_RESPONSE_BYTES_MAX: number = 1024 * 1024;

export interface PeerRequest {
  readonly peerURL: string;
  readonly path: string;
  readonly method: 'GET' | 'POST' | 'PUT';
  /** Timeout of the whole exchange, from connecting to the last byte of the response. */
  readonly timeoutMs: number;
  /** Timeout of connecting alone, with the TLS handshake. */
  readonly dialTimeoutMs?: number | undefined;
  /** A larger response body fails the request. */
  readonly responseBytesMax?: number;
  readonly body?: Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface PeerResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/**
 * Resolves to the response, whatever its status. Rejects on a network error or an oversized body,
 * and with CLIENT_TIMEOUT.
 */
export function requestPeer(options: PeerRequest, agents: PeerAgents): Promise<PeerResponse> {
  return new Promise((resolve, reject) => {
    const request = openRequest(options, agents);
    request.on('error', reject);
    request.on('response', (response) => {
      const { statusCode: status = 0, headers } = response;
      readBody(response, options.responseBytesMax ?? PEER_RESPONSE_BYTES_MAX).then(
        (body) => resolve({ status, headers, body }),
        reject,
      );
    });
    request.end(options.body);
  });
}

function openRequest(options: PeerRequest, agents: PeerAgents): ClientRequest {
  const { path, method, headers, timeoutMs } = options;
  const target = agents.to(parseMemberUrl(options.peerURL));
  const request = startRequest({ ...target, path, method, headers });
  // Not `AbortSignal.timeout`: its timer outlives the request, and lease renewals make thousands of
  // requests per second.
  const timer = socketTimeout(timeoutMs, () => {
    request.destroy(new ClientError('CLIENT_TIMEOUT', `no response within ${timeoutMs} ms`));
  });
  if (options.dialTimeoutMs !== undefined) limitDial(request, options.dialTimeoutMs, realScheduler);
  return request.once('close', () => timer.cancel());
}

/** Fails the request with CLIENT_TIMEOUT unless its connection, with TLS, is established in time. */
export function limitDial(request: ClientRequest, timeoutMs: number, scheduler: Scheduler): void {
  request.once('socket', (socket) => {
    if (request.reusedSocket) return;
    const timer = limitConnect(socket, timeoutMs, scheduler, (error) => request.destroy(error));
    request.once('close', () => timer.cancel());
  });
}

/** Calls `fail` unless a new socket connects in time, including its TLS handshake. Cancel the timer if it closes. */
export function limitConnect(
  socket: Socket,
  timeoutMs: number,
  scheduler: Scheduler,
  fail: (error: ClientError) => void,
): Timer {
  const timer = new Timeout({ clock: realClock, scheduler }, timeoutMs, () => {
    fail(new ClientError('CLIENT_TIMEOUT', `dial timed out after ${timeoutMs} ms`));
  });
  socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => timer.cancel());
  return timer;
}

/** The whole body. Rejects when the connection breaks, and with CLIENT_TOO_LARGE beyond `bytesMax`. */
export async function readBody(response: IncomingMessage, bytesMax: number): Promise<Buffer> {
  // With a known length, chunks are copied as they arrive, instead of all in the last turn.
  const contentLength = Number(response.headers['content-length']);
  const whole = contentLength <= bytesMax ? Buffer.alloc(contentLength) : undefined;
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    if (whole === undefined) chunks.push(chunk);
    else chunk.copy(whole, bytes);
    bytes += chunk.length;
    if (bytes > bytesMax) {
      response.destroy();
      throw new ClientError('CLIENT_TOO_LARGE', "the peer's response is too large");
    }
  }
  return whole?.subarray(0, bytes) ?? Buffer.concat(chunks);
}
