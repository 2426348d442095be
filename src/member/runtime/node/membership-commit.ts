/**
 * Syncs the HardState that commits a membership change before the change is applied, and before the
 * messages of its Ready are sent (NODE-I22).
 *
 * Any other commit index may be lost in a crash, because the leader sends it again. But a removed
 * member exits. If the remaining member then restarted without the commit of the removal, it could
 * wait forever for a quorum of the old configuration.
 */
import type { LogIndex } from '../../../base/ids.ts';
import { EntryType } from '../../../pb/index.ts';
import type { Ready } from '../../../raft/index.ts';

export class MembershipCommit {
  readonly #startCommit: LogIndex;
  /** The number of the Ready whose sync is in flight. */
  #write: number | undefined;

  /**
   * `startCommit` is the commit index at startup. Changes up to it are replays and need no sync.
   */
  constructor(startCommit: LogIndex) {
    this.#startCommit = startCommit;
  }

  /** While true, the node must take no further Ready and apply no entry. */
  get isSyncing(): boolean {
    return this.#write !== undefined;
  }

  /**
   * Returns `ready`, unless its committed entries include a membership change. In that case returns
   * a copy with `mustSync` set and all messages moved to `messagesAfterPersist`; the caller must
   * force an fsync for it, and call {@link persisted} afterwards.
   */
  guard(ready: Ready): Ready {
    const changesMembership = ready.committedEntries.some(
      ({ type, index }) => type !== EntryType.EntryNormal && index > this.#startCommit,
    );
    if (!changesMembership) return ready;
    this.#write = ready.number;
    const messagesAfterPersist = [...ready.messages, ...ready.messagesAfterPersist];
    return { ...ready, mustSync: true, messages: [], messagesAfterPersist };
  }

  persisted(number: number): void {
    if (number === this.#write) this.#write = undefined;
  }
}
