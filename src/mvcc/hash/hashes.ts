/**
 * The store's KV hashes: computed on request for any readable revision, and recorded during each
 * compaction, so that members can compare them after the rows are gone.
 */
import { assert } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import { cancelled, MvccError, type OrMvccError } from '../errors.ts';
import type { Caller } from '../ports.ts';
import { checkReadable, type RevisionState } from '../revision-state.ts';
import type { StorePorts } from '../store-ports.ts';
import { KeptRows } from './kept-rows.ts';
import { type HashSpan, type KeyRow, KvHash } from './kv-hash.ts';
import { scanRows } from './row-scan.ts';
import { hashState } from './state-hash.ts';

/** Maximum number of stored compaction hashes. The oldest is evicted first. */
export const COMPACTION_HASHES_MAX = 10;
/** Maximum number of queued or running hash requests. Further requests are rejected. */
export const HASH_REQUESTS_MAX = 16;

/** The hash of a span of revisions. */
export interface RevisionHash extends HashSpan {
  /** 32 bits, unsigned. */
  readonly hash: number;
}

/** A hash that this store computed, by a scan or during a compaction. */
export interface LocalHash extends RevisionHash {
  /**
   * Whether a different hash of the same span proves a different state. False if no key is live at
   * the revision of a compacted store: the hash then depends on the progress of the compaction,
   * and on whether a scan or a compaction computed it. Equal hashes always prove equal rows.
   */
  readonly isComparable: boolean;
}

/** A hash, and the current revision of the store when it was taken. */
export interface StoreHash extends LocalHash {
  readonly currentRevision: Revision;
}

export class Hashes {
  readonly #ports: StorePorts;
  readonly #revisions: RevisionState;
  /** Hashes of the last compactions, by ascending revision. */
  readonly #compactionHashes: LocalHash[] = [];
  /** Scans in progress. */
  readonly #open = new Set<HashSpan>();
  /** For each queued or running request: whether it should continue. */
  readonly #requests = new Set<() => boolean>();
  readonly #queue = new SerialQueue();
  #isClosed = false;

  constructor(ports: StorePorts, revisions: RevisionState) {
    this.#ports = ports;
    this.#revisions = revisions;
  }

  /**
   * The hash at `revision` (0: the current revision). Uses the stored hash of a compaction at
   * exactly that revision, even if it has since been compacted; otherwise scans in the background.
   */
  async atRevision(revision: Revision, caller?: Caller): Promise<OrMvccError<StoreHash>> {
    const stored = this.#compactionHashes.find((hash) => hash.revision === revision);
    if (stored === undefined) return this.byScan(revision, caller);
    return { ...stored, currentRevision: this.#revisions.current };
  }

  /** Hashes the rows as they are now, even if a compaction hash is stored for `revision`. */
  async byScan(revision: Revision, caller?: Caller): Promise<OrMvccError<StoreHash>> {
    return (
      this.#checkRevision(revision) ??
      this.#enqueue(caller, (shouldContinue) => this.#hashAt(revision, shouldContinue))
    );
  }

  /** The hash of all buckets, including everything applied so far. */
  async ofState(caller?: Caller): Promise<OrMvccError<number>> {
    return this.#enqueue(caller, async (shouldContinue) => {
      await this.#ports.buffer.flush();
      const view = this.#ports.backend.view();
      try {
        return await hashState(this.#ports, view, shouldContinue);
      } finally {
        await view.close();
      }
    });
  }

  /** Hashes of the last compactions, by ascending revision. */
  get compactionHashes(): readonly LocalHash[] {
    return this.#compactionHashes;
  }

  addCompactionHash(hash: LocalHash): void {
    this.#compactionHashes.push(hash);
    if (this.#compactionHashes.length > COMPACTION_HASHES_MAX) this.#compactionHashes.shift();
  }

  /** Whether a scan at a revision below `compactRev` is in progress. No new one can start. */
  hasReadBelow(compactRev: Revision): boolean {
    for (const { revision } of this.#open) if (revision < compactRev) return true;
    return false;
  }

  /** Fails all requests with MVCC_CLOSED, a running scan after its slice, and waits for them. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#queue.settled();
  }

  async #hashAt(
    revision: Revision,
    shouldContinue: () => boolean,
  ): Promise<OrMvccError<StoreHash> | undefined> {
    // After the flush, rows that a compaction has deleted are gone from the backend too.
    await this.#ports.buffer.flush();
    // A compaction may have been applied while the request was queued.
    const error = this.#checkRevision(revision);
    if (error !== undefined) return error;
    const { current, compact } = this.#revisions;
    const span = { compactRevision: compact, revision: revision === 0 ? current : revision };
    const kept = new KeptRows(this.#ports.index, span.revision);
    const hash = new KvHash(span);
    const isComplete = await this.#scan(span, shouldContinue, (row) =>
      hash.add(row, () => kept.isLive(row)),
    );
    if (!isComplete) return undefined;
    const { value, isComparable } = hash;
    return { ...span, hash: value, currentRevision: current, isComparable };
  }

  /**
   * Visits the rows of the span as they are in this turn. False if it was stopped.
   */
  async #scan(
    span: HashSpan,
    shouldContinue: () => boolean,
    visit: (row: KeyRow) => void,
  ): Promise<boolean> {
    const pinned = this.#ports.buffer.pin();
    this.#open.add(span);
    try {
      const options = { to: span.revision, shouldContinue, visit };
      return await scanRows(this.#ports, pinned, options);
    } finally {
      this.#open.delete(span);
      await pinned.close();
    }
  }

  /** The error if `revision` cannot be hashed. As in etcd, negative revisions are accepted. */
  #checkRevision(revision: Revision): MvccError | undefined {
    if (this.#isClosed) return closing();
    return revision > 0 ? checkReadable(revision, this.#revisions) : undefined;
  }

  /** Runs requests one at a time, to limit their disk load. `work` yields undefined if it stops early. */
  async #enqueue<T>(
    caller: Caller | undefined,
    work: (shouldContinue: () => boolean) => Promise<OrMvccError<T> | undefined>,
  ): Promise<OrMvccError<T>> {
    for (const request of this.#requests) if (!request()) this.#requests.delete(request);
    if (this.#requests.size >= HASH_REQUESTS_MAX) {
      return new MvccError('MVCC_TOO_MANY_READS', 'too many requests for a hash');
    }
    const shouldContinue = (): boolean => !this.#isClosed && caller?.cancelled !== true;
    const forget = (): boolean => this.#requests.delete(shouldContinue);
    this.#requests.add(shouldContinue);
    const result = this.#queue.run(() => (shouldContinue() ? work(shouldContinue) : undefined));
    result.then(forget, forget);
    return (await result) ?? (this.#isClosed ? closing() : cancelled());
  }

  checkInvariants(): void {
    assert(
      this.#requests.size <= HASH_REQUESTS_MAX,
      'hash requests must not exceed HASH_REQUESTS_MAX',
    );
    assert(
      this.#compactionHashes.length <= COMPACTION_HASHES_MAX,
      'cached hashes must not exceed COMPACTION_HASHES_MAX',
    );
    let last = -Infinity;
    for (const { revision } of this.#compactionHashes) {
      assert(revision > last, 'cached hashes must be in order of their compact revisions');
      last = revision;
    }
  }
}

function closing(): MvccError {
  return new MvccError('MVCC_CLOSED', 'the store is closing');
}
