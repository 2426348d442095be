/** Member and cluster IDs are hashes, so all members, etcd's included, compute the same IDs. */
import { createHash } from 'node:crypto';
import type { ClusterId, MemberId } from '../../base/ids.ts';

/**
 * Id of a member of the initial cluster: SHA-1 over its sorted peer URLs and the cluster token.
 * A member added at run time hashes the decimal Unix seconds of its addition instead of a token.
 */
export function memberId(peerURLs: readonly string[], tokenOrSeconds: string): MemberId {
  return firstEightBytes(Buffer.from([...peerURLs].sort().join('') + tokenOrSeconds));
}

/**
 * The cluster ID: SHA-1 over the sorted IDs of the initial members. It never changes. A
 * point-in-time restore adds `stateId`; members read such an ID from their WAL, and never compute
 * it.
 */
export function clusterId(memberIds: readonly MemberId[], stateId = ''): ClusterId {
  const ids = [...memberIds].sort((a, b) => (a < b ? -1 : 1));
  const bytes = Buffer.alloc(8 * ids.length);
  ids.forEach((id, at) => bytes.writeBigUInt64BE(id, 8 * at));
  return firstEightBytes(Buffer.concat([bytes, Buffer.from(stateId)]));
}

function firstEightBytes(input: Buffer): bigint {
  return createHash('sha1').update(input).digest().readBigUInt64BE(0);
}
