/** Requests a member's KV hash, by etcd's `GET /members/hashkv` on its peer port. */

import { hexId } from '../../../member/cluster/member.ts';
import { CorruptionError } from '../../../member/runtime/corruption/corruption-error.ts';
import type {
  HashRequest,
  PeerHash,
  RemoteHashes,
} from '../../../member/runtime/corruption/peer-hashes.ts';
import { type DialTls, PeerAgents } from '../../client/peer-agents.ts';
import { type PeerResponse, requestPeer } from '../../client/peer-request.ts';

/** An unrecognized error response is truncated to this length in the error message. */
const SHOWN_CHARACTERS_MAX = 200;

export class HttpRemoteHashes implements RemoteHashes {
  readonly #timeoutMs: number;
  /** No keep-alive: these requests are rare. */
  readonly #agents: PeerAgents;

  /** `timeoutMs` applies to each request; `tls` is used for `https` URLs. */
  constructor(timeoutMs: number, tls?: DialTls) {
    this.#timeoutMs = timeoutMs;
    this.#agents = new PeerAgents(tls);
  }

  async hashAt(peerURL: string, { cluster, revision, moreMs = 0 }: HashRequest): Promise<PeerHash> {
    const body = Buffer.from(JSON.stringify({ revision }));
    const headers = {
      'Content-Type': 'application/json',
      // Node sets this header by itself, but not for GET.
      'Content-Length': String(body.length),
      'X-Etcd-Cluster-ID': hexId(cluster),
    };
    const timeoutMs = this.#timeoutMs + Math.ceil(moreMs);
    const request = { peerURL, path: '/members/hashkv', method: 'GET', timeoutMs } as const;
    const response = await requestPeer({ ...request, headers, body }, this.#agents);
    if (response.status !== 200) throw errorOf(response);
    return parsePeerHash(response.body.toString());
  }

  /** Closes the connections; requests in flight fail. */
  close(): void {
    this.#agents.destroy();
  }
}

/** Maps an error response to a CorruptionError. etcd's errors differ only by status and text. */
function errorOf({ status, body }: PeerResponse): CorruptionError {
  const text = body.toString();
  if (status === 400 && text.includes('mvcc: required revision has been compacted')) {
    const message = 'etcdserver: mvcc: required revision has been compacted';
    return new CorruptionError('CORRUPTION_PEER_COMPACTED', message);
  }
  if (status === 400 && text.includes('mvcc: required revision is a future revision')) {
    const message = 'etcdserver: mvcc: required revision is a future revision';
    return new CorruptionError('CORRUPTION_PEER_BEHIND', message);
  }
  if (status === 412 && text.includes('cluster ID mismatch')) {
    return new CorruptionError('CORRUPTION_OTHER_CLUSTER', 'etcdserver: cluster ID mismatch');
  }
  return noHash(text.slice(0, SHOWN_CHARACTERS_MAX));
}

/** Parses a hash response. Throws CORRUPTION_NO_HASH if it is malformed. */
function parsePeerHash(json: string): PeerHash {
  const response = fieldsOf(parseJson(json));
  const number = (of: Readonly<Record<string, unknown>>, name: string): number => {
    // Go omits fields that are zero.
    const value = of[name] ?? 0;
    if (Number.isSafeInteger(value)) return value as number;
    throw noHash(`${name} in the hash response is not an integer`);
  };
  return {
    currentRevision: number(fieldsOf(response['header'] ?? {}), 'revision'),
    hash: number(response, 'hash'),
    compactRevision: number(response, 'compact_revision'),
    hashRevision: number(response, 'hash_revision'),
  };
}

function parseJson(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    throw noHash('the hash response is not valid JSON');
  }
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw noHash('expected a JSON object in the hash response');
  }
  return value as Readonly<Record<string, unknown>>;
}

function noHash(text: string): CorruptionError {
  return new CorruptionError('CORRUPTION_NO_HASH', `unknown error: ${text}`);
}
