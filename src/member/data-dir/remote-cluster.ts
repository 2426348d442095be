/** The requests that a starting member sends to running members, on their peer URLs. */

import { messageOf } from '../../base/error-text.ts';
import type { ClusterId } from '../../base/ids.ts';
import type { ClusterMember } from '../cluster/member.ts';
import type { MemberVersions } from '../cluster/versions.ts';

export interface FoundCluster {
  readonly id: ClusterId;
  /** Members by ascending id; there is at least one. */
  readonly members: readonly ClusterMember[];
}

/** The peer runs, but its member list may still lack what its WAL holds. */
export class PeerReplayingError extends Error {
  override readonly name = 'PeerReplayingError';

  constructor(cause: unknown) {
    super(`it may still be replaying its WAL: ${messageOf(cause)}`, { cause });
  }
}

/** Requests to the member at a peer URL. Each rejects unless it gets a valid response in time. */
export interface RemoteCluster {
  cluster(peerURL: string, timeoutMs: number): Promise<FoundCluster>;
  versions(peerURL: string, timeoutMs: number): Promise<MemberVersions>;
}

/**
 * Tries the URLs in order, and returns the first valid response; undefined if all fail. Adds each
 * URL that fails to `errors`, with the cause.
 */
export async function firstResponse<T>(
  peerURLs: readonly string[],
  request: (peerURL: string) => Promise<T>,
  errors: string[] = [],
): Promise<T | undefined> {
  for (const url of peerURLs) {
    try {
      return await request(url);
    } catch (error) {
      errors.push(`${url}: ${messageOf(error)}`);
    }
  }
  return undefined;
}
