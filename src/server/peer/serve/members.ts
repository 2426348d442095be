/**
 * The membership routes of the peer port: `GET /members`, `POST /members/promote/<decimal id>` and
 * `GET /downgrade/enabled`.
 */
import { CodedError } from '../../../base/coded-error.ts';
import { reasonOf } from '../../../base/error-text.ts';
import type { MemberId } from '../../../base/ids.ts';
import { type ClusterMember, goJson, hexId, memberJson } from '../../../member/cluster/member.ts';
import { allowMethod, sendJson, sendText } from '../../http/responses.ts';
import type { PeerCall } from './peer-call.ts';

export const PROMOTE_PREFIX = '/members/promote/';

/** The HTTP status and text of a rejected promotion, by error code. */
const REJECTIONS: ReadonlyMap<string, readonly [number, string]> = new Map([
  ['MEMBERSHIP_ID_NOT_FOUND', [404, 'membership: ID not found']],
  ['MEMBERSHIP_NOT_LEARNER', [412, 'membership: can only promote a learner member']],
  [
    'SERVER_LEARNER_NOT_READY',
    [412, 'etcdserver: can only promote a learner member which is in sync with leader'],
  ],
]);

export function serveMembers(call: PeerCall): void {
  const { request, response, services } = call;
  if (!allowMethod(request, response, 'GET')) return;
  setClusterIdHeader(call);
  sendJson(response, 200, membersJson(services.membership.members()));
}

export async function servePromote(call: PeerCall): Promise<void> {
  const { request, response, path, services, logger } = call;
  if (!allowMethod(request, response, 'POST')) return;
  setClusterIdHeader(call);
  const text = path.slice(PROMOTE_PREFIX.length);
  const id = decimalId(text);
  if (id === undefined) {
    sendText(response, 404, `member ${text} not found in cluster\n`);
    return;
  }
  try {
    const members = await services.membership.promote(id);
    sendJson(response, 200, membersJson(members));
  } catch (error) {
    const rejection = error instanceof CodedError ? REJECTIONS.get(String(error.code)) : undefined;
    if (rejection === undefined)
      sendJson(response, 500, goJson({ message: 'Internal Server Error' }));
    else sendText(response, rejection[0], `${rejection[1]}\n`);
    logger.warn('failed to promote a member', {
      'member-id': hexId(id),
      error: reasonOf(error, call.logger, 'request'),
    });
  }
}

function setClusterIdHeader({ response, transport }: PeerCall): void {
  response.setHeader('X-Etcd-Cluster-Id', hexId(transport.identity.clusterId));
}

function membersJson(members: readonly ClusterMember[]): string {
  return `[${members.map(memberJson).join(',')}]\n`;
}

/** Parses a decimal ID like Go's `strconv.ParseUint`; undefined if it is invalid. */
function decimalId(text: string): MemberId | undefined {
  if (!/^\d+$/.test(text)) return undefined;
  const id = BigInt(text);
  return id < 1n << 64n ? id : undefined;
}

/** Responds with `true` or `false`: whether a cluster downgrade is in progress. */
export async function serveDowngradeEnabled(call: PeerCall): Promise<void> {
  const { request, response, transport, services } = call;
  if (!allowMethod(request, response, 'GET')) return;
  response.setHeader('X-Etcd-Cluster-Id', hexId(transport.identity.clusterId));
  try {
    const body = String(await services.downgradeEnabled());
    response.setHeader('Content-Type', 'text/plain');
    response.setHeader('Content-Length', body.length);
    response.end(body);
  } catch (error) {
    const reason = reasonOf(error, call.logger, 'request');
    sendText(response, 500, `failed linearized read: ${reason}\n`);
  }
}
