/** `GET /members/hashkv`: the KV hash at the revision given in the JSON body. */
import { CodedError } from '../../../base/coded-error.ts';
import { reasonOf } from '../../../base/error-text.ts';
import { hexId } from '../../../member/cluster/member.ts';
import type { PeerHash } from '../../../member/runtime/corruption/peer-hashes.ts';
import { allowMethod, sendJson, sendText } from '../../http/responses.ts';
import type { PeerCall } from './peer-call.ts';
import { readWholeBody } from './request-body.ts';
import { headerValue } from './request-checks.ts';

/** Maximum size of the request body, which holds one number. A larger body gets 413. */
export const HASH_REQUEST_BYTES_MAX: number = 64 * 1024;

/** etcd-ts sends no User-Agent. */
const ETCD_AGENT = 'Go-http-client/';

/** The response text for a revision that cannot be hashed, by error code. Peers match on it. */
const REJECTIONS: ReadonlyMap<string, string> = new Map([
  ['MVCC_COMPACTED', 'mvcc: required revision has been compacted'],
  ['MVCC_FUTURE_REVISION', 'mvcc: required revision is a future revision'],
]);

export async function serveHashKv(call: PeerCall): Promise<void> {
  const { request, response, transport, services } = call;
  if (!allowMethod(request, response, 'GET')) return;
  const clusterId = hexId(transport.identity.clusterId);
  if ((headerValue(request, 'x-etcd-cluster-id') ?? clusterId) !== clusterId) {
    sendText(response, 412, 'cluster ID mismatch\n');
    return;
  }
  const body = await readWholeBody(call, HASH_REQUEST_BYTES_MAX);
  if (body === undefined) return;
  const revision = requestedRevision(body);
  if (revision === undefined) {
    sendText(response, 400, 'error unmarshalling request\n');
    return;
  }
  const caller = {
    get cancelled(): boolean {
      return response.destroyed;
    },
  };
  try {
    // A mismatch would make etcd raise CORRUPT for the whole cluster, or fail a member's start.
    const abstains =
      services.isLearner() && headerValue(request, 'user-agent')?.startsWith(ETCD_AGENT) === true;
    const hash = await (abstains
      ? services.votersHash(revision)
      : services.hashes.hashAt(revision, caller));
    if (hash === undefined)
      return sendText(response, 503, 'a learner of etcd-ts gives etcd no hash of its own\n');
    response.setHeader('X-Etcd-Cluster-Id', clusterId);
    sendJson(response, 200, hashJson(hash));
  } catch (error) {
    const known = error instanceof CodedError ? REJECTIONS.get(String(error.code)) : undefined;
    const reason = known ?? reasonOf(error, call.logger, 'request');
    transport.boundedLog.warn('failed to get hashKV', {
      'requested-revision': revision,
      error: reason,
    });
    sendText(response, 400, `${reason}\n`);
  }
}

/** The requested revision, or 0 if there is none; undefined for a body that etcd would reject. */
function requestedRevision(body: Uint8Array): number | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(Buffer.from(body).toString());
  } catch {
    return undefined;
  }
  if (parsed === null) return 0;
  if (typeof parsed !== 'object' || Array.isArray(parsed)) return undefined;
  const revision = 'revision' in parsed ? parsed.revision : 0;
  return Number.isSafeInteger(revision) ? (revision as number) : undefined;
}

/** Encodes the response as Go does, omitting fields that are zero. */
function hashJson(hash: PeerHash): string {
  const header = hash.currentRevision === 0 ? {} : { revision: hash.currentRevision };
  return JSON.stringify({
    header,
    hash: hash.hash === 0 ? undefined : hash.hash,
    compact_revision: hash.compactRevision === 0 ? undefined : hash.compactRevision,
    hash_revision: hash.hashRevision === 0 ? undefined : hash.hashRevision,
  });
}
