/**
 * The store's KV hashes: computed on request for any readable revision, and recorded during each
 * compaction, so that members can compare them after the rows are gone.
 */
import { assert } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import type { BackendView } from '../../base/ports/backend.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import { cancelled, MvccError, type OrMvccError } from '../errors.ts';
import type { Caller } from '../ports.ts';
import { checkReadable, type RevisionState } from '../revision-state.ts';
import type { StorePorts, StoreTask } from '../store-ports.ts';
import { KeptRows } from './kept-rows.ts';
import type { HashSpan } from './kv-hash.ts';
import { type KnownRows, SpanScan } from './span-scan.ts';
import { hashState } from './state-hash.ts';
import type { Stretches } from './stretches.ts';
import { SupersededFilter } from './superseded-filter.ts';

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

/** The compactor, as a hash sees it. */
interface Compactions {
  readonly task: StoreTask | undefined;
  readonly stretches: Stretches | undefined;
}

export class Hashes {
  readonly #ports: StorePorts;
  readonly #revisions: RevisionState;
  /** Hashes of the last compactions, by ascending revision. */
  readonly #compactionHashes: LocalHash[] = [];
  /** Compactions above this revision wait for the scan in progress. */
  #readRevision = Infinity;
  /** For each queued or running request: whether it should continue. */
  readonly #requests = new Set<() => boolean>();
  readonly #queue = new SerialQueue();
  readonly #compactor: () => Compactions;
  /** The rows above its compact revision that the last HashKV has covered. They never change. */
  #recent: KnownRows | undefined;
  #isClosed = false;

  constructor(ports: StorePorts, revisions: RevisionState, compactor: () => Compactions) {
    this.#compactor = compactor;
    this.#ports = ports;
    this.#revisions = revisions;
  }

  /**
   * The hash at `revision` (0: the current revision). Uses the stored hash of a compaction at
   * exactly that revision, even if it has since been compacted; otherwise scans, in the
   * background, the rows of which no CRC is remembered.
   */
  async atRevision(revision: Revision, caller?: Caller): Promise<OrMvccError<StoreHash>> {
    const stored = this.#compactionHashes.find((hash) => hash.revision === revision);
    if (stored === undefined) return this.#request(revision, true, caller);
    return { ...stored, currentRevision: this.#revisions.current };
  }

  /** Reads and hashes the rows as they are now, even if a hash or a CRC of them is remembered. */
  byScan(revision: Revision): Promise<OrMvccError<StoreHash>> {
    return this.#request(revision, false, undefined);
  }

  async #request(
    revision: Revision,
    usesMemory: boolean,
    caller: Caller | undefined,
  ): Promise<OrMvccError<StoreHash>> {
    return (
      this.#checkRevision(revision) ??
      this.#enqueue(caller, (nextSlice) => this.#hashAt(revision, usesMemory, nextSlice))
    );
  }

  /** The hash of all buckets, including everything applied so far. */
  async ofState(caller?: Caller): Promise<OrMvccError<number>> {
    return this.#enqueue(caller, async (nextSlice) => {
      await this.#ports.buffer.flush();
      const view = this.#ports.backend.view();
      try {
        return await hashState(this.#ports.backend, view, nextSlice);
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
    // In a request, 0 means the current revision. etcd responds with this hash, which covers no row.
    if (hash.revision === 0) return;
    this.#compactionHashes.push(hash);
    if (this.#compactionHashes.length > COMPACTION_HASHES_MAX) this.#compactionHashes.shift();
  }

  /** Whether a scan at a revision below `compactRev` is in progress. No new one can start. */
  hasReadBelow(compactRev: Revision): boolean {
    return this.#readRevision < compactRev;
  }

  /** Fails all requests with MVCC_CLOSED, a running scan after its slice, and waits for them. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#queue.settled();
  }

  async #hashAt(
    revision: Revision,
    usesMemory: boolean,
    nextSlice: () => Promise<boolean>,
  ): Promise<OrMvccError<StoreHash> | undefined> {
    // A compaction may have been applied while the request was queued.
    const error = this.#checkRevision(revision);
    if (error !== undefined) return error;
    const { backend, buffer } = this.#ports;
    const { current, compact } = this.#revisions;
    const span = { compactRevision: compact, revision: revision === 0 ? current : revision };
    let view: BackendView | undefined;
    try {
      // No later compaction may begin before the view exists.
      this.#readRevision = compact;
      const { kept, live } = await this.#askIndex(span, usesMemory, nextSlice);
      // The backend then has the whole span, and no row that a compaction has deleted.
      await buffer.flush();
      view = backend.view();
      this.#readRevision = span.revision;
      const scan = new SpanScan(span, { backend, view, kept, nextSlice });
      if (!(await scan.run(live, usesMemory ? this.#recent : undefined))) return undefined;
      if (usesMemory) this.#recent = scan.recent ?? this.#recent;
      const { value, isComparable } = scan.hash;
      return { ...span, hash: value, currentRevision: current, isComparable };
    } finally {
      this.#readRevision = Infinity;
      await view?.close();
    }
  }

  /** Finds which rows are live at the span's revision, and of which of those the CRC is known. */
  async #askIndex(
    { compactRevision, revision }: HashSpan,
    usesMemory: boolean,
    nextSlice: () => Promise<boolean>,
  ): Promise<{ readonly kept: KeptRows; readonly live: readonly KnownRows[] }> {
    const { index } = this.#ports;
    const compactor = this.#compactor();
    const stretches = usesMemory && revision >= compactRevision ? compactor.stretches : undefined;
    const changed = new Set(index.keylessRevisions.map((main) => stretches?.stretchOf(main)));
    // During a compaction, the backend has rows that the index has already dropped.
    const superseded =
      compactRevision < 0 || compactor.task !== undefined
        ? undefined
        : await SupersededFilter.of(index, revision, nextSlice, (main) =>
            changed.add(stretches?.stretchOf(main)),
          );
    const kept = new KeptRows(index, revision, superseded);
    const steps = superseded && stretches?.sumIntactRuns(changed);
    for (let step = steps?.next(); step !== undefined; step = steps?.next()) {
      if (step.done === true) return { kept, live: step.value };
      if (!(await nextSlice())) break;
    }
    return { kept, live: [] };
  }

  /** The error if `revision` cannot be hashed. As in etcd, negative revisions are accepted. */
  #checkRevision(revision: Revision): MvccError | undefined {
    if (this.#isClosed) return closing();
    return revision > 0 ? checkReadable(revision, this.#revisions) : undefined;
  }

  /** Runs requests one at a time, to limit their disk load. `work` yields undefined if it stops early. */
  async #enqueue<T>(
    caller: Caller | undefined,
    work: (nextSlice: () => Promise<boolean>) => Promise<OrMvccError<T> | undefined>,
  ): Promise<OrMvccError<T>> {
    for (const request of this.#requests) if (!request()) this.#requests.delete(request);
    if (this.#requests.size >= HASH_REQUESTS_MAX) {
      return new MvccError('MVCC_TOO_MANY_READS', 'too many requests for a hash');
    }
    const shouldContinue = (): boolean => !this.#isClosed && caller?.cancelled !== true;
    const forget = (): boolean => this.#requests.delete(shouldContinue);
    this.#requests.add(shouldContinue);
    const nextSlice = (): Promise<boolean> => this.#ports.yieldTurn().then(shouldContinue);
    const result = this.#queue.run(() => (shouldContinue() ? work(nextSlice) : undefined));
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
