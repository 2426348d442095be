/** A registry in the keys of etcd's v2 API, as members of 3.5 use it (discovery.etcd.io). */

import { posix } from 'node:path';
import { ClientError } from '../client/errors.ts';
import { PeerAgents } from '../client/peer-agents.ts';
import { type PeerRequest, type PeerResponse, requestPeer } from '../client/peer-request.ts';
import type { Registration } from '../storage/bootstrap-plan.ts';
import { DiscoveryError } from './errors.ts';
import type { Registrations, Registry } from './registry.ts';

const REQUEST_TIMEOUT_MS = 5000;
/** Longest wait for the answer to a question for changes; then it is asked again. */
const CHANGE_TIMEOUT_MS = 5 * 60 * 1000;

/** Error codes of the v2 API: the key does not exist, or it does already. */
const NOT_FOUND = 100;
const EXISTS = 105;

/** A key in an answer of the v2 API. Other services may leave out any of its fields. */
interface V2Node {
  readonly key?: string;
  readonly value?: string;
  readonly createdIndex?: number;
  readonly nodes?: readonly V2Node[];
}

interface V2Answer {
  readonly errorCode?: number;
  readonly message?: string;
  readonly node?: V2Node;
}

export class V2Registry implements Registry {
  readonly #agents = new PeerAgents(undefined);
  readonly #origin: string;
  readonly #path: string;
  /** An attempt had no answer: the service may have entered this member nevertheless. */
  #mayBeEntered = false;

  /** `url`: address of the cluster's token, below which all its keys are. */
  constructor(url: URL) {
    const port = url.port === '' ? (url.protocol === 'https:' ? 443 : 80) : url.port;
    this.#origin = `${url.protocol}//${url.hostname}:${port}`;
    this.#path = url.pathname.replace(/\/$/, '');
  }

  async size(): Promise<string | undefined> {
    const answer = answerOf(await this.#ask('GET', '/_config/size'));
    return answer.errorCode === NOT_FOUND ? undefined : nodeOf(answer).value;
  }

  async members(): Promise<Registrations> {
    const response = await this.#ask('GET', '?recursive=true');
    const members = [...(nodeOf(answerOf(response)).nodes ?? [])]
      // Keys of the service itself begin with `_`, such as `_config`.
      .filter(({ key = '_' }) => !posix.basename(key).startsWith('_'))
      .sort((a, b) => (a.createdIndex ?? 0) - (b.createdIndex ?? 0))
      .map(({ key = '', value = '' }) => ({ id: posix.basename(key), peers: value }));
    return { members, revision: Number(response.headers['x-etcd-index'] ?? 0) };
  }

  async register({ id, peers }: Registration): Promise<void> {
    const form = {
      body: Buffer.from(new URLSearchParams({ value: peers }).toString()),
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
    };
    let answer: V2Answer;
    try {
      answer = answerOf(await this.#ask('PUT', `/${id}?prevExist=false`, form));
    } catch (error) {
      this.#mayBeEntered = true;
      throw error;
    }
    if (answer.errorCode !== EXISTS) nodeOf(answer);
    else if (!this.#mayBeEntered) {
      throw new DiscoveryError('DISCOVERY_ID_TAKEN', 'discovery: found duplicate id');
    }
  }

  async change(revision: number): Promise<void> {
    const query = `?wait=true&recursive=true&waitIndex=${revision + 1}`;
    try {
      await this.#ask('GET', query, { timeoutMs: CHANGE_TIMEOUT_MS });
    } catch (error) {
      if (!(error instanceof ClientError && error.code === 'CLIENT_TIMEOUT')) throw error;
    }
  }

  close(): void {
    this.#agents.destroy();
  }

  #ask(
    method: PeerRequest['method'],
    rest: string,
    more: Partial<PeerRequest> = {},
  ): Promise<PeerResponse> {
    const where = { peerURL: this.#origin, path: this.#path + rest, method };
    return requestPeer({ timeoutMs: REQUEST_TIMEOUT_MS, ...where, ...more }, this.#agents);
  }
}

function answerOf({ status, body }: PeerResponse): V2Answer {
  if (status >= 500)
    throw new DiscoveryError(
      'DISCOVERY_UNAVAILABLE',
      `the discovery service responded with HTTP status ${status}`,
    );
  try {
    const answer: unknown = JSON.parse(body.toString());
    if (typeof answer === 'object' && answer !== null) return answer;
  } catch {
    // Most likely an HTML page.
  }
  throw new DiscoveryError('DISCOVERY_BAD_ENDPOINT', 'discovery: bad discovery endpoint');
}

function nodeOf({ node, errorCode = 0, message = '' }: V2Answer): V2Node {
  if (node !== undefined) return node;
  throw new DiscoveryError('DISCOVERY_UNAVAILABLE', `error ${errorCode}: ${message}`);
}
