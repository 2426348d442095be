/** Generates the requests of the KV service, in every shape that the checkers can verify. */
import type {
  Compare,
  DeleteRequest,
  KeyRequest,
  PutRequest,
  RangeOptions,
  RangeRequest,
  Request,
  Span,
} from '../check/history.ts';
import { oneKey } from '../check/span.ts';
import type { SeededRandom } from '../seeded-random.ts';
import { SHARED_KEYS, type WorkloadState } from './workload-state.ts';

/** A compaction leaves fewer revisions than one of these. The lowest overtakes reads in progress. */
const KEPT_REVISIONS = [3, 60, 60];
const ORDERED_FIELDS = ['value', 'version', 'createRevision', 'modRevision'] as const;
const FILTERS = [
  'minModRevision',
  'maxModRevision',
  'minCreateRevision',
  'maxCreateRevision',
] as const;
const MISSING_ROW = { value: '', version: 0, createRevision: 0, modRevision: 0, lease: 0n };

/** Each public method is one kind of request in a client's mix. */
export class KvDraws {
  readonly #random: SeededRandom;
  readonly #state: WorkloadState;

  constructor(random: SeededRandom, state: WorkloadState) {
    this.#random = random;
    this.#state = state;
  }

  put(): Request {
    const put = this.#put(this.#key());
    if (this.#random.chance(50)) return { ...put, keeps: 'value', value: '' };
    return this.#random.chance(50) ? { ...put, keeps: 'lease', lease: 0n } : put;
  }

  delete(): Request {
    return this.#delete(this.#span());
  }

  read(): Request {
    return this.#rangeOrStream(0, false);
  }

  serializableRead(): Request {
    return this.#rangeOrStream(0, true);
  }

  oldRead(): Request {
    return this.#rangeOrStream(this.#oldRevision(), this.#random.chance(500));
  }

  /** It bypasses the raft log, and must see one revision however long its parts take. */
  readTxn(): Request {
    const random = this.#random;
    const isSerializable = random.chance(200);
    const branch = (): KeyRequest[] =>
      Array.from({ length: 1 + random.below(4) }, () => this.#txnRange(isSerializable));
    const compares = Array.from({ length: random.below(3) }, () => this.#compare(this.#key()));
    return { kind: 'txn', compares, success: branch(), failure: branch() };
  }

  /** Compares what was seen of some keys, changes them, and may read before or after that. */
  txn(): Request {
    const random = this.#random;
    const keys = random.shuffle(this.#state.keys).slice(0, 2);
    const write = (key: string): KeyRequest =>
      random.chance(250) ? this.#delete(oneKey(key)) : this.#put(key);
    const writes = (): KeyRequest[] =>
      random.chance(50) ? [this.#delete(this.#longSpan())] : keys.slice(random.below(2)).map(write);
    const reads = (): KeyRequest[] => keys.map(() => this.#txnRange(false));
    return {
      kind: 'txn',
      compares: keys.slice(random.below(3)).map((key) => this.#compare(key)),
      success: random.shuffle([...writes(), ...(random.chance(250) ? reads() : [])]),
      failure: random.chance(333) ? writes() : reads(),
      isNested: random.chance(100),
    };
  }

  compact(): Request {
    const [random, state] = [this.#random, this.#state];
    if (!state.allowsCompactions) return this.txn();
    const revision = Math.max(1, state.revision - random.below(random.pick(KEPT_REVISIONS)));
    state.compacted = Math.max(state.compacted, revision);
    return { kind: 'compact', revision, isPhysical: random.chance(200) };
  }

  #put(key: string): PutRequest {
    const [random, state] = [this.#random, this.#state];
    const lease = state.leases.length > 0 && random.chance(200) ? random.pick(state.leases) : 0n;
    return {
      kind: 'put',
      key,
      value: state.freshValue(),
      lease,
      omitsPrevious: random.chance(500),
    };
  }

  #delete(span: Span): DeleteRequest {
    return { kind: 'delete', span, omitsPrevious: this.#random.chance(500) };
  }

  #rangeOrStream(revision: number, isSerializable: boolean): RangeRequest {
    if (!this.#random.chance(50)) return this.#range(revision, isSerializable);
    const [span, options] = [this.#longSpan(), this.#streamOptions()];
    return { kind: 'range', span, revision, isSerializable, options, isStream: true };
  }

  #txnRange(isSerializable: boolean): RangeRequest {
    return this.#range(this.#random.chance(100) ? this.#oldRevision() : 0, isSerializable);
  }

  #range(revision: number, isSerializable: boolean): RangeRequest {
    const random = this.#random;
    const plain = { kind: 'range', span: this.#span(), revision, isSerializable } as const;
    if (!random.chance(150)) return plain;
    const target = random.pick(['key', ...ORDERED_FIELDS] as const);
    const options = {
      ...this.#streamOptions(),
      ...(random.chance(500) && { sort: { target, isDescending: random.chance(500) } }),
      ...(random.chance(300) && { [random.pick(FILTERS)]: this.#oldRevision() }),
    };
    return { ...plain, span: random.chance(800) ? this.#longSpan() : plain.span, options };
  }

  /** The options that RangeStream accepts too. */
  #streamOptions(): RangeOptions {
    const random = this.#random;
    return {
      keysOnly: random.chance(300),
      countOnly: random.chance(100),
      ...(random.chance(500) && { limit: 1 + random.below(4) }),
    };
  }

  #compare(key: string): Compare {
    const random = this.#random;
    // Only a compare of the value can make a txn wait for the disk, so it is drawn more often.
    const target = random.pick([...ORDERED_FIELDS, 'value', 'lease'] as const);
    return {
      key,
      target,
      relation: random.chance(800) ? '=' : random.pick(['!=', '<', '>'] as const),
      operand: (this.#state.seen.get(key) ?? MISSING_ROW)[target],
      ...(random.chance(150) && {
        end: SHARED_KEYS.end,
        relation: random.pick(['!=', '<', '>'] as const),
      }),
    };
  }

  #key(): string {
    return this.#random.pick(this.#state.keys);
  }

  #span(): Span {
    return this.#random.chance(800) ? oneKey(this.#key()) : this.#longSpan();
  }

  #longSpan(): Span {
    const from = this.#key();
    const end = String.fromCharCode(from.charCodeAt(0) + 3);
    return this.#random.chance(500) ? SHARED_KEYS : { from, end };
  }

  #oldRevision(): number {
    return Math.max(1, this.#state.revision - this.#random.below(30));
  }
}
