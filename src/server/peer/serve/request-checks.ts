/** Reads the headers that identify a peer, and rejects incompatible senders. */
import type { IncomingMessage } from 'node:http';
import type { MemberId } from '../../../base/ids.ts';
import { hexId } from '../../../member/cluster/member.ts';
import { sendText } from '../../http/responses.ts';
import { headerVersion, isCompatible } from '../versions.ts';
import type { PeerCall } from './peer-call.ts';

/** The value of a header; undefined when it is missing or empty. */
export function headerValue(request: IncomingMessage, name: string): string | undefined {
  const value = request.headers[name];
  const text = Array.isArray(value) ? value[0] : value;
  return text === '' ? undefined : text;
}

/** Parses a hex ID like Go's `strconv.ParseUint`; undefined if it is invalid. */
export function parseId(text: string | undefined): MemberId | undefined {
  if (text === undefined || !/^[0-9a-fA-F]+$/.test(text)) return undefined;
  const id = BigInt(`0x${text}`);
  return id < 1n << 64n ? id : undefined;
}

/**
 * Checks the sender's version and cluster ID. On a mismatch, responds with 412 and returns false.
 * Always sets the local cluster ID as a response header.
 */
export function checkClusterCompatibility({ request, response, transport }: PeerCall): boolean {
  const { memberId, clusterId } = transport.identity;
  response.setHeader('X-Etcd-Cluster-Id', hexId(clusterId));
  const fields = {
    'local-member-id': hexId(memberId),
    'local-member-cluster-id': hexId(clusterId),
    'remote-peer-server-name': headerValue(request, 'x-server-from') ?? '',
    'remote-peer-server-version': headerValue(request, 'x-server-version') ?? '',
    'remote-peer-server-minimum-cluster-version':
      headerValue(request, 'x-min-cluster-version') ?? '',
  };
  const server = headerVersion(headerValue(request, 'x-server-version'));
  const minCluster = headerVersion(headerValue(request, 'x-min-cluster-version'));
  if (server === undefined || minCluster === undefined || !isCompatible(server, minCluster)) {
    transport.boundedLog.warn('failed version compatibility check', fields);
    sendText(response, 412, 'incompatible version\n');
    return false;
  }
  const remoteClusterId = headerValue(request, 'x-etcd-cluster-id') ?? '';
  if (remoteClusterId !== hexId(clusterId)) {
    transport.boundedLog.warn('request cluster ID mismatch', {
      ...fields,
      'remote-peer-cluster-id': remoteClusterId,
    });
    sendText(response, 412, 'cluster ID mismatch\n');
    return false;
  }
  return true;
}

/** Adds the sender as a remote, so that raft can respond even if it is not a known member. */
export function addSender({ request, transport }: PeerCall): void {
  const sender = parseId(headerValue(request, 'x-server-from'));
  const urls = headerValue(request, 'x-peerurls');
  if (sender !== undefined && urls !== undefined) transport.addRemote(sender, urls.split(','));
}
