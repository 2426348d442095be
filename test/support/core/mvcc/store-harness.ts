/** A store on the in-memory backend, with a log of applied entries that a restart replays. */

import { assert } from '../../../../src/base/assert.ts';
import { fromLatin1, latin1 } from '../../../../src/base/bytes.ts';
import { runSteps, type Steps } from '../../../../src/base/steps.ts';
import { loadMeta } from '../../../../src/mvcc/backend/meta.ts';
import type { OrMvccError } from '../../../../src/mvcc/errors.ts';
import { KeyIndex } from '../../../../src/mvcc/key-index.ts';
import type { Change, ChangeSink, Interest, LeaseAttacher } from '../../../../src/mvcc/ports.ts';
import { RangeBudget } from '../../../../src/mvcc/range/range-budget.ts';
import { type ResponseRoom, unlimitedRoom } from '../../../../src/mvcc/response-room.ts';
import type { RestoreProgress } from '../../../../src/mvcc/restore.ts';
import { Store } from '../../../../src/mvcc/store.ts';
import {
  type CompactionObserver,
  STORE_OPTIONS_DEFAULT,
  type StoreOptions,
} from '../../../../src/mvcc/store-ports.ts';
import { ValueCache } from '../../../../src/mvcc/value-cache.ts';
import { WriteBuffer, type WriteBufferBounds } from '../../../../src/mvcc/write-buffer.ts';
import {
  CompactionRequest,
  type CompactionResponse,
  DeleteRangeRequest,
  type DeleteRangeResponse,
  PutRequest,
  type PutResponse,
  TxnRequest,
  type TxnResponse,
} from '../../../../src/pb/index.ts';
import { MemoryBackend, type MemoryBackendDisk } from '../../../sim/memory-backend.ts';

const UNMEASURED: CompactionObserver = {
  began: () => undefined,
  slice: (_part, work) => work(),
  ended: () => undefined,
};

/** Leases that always exist. */
export const LEASES: readonly bigint[] = [1n, 2n, 7n, -3n];

export class FakeLessor implements LeaseAttacher {
  /** Lease of each attached key. */
  readonly attached = new Map<string, bigint>();
  readonly #index: KeyIndex;

  constructor(index: KeyIndex) {
    this.#index = index;
  }

  exists(lease: bigint): boolean {
    return LEASES.includes(lease);
  }

