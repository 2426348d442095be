/** Asks members for the hash of their key space, by `GET /members/hashkv` on their peer port. */
import { type DialTls, PeerAgents } from '../../client/peer-agents.ts';
import { type PeerResponse, requestPeer } from '../../client/peer-request.ts';
import { hexId } from '../../cluster/member.ts';
import { CorruptionError } from '../../member/corruption/corruption-error.ts';
import type { HashRequest, PeerHash, RemoteHashes } from '../../member/corruption/peer-hashes.ts';

/** Characters of an answer without a hash that go into the error; the rest is left out. */
const SHOWN_CHARACTERS_MAX = 200;

export class HttpRemoteHashes implements RemoteHashes {
  readonly #timeoutMs: number;
  /** Makes a connection for each request: members are asked too seldom to keep one open. */
  readonly #agents: PeerAgents;

  /** `timeoutMs` is the time for each request, `tls` the settings for `https` URLs. */
  constructor(timeoutMs: number, tls?: DialTls) {
    this.#timeoutMs = timeoutMs;
    this.#agents = new PeerAgents(tls);
  }

  async hashAt(peerURL: string, { cluster, revision, moreMs = 0 }: HashRequest): Promise<PeerHash> {
    const body = Buffer.from(JSON.stringify({ revision }));
    const headers = {
      'Content-Type': 'application/json',
      // Node sets the length of a body by itself, but not for GET.
      'Content-Length': String(body.length),
      'X-Etcd-Cluster-ID': hexId(cluster),
    };
    const timeoutMs = this.#timeoutMs + Math.ceil(moreMs);
    const asked = { peerURL, path: '/members/hashkv', method: 'GET', timeoutMs } as const;
    const answer = await requestPeer({ ...asked, headers, body }, this.#agents);
    if (answer.status !== 200) throw refusal(answer);
    return peerHash(answer.body.toString());
  }

  /** Closes the connections; requests that are under way fail. */
  close(): void {
    this.#agents.destroy();
  }
}

function refusal({ status, body }: PeerResponse): CorruptionError {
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

/** Reads the answer of a member. Throws CORRUPTION_NO_HASH for JSON that no etcd writes. */
function peerHash(json: string): PeerHash {
  const answer = fieldsOf(parsed(json));
  const number = (of: Readonly<Record<string, unknown>>, name: string): number => {
    // Go leaves out fields that are zero.
    const value = of[name] ?? 0;
    if (Number.isSafeInteger(value)) return value as number;
    throw noHash(`${name} is no integer`);
  };
  return {
    currentRevision: number(fieldsOf(answer['header'] ?? {}), 'revision'),
    hash: number(answer, 'hash'),
    compactRevision: number(answer, 'compact_revision'),
    hashRevision: number(answer, 'hash_revision'),
  };
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    throw noHash('no JSON');
  }
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw noHash('no object');
  }
  return value as Readonly<Record<string, unknown>>;
}

function noHash(text: string): CorruptionError {
  return new CorruptionError('CORRUPTION_NO_HASH', `unknown error: ${text}`);
}
