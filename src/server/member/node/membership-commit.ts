/**
 * Makes the commit of a membership change durable before any member or client can learn of it.
 * Other commit indexes may be lost in a crash, since the leader sends them again. A removed member
 * exits, and could no longer tell a restarted one that its removal is committed.
 */
import type { LogIndex } from '../../../base/ids.ts';
import { EntryType } from '../../../pb/index.ts';
import type { Ready } from '../../../raft/index.ts';

export class MembershipCommit {
  readonly #startCommit: LogIndex;
  /** Number of the Ready whose write is awaited. */
  #write: number | undefined;

  /** Changes up to `startCommit` are replayed after a restart, and need no sync. */
  constructor(startCommit: LogIndex) {
    this.#startCommit = startCommit;
  }

  /** While true, the node must take no further Ready and apply no entry. */
  get isSyncing(): boolean {
    return this.#write !== undefined;
  }

  /** If `ready` commits a membership change, returns one whose messages all wait for a sync. */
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
