/** The v2 discovery protocol, which etcd 3.5 and discovery.etcd.io use. */

import { posix } from 'node:path';
import type { Registration } from '../../member/first-start/initial-plan.ts';
import { ClientError } from '../client/errors.ts';
import { PeerAgents } from '../client/peer-agents.ts';
import { type PeerRequest, type PeerResponse, requestPeer } from '../client/peer-request.ts';
import { DiscoveryError } from './errors.ts';
import type { Registrations, Registry } from './registry.ts';

const REQUEST_TIMEOUT_MS = 5000;
/** The timeout of one long poll for changes, after which the caller polls again. */
const CHANGE_TIMEOUT_MS = 5 * 60 * 1000;

/** The v2 API's error codes for "Key not found" and "Key already exists". */
const NOT_FOUND = 100;
const EXISTS = 105;

/** A node in a v2 response. Third-party discovery services may omit any field. */
interface V2Node {
  readonly key?: string;
  readonly value?: string;
  readonly createdIndex?: number;
  readonly nodes?: readonly V2Node[];
}

interface V2Body {
  readonly errorCode?: number;
  readonly message?: string;
  readonly node?: V2Node;
}

export class V2Registry implements Registry {
  readonly #agents = new PeerAgents(undefined);
  readonly #origin: string;
  readonly #path: string;
  /** Set after a failed attempt to register, which the service may have applied nevertheless. */
  #mayBeRegistered = false;
  /** The members that were last listed. */
  #listed: readonly Registration[] = [];

  /** `url` is the discovery URL, including the token. All keys are under its path. */
  constructor(url: URL) {
    const port = url.port === '' ? (url.protocol === 'https:' ? 443 : 80) : url.port;
    this.#origin = `${url.protocol}//${url.hostname}:${port}`;
    this.#path = url.pathname.replace(/\/$/, '');
  }

  async size(): Promise<string | undefined> {
    const parsed = parseBody(await this.#request('GET', '/_config/size'));
    return parsed.errorCode === NOT_FOUND ? undefined : nodeOf(parsed).value;
  }

  async members(): Promise<Registrations> {
    const response = await this.#request('GET', '?recursive=true');
    const members = [...(nodeOf(parseBody(response)).nodes ?? [])]
      // Keys of the service itself begin with `_`, such as `_config`.
      .filter(({ key = '_' }) => !posix.basename(key).startsWith('_'))
      .sort((a, b) => (a.createdIndex ?? 0) - (b.createdIndex ?? 0))
      .map(({ key = '', value = '' }) => ({ id: posix.basename(key), peers: value }));
    this.#listed = members;
    return { members, revision: Number(response.headers['x-etcd-index'] ?? 0) };
  }

  async register({ id, peers }: Registration): Promise<void> {
    const form = {
      body: Buffer.from(new URLSearchParams({ value: peers }).toString()),
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
    };
    let parsed: V2Body;
    try {
      parsed = parseBody(await this.#request('PUT', `/${id}?prevExist=false`, form));
    } catch (error) {
      this.#mayBeRegistered = this.#listed.every((member) => member.id !== id);
      throw error;
    }
    if (parsed.errorCode !== EXISTS) nodeOf(parsed);
    else if (!this.#mayBeRegistered) {
      throw new DiscoveryError('DISCOVERY_ID_TAKEN', 'discovery: found duplicate id');
    }
  }

  async change(revision: number): Promise<void> {
    const query = `?wait=true&recursive=true&waitIndex=${revision + 1}`;
    try {
      await this.#request('GET', query, { timeoutMs: CHANGE_TIMEOUT_MS });
    } catch (error) {
      if (!(error instanceof ClientError && error.code === 'CLIENT_TIMEOUT')) throw error;
    }
  }

  close(): void {
    this.#agents.destroy();
  }

  #request(
    method: PeerRequest['method'],
    rest: string,
    more: Partial<PeerRequest> = {},
  ): Promise<PeerResponse> {
    const where = { peerURL: this.#origin, path: this.#path + rest, method };
    return requestPeer({ timeoutMs: REQUEST_TIMEOUT_MS, ...where, ...more }, this.#agents);
  }
}

function parseBody({ status, body }: PeerResponse): V2Body {
  if (status >= 500)
    throw new DiscoveryError(
      'DISCOVERY_UNAVAILABLE',
      `the discovery service responded with HTTP status ${status}`,
    );
  try {
    const parsed: unknown = JSON.parse(body.toString());
    if (typeof parsed === 'object' && parsed !== null) return parsed;
  } catch {
    // Most likely an HTML page.
  }
  throw new DiscoveryError('DISCOVERY_BAD_ENDPOINT', 'discovery: bad discovery endpoint');
}

function nodeOf({ node, errorCode = 0, message = '' }: V2Body): V2Node {
  if (node !== undefined) return node;
  throw new DiscoveryError('DISCOVERY_UNAVAILABLE', `error ${errorCode}: ${message}`);
}
