/** Sends one HTTP request to the peer port of a member, and waits for its whole answer. */
import {
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  request as startRequest,
} from 'node:http';
import { ServerError } from '../cluster/server-error.ts';
import { parseMemberUrl } from '../config/member-url.ts';
import type { PeerAgents } from './peer-agents.ts';

/** The longest answer that is taken, in bytes; a longer one counts as a failure. */
export const REMOTE_ANSWER_BYTES_MAX: number = 1024 * 1024;

export interface PeerRequest {
  readonly peerURL: string;
  readonly path: string;
  readonly method: 'GET' | 'POST' | 'PUT';
  /** How long it may take until the whole answer is there. */
  readonly timeoutMs: number;
  readonly body?: Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface PeerResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** Resolves with the answer, whatever its status. Rejects when there is none in time. */
export function requestPeer(asked: PeerRequest, agents: PeerAgents): Promise<PeerResponse> {
  return new Promise((resolve, reject) => {
    const request = opened(asked, agents);
    request.on('error', reject);
    request.on('response', (response) => {
      const { statusCode: status = 0, headers } = response;
      collected(response).then((body) => resolve({ status, headers, body }), reject);
    });
    request.end(asked.body);
  });
}

function opened(asked: PeerRequest, agents: PeerAgents): ClientRequest {
  const { path, method, headers, timeoutMs } = asked;
  const there = agents.to(parseMemberUrl(asked.peerURL));
  const signal = AbortSignal.timeout(timeoutMs);
  return startRequest({ ...there, path, method, headers, signal });
}

async function collected(response: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += (chunk as Buffer).length;
    if (bytes > REMOTE_ANSWER_BYTES_MAX) {
      response.destroy();
      throw new ServerError('SERVER_START_REFUSED', 'the answer is too long');
    }
    chunks.push(chunk as Buffer);
  }
  return Buffer.concat(chunks);
}
