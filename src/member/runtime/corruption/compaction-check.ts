/**
 * Compares the hashes that the members computed during the same compaction (feature gate
 * CompactHashCheck). It is cheap, since nothing is hashed again. The leader runs it, and treats the
 * hash of a majority of all members as correct.
 */

import { goDurationText } from '../../../base/go-duration.ts';
import type { MemberId, Revision } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { RevisionHash } from '../../../mvcc/index.ts';
import { hexId } from '../../cluster/member.ts';
import type { MemberView } from '../member-view.ts';
import type { AskPeers, PeerReply } from './peer-hashes.ts';

/** The member ID of the alarm when the corrupt member is unknown, as in etcd. */
export const NO_MEMBER: MemberId = 0n;

export interface CompactionCheckPorts {
  readonly member: Pick<MemberView, 'store' | 'cluster'>;
  readonly askPeers: AskPeers;
  readonly logger: Logger;
  /** Raises the CORRUPT alarm for a member. */
  readonly raise: (suspect: MemberId) => void;
}

export class CompactionCheck {
  readonly #requestTimeoutMs: number;
  readonly #ports: CompactionCheckPorts;
  /** Revision of the newest compaction whose hash was found to be the same on all members. */
  #checked: Revision = 0;

  constructor(requestTimeoutMs: number, ports: CompactionCheckPorts) {
    this.#requestTimeoutMs = requestTimeoutMs;
    this.#ports = ports;
  }

  /** Compares compactions, newest first, until one matches on all members or shows a mismatch. */
  async run(): Promise<void> {
    const { member, askPeers, logger } = this.#ports;
    logger.info('starting compact hash check', {
      'local-member-id': hexId(member.cluster.localId),
      timeout: goDurationText(this.#requestTimeoutMs),
    });
    const unchecked = member.store.compactionHashes
      .filter(({ revision, isComparable }) => isComparable && revision > this.#checked)
      .reverse();
    let checkedCount = 0;
    for (const own of unchecked) {
      checkedCount++;
      const replies = await askPeers(member.cluster, own.revision);
      if (replies.length > 0 && this.#compare(own, replies)) break;
    }
    logger.info('finished compaction hash check', { 'number-of-hashes-checked': checkedCount });
  }

  /** Compares the replies for one compaction. Returns true if older compactions need no check. */
  #compare(own: RevisionHash, replies: readonly PeerReply[]): boolean {
    const compared = replies.filter((reply) => this.#isComparable(own, reply, replies.length));
    const byHash = new Map([[own.hash, [this.#ports.member.cluster.localId]]]);
    for (const { id, hash } of compared) {
      if (hash === undefined) continue;
      const same = byHash.get(hash.hash);
      if (same === undefined) byHash.set(hash.hash, [id]);
      else same.push(id);
    }
    if (byHash.size > 1) {
      this.#reportMismatch(own, byHash, replies.length + 1);
      return true;
    }
    const { logger } = this.#ports;
    const fields = {
      'number-of-peers-checked': compared.length,
      revision: own.revision,
      compactRevision: own.compactRevision,
    };
    if (compared.length === replies.length) {
      logger.info('successfully checked hash on whole cluster', fields);
      this.#checked = own.revision;
      return true;
    }
    logger.warn('skipped revision in compaction hash check; was not able to check all peers', {
      ...fields,
      'number-of-peers': replies.length,
    });
    return false;
  }

  /** Whether the peer returned a hash with the same compact revision. If not, logs the reason. */
  #isComparable(own: RevisionHash, { id, hash }: PeerReply, peers: number): boolean {
    if (hash !== undefined && hash.compactRevision === own.compactRevision) return true;
    const reason =
      hash === undefined
        ? 'no response'
        : `the peer's CompactRevision ${hash.compactRevision} doesn't match leader's CompactRevision ${own.compactRevision}`;
    this.#ports.logger.warn("Skipped peer's hash", {
      'number-of-peers': peers,
      'leader-id': hexId(this.#ports.member.cluster.localId),
      'peer-id': hexId(id),
      reason,
    });
    return false;
  }

  /**
   * Raises the alarm for all members whose hash is not that of a majority. Without a majority it
   * raises the alarm for {@link NO_MEMBER}. `byHash` has the members of each hash.
   */
  #reportMismatch(
    own: RevisionHash,
    byHash: ReadonlyMap<number, readonly MemberId[]>,
    memberCount: number,
  ): void {
    const { member, logger, raise } = this.#ports;
    const leader = {
      'leader-id': hexId(member.cluster.localId),
      'leader-revision': own.revision,
      'leader-compact-revision': own.compactRevision,
      'leader-hash': own.hash,
    };
    const groups = [...byHash];
    const others = groups.filter(([, ids]) => ids.length <= memberCount / 2);
    const hasMajority = others.length < groups.length;
    if (!hasMajority) {
      logger.error(
        'Detected compaction hash mismatch but cannot identify the corrupted members, so intentionally set the memberID as 0',
        leader,
      );
      raise(NO_MEMBER);
    }
    for (const [hash, ids] of others) {
      if (hasMajority) for (const id of ids) raise(id);
      logger.error('Detected compaction hash mismatch', {
        ...leader,
        'peer-hash': hash,
        'peer-ids': ids.map(hexId).join(','),
        'quorum-exist': hasMajority,
      });
    }
  }
}
