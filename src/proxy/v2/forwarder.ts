/** Streams a request to the first reachable member, and the response back, without buffering. */
import { type ClientRequest, type IncomingMessage, type ServerResponse } from 'node:http';
import { pipeline } from 'node:stream';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { isSecure } from '../../member/config/listen-points.ts';
import type { MemberUrl } from '../../member/config/member-url.ts';
import type { V2ProxyConfig } from '../../member/config/v2-proxy-config.ts';
import type { PeerAgents } from '../../server/client/peer-agents.ts';
import { sendJson } from '../../server/http/responses.ts';
import { startRequest } from '../../server/platform/http-request.ts';
import type { Endpoints } from './endpoints.ts';
import { hasBody, requestFields, responseFields } from './passed-headers.ts';
import type { ProxyMeters } from './proxy-meters.ts';
import { V2ProxyError } from './v2-proxy-error.ts';

export type ForwardLimits = Pick<
  V2ProxyConfig,
  'dialTimeoutMs' | 'writeTimeoutMs' | 'readTimeoutMs'
>;

export interface ForwarderPorts {
  readonly endpoints: Endpoints;
  readonly agents: PeerAgents;
  readonly meters: ProxyMeters;
  readonly scheduler: Pick<Scheduler, 'after'>;
}

/**
 * The result of one attempt. `unreached`: safe to retry on the next member. `lost`: no response,
 * but the member may have executed the request.
 */
type Outcome = 'answered' | 'unreached' | 'lost';

/** Read-only methods, which are safe to retry on another member. */
const READS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS']);

export class Forwarder {
  readonly #limits: ForwardLimits;
  readonly #ports: ForwarderPorts;

  constructor(limits: ForwardLimits, ports: ForwarderPorts) {
    this.#limits = limits;
    this.#ports = ports;
  }

  /** Never rejects: errors are sent to the client. */
  async forward(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { endpoints, meters } = this.#ports;
    const { method = '' } = request;
    const handled = meters.began(method);
    await endpoints.known;
    if (response.destroyed) return;
    const { available } = endpoints;
    if (available.length === 0) {
      meters.dropped(method, 'zero_endpoints');
      sendError(response, 503, 'zero endpoints currently available');
      return;
    }
    let tried = 0;
    for (const url of available) {
      tried += 1;
      const outcome = await this.#tryEndpoint(url, { request, response, handled });
      if (outcome === 'answered') return;
      meters.dropped(method, 'failed_sending_request');
      if (outcome === 'lost') break;
    }
    meters.dropped(method, 'failed_getting_response');
    sendError(response, 502, `unable to get response from ${tried} endpoint(s)`);
  }

  #tryEndpoint(url: MemberUrl, exchange: ForwardedExchange): Promise<Outcome> {
    const { request, response, handled } = exchange;
    return new Promise((resolve) => {
      const { upstream, sender } = this.#open(url, request);
      const onClientGone = (): void => void upstream.destroy();
      response.once('close', onClientGone);
      upstream.once('response', (reply) => {
        handled(reply.statusCode ?? 0);
        response.writeHead(reply.statusCode ?? 502, reply.statusMessage, responseFields(reply));
        response.flushHeaders();
        // If the member's response is truncated, `pipeline` aborts the client's response too.
        pipeline(reply, response, () => {
          sender.stop();
          resolve('answered');
        });
      });
      upstream.on('error', (error) => {
        sender.stop();
        response.off('close', onClientGone);
        // Once the headers are sent, `pipeline` handles errors.
        if (response.headersSent || response.destroyed) return resolve('answered');
        this.#ports.endpoints.failed(url, error);
        const mayRetry = !sender.hasBegun || (READS.has(request.method ?? '') && !hasBody(request));
        resolve(mayRetry ? 'unreached' : 'lost');
      });
    });
  }

  /** Begins to connect; the request is sent once there is a connection. */
  #open(
    url: MemberUrl,
    request: IncomingMessage,
  ): { upstream: ClientRequest; sender: RequestSender } {
    const { method, url: target = '/' } = request;
    const upstream = startRequest({
      ...this.#ports.agents.to(url),
      method,
      // Clients that treat this as a forward proxy send an absolute URL: strip its origin.
      path: target.replace(/^https?:\/\/[^/?]*/i, '') || '/',
      headers: requestFields(request, 'host' in url ? `${url.host}:${url.port}` : 'localhost'),
    });
    const { readTimeoutMs } = this.#limits;
    if (readTimeoutMs > 0) {
      upstream.setTimeout(readTimeoutMs, () => upstream.destroy(timeoutError('send data')));
    }
    const sender = new RequestSender(request, upstream, this.#limits, this.#ports.scheduler);
    upstream.once('socket', (socket) => {
      if (upstream.reusedSocket) sender.begin();
      else socket.once(isSecure(url) ? 'secureConnect' : 'connect', () => sender.begin());
    });
    return { upstream, sender };
  }
}

interface ForwardedExchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly handled: (status: number) => void;
}

/** Streams a request to a member, and enforces the dial and write timeouts. */
class RequestSender {
  readonly #request: IncomingMessage;
  readonly #upstream: ClientRequest;
  readonly #limits: ForwardLimits;
  readonly #scheduler: Pick<Scheduler, 'after'>;
  #timer: Timer | undefined;
  /** Whether the member may have received part of the request. */
  hasBegun = false;

  constructor(
    request: IncomingMessage,
    upstream: ClientRequest,
    limits: ForwardLimits,
    scheduler: Pick<Scheduler, 'after'>,
  ) {
    this.#request = request;
    this.#upstream = upstream;
    this.#limits = limits;
    this.#scheduler = scheduler;
    this.#setTimeout(limits.dialTimeoutMs, 'accept a connection');
  }

  begin(): void {
    this.#timer?.cancel();
    this.hasBegun = true;
    if (!hasBody(this.#request)) {
      this.#upstream.end();
      return;
    }
    this.#request.on('data', this.#forwardChunk);
    this.#request.once('end', () => this.#upstream.end());
    this.#upstream.on('drain', () => {
      this.#timer?.cancel();
      this.#request.resume();
    });
  }

  /** Stops forwarding, and discards the rest of the request body. */
  stop(): void {
    this.#timer?.cancel();
    if (!this.hasBegun) return;
    this.#request.off('data', this.#forwardChunk);
    this.#request.resume();
  }

  readonly #forwardChunk = (chunk: Buffer): void => {
    if (this.#upstream.write(chunk)) return;
    this.#request.pause();
    this.#setTimeout(this.#limits.writeTimeoutMs, 'read the request');
  };

  #setTimeout(limitMs: number, what: string): void {
    this.#timer?.cancel();
    if (limitMs === 0) return;
    this.#timer = this.#scheduler.after(limitMs, () => this.#upstream.destroy(timeoutError(what)));
  }
}

function timeoutError(what: string): V2ProxyError {
  return new V2ProxyError('V2_PROXY_TIMEOUT', `the member did not ${what} in time`);
}

function sendError(response: ServerResponse, status: number, reason: string): void {
  sendJson(response, status, JSON.stringify({ message: `httpproxy: ${reason}` }));
}