  attach(lease: bigint, slot: number, key: Uint8Array): void {
    assert(latin1(this.#index.key(slot)) === latin1(key), 'the slot is that of the key');
    assert(this.exists(lease), 'only an existing lease is attached');
    this.attached.set(latin1(key), lease);
  }

  leaseOf(slot: number): bigint {
    return this.attached.get(latin1(this.#index.key(slot))) ?? 0n;
  }

  detach(slot: number): void {
    this.attached.delete(latin1(this.#index.key(slot)));
  }
}

export class RecordingSink implements ChangeSink {
  /** The interest for each key; `event-with-prev` by default. */
  readonly interests = new Map<string, Interest>();
  readonly commits: { revision: number; changes: readonly Change[] }[] = [];
  readonly floors: number[] = [];
  readonly #staged: Change[] = [];

  interest(key: Uint8Array): Interest {
    return this.interests.get(latin1(key)) ?? 'event-with-prev';
  }

  stage(_revision: number, changes: readonly Change[]): void {
    for (const change of changes) this.#staged.push({ ...change, prevKv: change.prevKv?.slice() });
  }

  committed(revision: number, changes: readonly Change[]): void {
    this.commits.push({ revision, changes: [...this.#staged.splice(0), ...changes] });
  }

  compacted(revision: number): void {
    this.floors.push(revision);
  }
}

/** Pauses that a test releases one by one, or that complete after a turn of the event loop. */
export class Turns {
  readonly #waiting: (() => void)[] = [];
  #isManual = false;

  get waiting(): number {
    return this.#waiting.length;
  }

  hold(): void {
    this.#isManual = true;
  }

  /** Releases all waiters, and stops holding new ones. */
  release(): void {
    this.#isManual = false;
    for (const resume of this.#waiting.splice(0)) resume();
  }

  /** Releases the oldest waiter, and lets it run until it blocks again. */
  async step(): Promise<void> {
    this.#waiting.shift()?.();
    await turn();
  }

  /** Releases only the newest waiter. */
  async stepNewest(): Promise<void> {
    this.#waiting.pop()?.();
    await turn();
  }

  readonly next = (): Promise<void> =>
    this.#isManual ? new Promise((resolve) => this.#waiting.push(resolve)) : turn();
}

/** One turn of the event loop. */
export function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

export type Entry =
  | { readonly put: PutRequest }
  | { readonly deleteRange: DeleteRangeRequest }
  | { readonly txn: TxnRequest }
  | { readonly compact: CompactionRequest }
  | { readonly deleteKeys: readonly Uint8Array[] };

export type EntryOutcome =
  OrMvccError<PutResponse | DeleteRangeResponse | TxnResponse | CompactionResponse> | number;

export interface HarnessOptions {
  readonly store?: Partial<StoreOptions>;
  /** Bytes of the cache of newest values. */
  readonly valueBytesMax?: number;
  readonly buffer?: WriteBufferBounds;
  readonly compactionObserver?: CompactionObserver;
  readonly responses?: Partial<ResponseRoom>;
  /** The budget for pages, and that for lists. */
  readonly rangeBytesMax?: number;
}

/** The smallest cache there can be: a few rows, so that most reads miss it. */
export const VALUE_BYTES_TINY = 4 * 256;
const SLAB_BYTES = 256;

/** The objects that a restart recreates. */
interface Incarnation {
  readonly backend: MemoryBackend;
  readonly buffer: WriteBuffer;
  readonly index: KeyIndex;
  readonly values: ValueCache;
  readonly lessor: FakeLessor;
  readonly sink: RecordingSink;
  readonly turns: Turns;
  readonly responses: ResponseRoom;
  readonly store: Store;
  readonly progress: readonly RestoreProgress[];
}

export class StoreHarness {
  /** Applied entries; the raft index of the first is 1. */
  readonly log: Entry[] = [];
  readonly fatal: unknown[] = [];
  readonly #options: HarnessOptions;
  /** Backends that have crashed. Whatever a store still does on them is ignored. */
  readonly #crashed = new Set<MemoryBackend>();
  #now: Incarnation | undefined;

  private constructor(options: HarnessOptions) {
    this.#options = options;
  }

  static async open(options: HarnessOptions = {}, disk?: MemoryBackendDisk): Promise<StoreHarness> {
    const harness = new StoreHarness(options);
    await harness.#start(disk);
    return harness;
  }

  get now(): Incarnation {
    assert(this.#now !== undefined, 'the store is open');
    return this.#now;
  }

  get store(): Store {
    return this.now.store;
  }

  /** The bytes that ranges in progress hold. */
  get rangeBytes(): number {
    const { pages, lists } = this.now.responses;
    return pages.bytes + lists.bytes;
  }

  async #start(disk?: MemoryBackendDisk): Promise<void> {
    const backend = await MemoryBackend.open(disk);
    const meta = await loadMeta(backend);
    const options = this.#options;
    const buffer = new WriteBuffer(meta, backend, options.buffer);
    const index = new KeyIndex({ slabBytes: 1024 });
    const values = new ValueCache({
      bytesMax: options.valueBytesMax ?? 64 * SLAB_BYTES,
      slabBytes: SLAB_BYTES,
    });
    const lessor = new FakeLessor(index);
    const sink = new RecordingSink();
    const turns = new Turns();
    const progress: RestoreProgress[] = [];
    const budget = () => new RangeBudget(options.rangeBytesMax ?? Infinity);
    const responses = {
      ...unlimitedRoom(),
      pages: budget(),
      lists: budget(),
      ...options.responses,
    };
    const store = await Store.restore(
      { ...STORE_OPTIONS_DEFAULT, ...options.store },
      {
        backend,
        buffer,
        index,
        values,
        sink,
        leases: lessor,
        responses,
        yieldTurn: turns.next,
        compactionPause: turns.next,
        fatal: (error) => {
          if (!this.#crashed.has(backend)) this.fatal.push(error);
        },
        compactionObserver: options.compactionObserver ?? UNMEASURED,
      },
      { meta, onProgress: (step) => progress.push(step) },
    );
    this.#now = { backend, buffer, index, values, lessor, sink, turns, responses, store, progress };
    for (const entry of this.log.slice(meta.consistentIndex)) this.#applyToStore(entry);
  }

  apply(entry: Entry): EntryOutcome {
    this.log.push(entry);
    return this.#applyToStore(entry);
  }

  /** Applies an entry as a member does, and checks that it does not block (MVCC-I12). */
  async applyFetching(entry: Entry): Promise<EntryOutcome> {
    const { store, buffer, backend } = this.now;
    const { blockingReads } = backend;
    this.log.push(entry);
    const steps = stepsOf(store, entry);
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) await store.fetchWanted();
    buffer.setApplied(buffer.appliedIndex + 1, 1);
    assert(backend.blockingReads === blockingReads, 'no read blocks');
    return step.value;
  }

  #applyToStore(entry: Entry): EntryOutcome {
    const { store, buffer } = this.now;
    const outcome = runSteps(stepsOf(store, entry));
    buffer.setApplied(buffer.appliedIndex + 1, 1);
    return outcome;
  }

  put(key: string, value: string, more: Partial<PutRequest> = {}): OrMvccError<PutResponse> {
    const put = PutRequest.create({ key: fromLatin1(key), value: fromLatin1(value), ...more });
    return this.apply({ put }) as OrMvccError<PutResponse>;
  }

  delete(key: string, rangeEnd = '', prevKv = false): DeleteRangeResponse {
    const deleteRange = DeleteRangeRequest.create({
      key: fromLatin1(key),
      rangeEnd: fromLatin1(rangeEnd),
      prevKv,
    });
    return this.apply({ deleteRange }) as DeleteRangeResponse;
  }

  txn(request: Partial<TxnRequest>): OrMvccError<TxnResponse> {
    return this.apply({ txn: TxnRequest.create(request) }) as OrMvccError<TxnResponse>;
  }

  compact(revision: number): OrMvccError<CompactionResponse> {
    const compact = CompactionRequest.create({ revision });
    return this.apply({ compact }) as OrMvccError<CompactionResponse>;
  }

  /** Crashes immediately, then restarts from the disk and replays the applied entries. */
  async restart(): Promise<void> {
    const { backend } = this.now;
    this.#crashed.add(backend);
    await this.#start(backend.crash());
  }

  /** Closes the store at the end of a test, and checks that it stayed consistent. */
  async close(): Promise<void> {
    this.now.turns.release();
    this.store.checkInvariants();
    await this.store.close();
    assert(this.fatal.length === 0, 'no background job failed');
    await this.now.backend.close();
  }
}

function* stepsOf(store: Store, entry: Entry): Steps<EntryOutcome> {
  if ('put' in entry) {
    const result = store.put(entry.put);
    return 'next' in result ? yield* result : result;
  }
  if ('deleteRange' in entry) return yield* store.deleteRange(entry.deleteRange);
  if ('txn' in entry) return yield* store.txn(entry.txn);
  if ('compact' in entry) return store.compact(entry.compact);
  return yield* store.deleteKeys(entry.deleteKeys);
}
