import type { ClusterMember } from '../../cluster/member.ts';

/** Peer requests that only etcd-ts serves. The names are on the wire, and must not change. */
export type ExtensionRpc =
  'log-tail' | 'health' | 'archived' | 'summary' | 'send-state' | 'join' | 'rejoin' | 'report';

/** Sends a short text to a peer, and resolves to the text of its response. */
export type CallPeer = (member: ClusterMember, rpc: ExtensionRpc, text: string) => Promise<string>;

/** The handlers of such requests. Undefined means that the request is not served on this member. */
export type TextRequests = {
  readonly [rpc in ExtensionRpc]?: (text: string) => Promise<string> | string | undefined;
};
