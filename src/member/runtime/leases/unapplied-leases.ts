/**
 * Finds the leases that committed, but unapplied entries grant or revoke. Followers can apply and
 * acknowledge an entry long before a leader with a slow disk does. Requests for these leases must
 * wait for that disk; those for all other leases need not.
 */
import type { LeaseId, LogIndex } from '../../../base/ids.ts';
import { EntryType } from '../../../pb/index.ts';
import type { Raft } from '../../../raft/index.ts';
import { changedLease } from '../../apply/entry-data.ts';

type Log = Pick<Raft, 'appliedIndex' | 'commitIndex' | 'entryAt'>;

export class UnappliedLeases {
  readonly #log: Log;
  /** The index of each lease's last change. */
  readonly #indexes = new Map<LeaseId, LogIndex>();
  /** Entries are scanned on demand, and only once. */
  #scannedIndex: LogIndex = 0;
  /** When this index is applied, the applied changes are removed from `#indexes`. */
  #pruneIndex: LogIndex = 0;

  constructor(log: Log) {
    this.#log = log;
  }

  /**
   * Whether a committed but unapplied entry grants or revokes `lease`. Only a leader may call this,
   * since a follower's log may have been replaced by a snapshot.
   */
  has(lease: LeaseId): boolean {
    const { appliedIndex, commitIndex } = this.#log;
    if (commitIndex > this.#scannedIndex) this.#scan(appliedIndex, commitIndex);
    return appliedIndex < commitIndex && (this.#indexes.get(lease) ?? 0) > appliedIndex;
  }

  #scan(applied: LogIndex, commit: LogIndex): void {
    if (applied >= this.#pruneIndex) {
      for (const [lease, index] of this.#indexes) if (index <= applied) this.#indexes.delete(lease);
      this.#pruneIndex = commit;
    }
    for (let index = Math.max(this.#scannedIndex, applied) + 1; index <= commit; index++) {
      const entry = this.#log.entryAt(index);
      if (entry?.type !== EntryType.EntryNormal || entry.data === undefined) continue;
      const lease = changedLease(entry.data);
      if (lease !== undefined) this.#indexes.set(lease, index);
    }
    this.#scannedIndex = commit;
  }
}
