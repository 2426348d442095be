/**
 * Compares the KV hash of a starting member with its peers' before it joins raft (feature gate
 * InitialCorruptCheck).
 */

import { goDurationText } from '../../../base/go-duration.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Store, StoreHash } from '../../../mvcc/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { hexId } from '../../cluster/member.ts';
import { CorruptionError, type CorruptionErrorCode } from './corruption-error.ts';
import { type AskPeers, ownHash, type PeerReply } from './peer-hashes.ts';

export interface InitialCheckPorts {
  readonly askPeers: AskPeers;
  readonly logger: Logger;
}

export interface CheckedState {
  readonly store: Store;
  readonly cluster: Cluster;
}

/**
 * Rejects with CORRUPTION_FOUND if a peer has a different hash for the same revisions. Peers that
 * do not respond, or cannot compute that hash, are logged and skipped.
 */
export async function initialCheck(
  { store, cluster }: CheckedState,
  requestTimeoutMs: number,
  { askPeers, logger }: InitialCheckPorts,
): Promise<void> {
  const local = hexId(cluster.localId);
  logger.info('starting initial corruption check', {
    'local-member-id': local,
    timeout: goDurationText(requestTimeoutMs),
  });
  const own = await ownHash(store);
  let mismatches = 0;
  for (const reply of await askPeers(cluster, own.revision)) {
    const finding = compareReply(own, reply);
    if (finding === undefined) continue;
    if (finding.isMismatch) mismatches++;
    logger.warn(finding.message, {
      'local-member-id': local,
      ...ownFields(own),
      ...fieldsOf(reply),
    });
  }
  if (mismatches > 0) {
    const message = `${local} found data inconsistency with peers`;
    throw new CorruptionError('CORRUPTION_FOUND', message);
  }
  logger.info('initial corruption checking passed; no corruption', { 'local-member-id': local });
}

interface Finding {
  readonly message: string;
  readonly isMismatch: boolean;
}

/** Log messages for peers whose hash could not be compared. */
const UNCOMPARED: Partial<Record<CorruptionErrorCode, string>> = {
  CORRUPTION_PEER_BEHIND: 'cannot fetch hash from slow remote peer',
  CORRUPTION_PEER_COMPACTED: 'cannot fetch hash from remote peer; local member is behind',
  CORRUPTION_OTHER_CLUSTER: 'cluster ID mismatch',
};

/** What to log for a reply. Undefined if there is no mismatch, or the failure is already logged. */
function compareReply(own: StoreHash, { hash: peer, error }: PeerReply): Finding | undefined {
  if (peer === undefined) {
    const message = error instanceof CorruptionError ? UNCOMPARED[error.code] : undefined;
    return message === undefined ? undefined : { message, isMismatch: false };
  }
  if (peer.hash === own.hash || !own.isComparable) return undefined;
  // Members that have compacted at different revisions hash different rows.
  return peer.compactRevision === own.compactRevision
    ? { message: 'found different hash values from remote peer', isMismatch: true }
    : { message: 'found different compact revision values from remote peer', isMismatch: false };
}

function ownFields(own: StoreHash): Record<string, unknown> {
  return {
    'local-member-revision': own.revision,
    'local-member-compact-revision': own.compactRevision,
    'local-member-hash': own.hash,
  };
}

function fieldsOf({ id, peerURLs, hash, error }: PeerReply): Record<string, unknown> {
  const peer = { 'remote-peer-id': hexId(id), 'remote-peer-endpoints': peerURLs };
  if (hash === undefined) return { ...peer, error };
  return {
    ...peer,
    'remote-peer-revision': hash.currentRevision,
    'remote-peer-compact-revision': hash.compactRevision,
    'remote-peer-hash': hash.hash,
  };
}
