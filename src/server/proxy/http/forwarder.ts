/**
 * Passes a client's request on to the first member that can be reached, and its answer back, both as
 * they come: nothing is held back or kept.
 */
import {
  type ClientRequest,
  type IncomingMessage,
  request as openRequest,
  type ServerResponse,
} from 'node:http';
import { pipeline } from 'node:stream';
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import type { PeerAgents } from '../../client/peer-agents.ts';
import { isSecure } from '../../config/listen-points.ts';
import type { MemberUrl } from '../../config/member-url.ts';
import type { V2ProxyConfig } from '../../config/v2-proxy-config.ts';
import { sendJson } from '../../http/answers.ts';
import type { Endpoints } from './endpoints.ts';
import { answerFields, hasBody, requestFields } from './passed-headers.ts';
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
 * The fate of a request at one member. `unreached`: the next one may have it. `lost`: there is no
 * answer, though the member may have done what was asked.
 */
type Outcome = 'answered' | 'unreached' | 'lost';

/** Methods that change nothing, so that a second member may do what the first one may have done. */
const READS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS']);

export class Forwarder {
  readonly #limits: ForwardLimits;
  readonly #ports: ForwarderPorts;

  constructor(limits: ForwardLimits, ports: ForwarderPorts) {
    this.#limits = limits;
    this.#ports = ports;
  }

  /** Never rejects: what goes wrong is told to the client. */
  async forward(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { endpoints, meters } = this.#ports;
    const { method = '' } = request;
    const handled = meters.began(method);
    await endpoints.known;
    if (response.destroyed) return;
    const { available } = endpoints;
    if (available.length === 0) {
      meters.dropped(method, 'zero_endpoints');
      refuse(response, 503, 'zero endpoints currently available');
      return;
    }
    let tried = 0;
    for (const url of available) {
      tried += 1;
      const outcome = await this.#ask(url, { request, response, handled });
      if (outcome === 'answered') return;
      meters.dropped(method, 'failed_sending_request');
      if (outcome === 'lost') break;
    }
    meters.dropped(method, 'failed_getting_response');
    refuse(response, 502, `unable to get response from ${tried} endpoint(s)`);
  }

  #ask(url: MemberUrl, exchange: ForwardedExchange): Promise<Outcome> {
    const { request, response, handled } = exchange;
    return new Promise((resolve) => {
      const { upstream, sending } = this.#open(url, request);
      const onClientGone = (): void => void upstream.destroy();
      response.once('close', onClientGone);
      upstream.once('response', (answer) => {
        handled(answer.statusCode ?? 0);
        response.writeHead(answer.statusCode ?? 502, answer.statusMessage, answerFields(answer));
        response.flushHeaders();
        // An answer that breaks off does so for the client, too.
        pipeline(answer, response, () => {
          sending.stop();
          resolve('answered');
        });
      });
      upstream.on('error', (error) => {
        sending.stop();
        response.off('close', onClientGone);
        // What follows the answer's header is up to the pipeline.
        if (response.headersSent || response.destroyed) return resolve('answered');
        this.#ports.endpoints.failed(url, error);
        const mayRepeat =
          !sending.hasBegun || (READS.has(request.method ?? '') && !hasBody(request));
        resolve(mayRepeat ? 'unreached' : 'lost');
      });
    });
  }

  /** Begins to connect; the request is sent once there is a connection. */
  #open(url: MemberUrl, request: IncomingMessage): { upstream: ClientRequest; sending: Sending } {
    const { method, url: target = '/' } = request;
    const upstream = openRequest({
      ...this.#ports.agents.to(url),
      method,
      // Clients that take us for a proxy of their network name a host before the path.
      path: target.replace(/^https?:\/\/[^/?]*/i, '') || '/',
      headers: requestFields(request, 'host' in url ? `${url.host}:${url.port}` : 'localhost'),
    });
    const { readTimeoutMs } = this.#limits;
    if (readTimeoutMs > 0) {
      upstream.setTimeout(readTimeoutMs, () => upstream.destroy(late('send data')));
    }
    const sending = new Sending(request, upstream, this.#limits, this.#ports.scheduler);
    upstream.once('socket', (socket) => {
      if (upstream.reusedSocket) sending.begin();
      else socket.once(isSecure(url) ? 'secureConnect' : 'connect', () => sending.begin());
    });
    return { upstream, sending };
  }
}

interface ForwardedExchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly handled: (status: number) => void;
}

/** A request on its way to a member, with the time that the member has to take it. */
class Sending {
  readonly #request: IncomingMessage;
  readonly #upstream: ClientRequest;
  readonly #limits: ForwardLimits;
  readonly #scheduler: Pick<Scheduler, 'after'>;
  #limit: Timer | undefined;
  /** Whether the member may have got any of the request. */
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
    this.#within(limits.dialTimeoutMs, 'accept a connection');
  }

  begin(): void {
    this.#limit?.cancel();
    this.hasBegun = true;
    if (!hasBody(this.#request)) {
      this.#upstream.end();
      return;
    }
    this.#request.on('data', this.#pass);
    this.#request.once('end', () => this.#upstream.end());
    this.#upstream.on('drain', () => {
      this.#limit?.cancel();
      this.#request.resume();
    });
  }

  /** Lets go of the client's request; what is left of its body goes nowhere. */
  stop(): void {
    this.#limit?.cancel();
    if (!this.hasBegun) return;
    this.#request.off('data', this.#pass);
    this.#request.resume();
  }

  readonly #pass = (chunk: Buffer): void => {
    if (this.#upstream.write(chunk)) return;
    this.#request.pause();
    this.#within(this.#limits.writeTimeoutMs, 'read the request');
  };

  #within(limitMs: number, what: string): void {
    this.#limit?.cancel();
    if (limitMs === 0) return;
    this.#limit = this.#scheduler.after(limitMs, () => this.#upstream.destroy(late(what)));
  }
}

function late(what: string): V2ProxyError {
  return new V2ProxyError('V2_PROXY_TIMEOUT', `the member did not ${what} in time`);
}

function refuse(response: ServerResponse, status: number, reason: string): void {
  sendJson(response, status, JSON.stringify({ message: `httpproxy: ${reason}` }));
}
