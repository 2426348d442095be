/**
 * The writes of one applied entry: they share the next main revision and take sub-revisions
 * 0, 1, 2… in order. Each is visible in the index as soon as it is made; the store's revision
 * moves at the end, so that no reader ever sees half of it.
 */
import { assert, defined } from '../../base/assert.ts';
import { briefBytes, retained } from '../../base/byte-arena.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { LeaseId, Revision } from '../../base/ids.ts';
import type { OwnedBytes } from '../../base/owned-bytes.ts';
import { encodeBrief, KeyValue, Writer } from '../../pb/index.ts';
import { storedKey } from '../backend/stored-key.ts';
import { NO_SLOT, type Slot } from '../key-index.ts';
import type { Change } from '../ports.ts';
import type { RevisionState } from '../revision-state.ts';
import type { SharedRowsWriter } from '../shared-rows.ts';
import type { StorePorts } from '../store-ports.ts';
import type { PreviousValues } from './previous-values.ts';

/** A put, as it will be stored. */
export interface NewValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: LeaseId;
}

/** The result of an operation that needs a value from the disk, and so has changed nothing. */
export const MISS: unique symbol = Symbol('miss');

const writer = new Writer();

/**
 * Encodes `kv` into a shared buffer, valid until the next call. The cache and write buffer copy it.
 */
function encodeToScratch(kv: KeyValue): Uint8Array {
  writer.reset();
  KeyValue.write(kv, writer);
  return writer.view();
}

export class WriteTxn {
  /** Bytes of the values that were read for compares, responses and events. */
  bytesRead = 0;
  /** Whether a client waits for the response. If not, nothing is read for it. */
  isAwaited = true;
  readonly #ports: StorePorts;
  readonly #previous: PreviousValues;
  readonly #revisions: RevisionState;
  readonly #shared: SharedRowsWriter | undefined;
  readonly #main: Revision;
  readonly #changes: Change[] = [];
  #nextSub = 0;

  constructor(
    ports: StorePorts,
    previous: PreviousValues,
    revisions: RevisionState,
    shared?: SharedRowsWriter,
  ) {
    this.#shared = shared;
    this.#ports = ports;
    this.#previous = previous;
    this.#revisions = revisions;
    this.#main = revisions.current + 1;
  }

  /** The revision that reads in this txn see. It advances with the txn's first write. */
  get revision(): Revision {
    return this.#nextSub > 0 ? this.#main : this.#main - 1;
  }

  /** Stores a put and attaches the key to its lease, if that still exists. */
  put(next: NewValue): typeof MISS | undefined {
    const { index, sink, values, buffer, leases } = this.#ports;
    const { key, lease } = next;
    const prevSlot = index.find(key);
    const existed = prevSlot !== NO_SLOT && index.isLive(prevSlot);
    const interest = sink.interest(key);
    const before = existed && interest === 'event-with-prev' ? this.#before(prevSlot) : undefined;
    if (before === MISS) return MISS;
    const sub = this.#nextSub++;
    const slot = index.put(key, this.#main, sub);
    const createRevision = index.createMain(slot);
    const kv = encodeToScratch({
      key,
      createRevision,
      modRevision: this.#main,
      version: index.version(slot),
      value: next.value,
      lease,
    });
    index.setRowBytes(slot, kv.length);
    const shared = values.written(slot, kv) ?? kv;
    buffer.putRevision({ main: this.#main, sub, tombstone: false, kv: shared });
    if (lease !== 0n && leases.exists(lease)) leases.attach(lease, slot, key);
    else if (existed) leases.detach(slot);
    this.#shared?.update(key, kv);
    if (interest !== 'none') {
      const prevKv = createRevision < this.#main ? before : undefined;
      this.#changes.push({ type: 'put', key, kv: briefBytes.copy(kv), prevKv });
    }
    return undefined;
  }

  /**
   * Deletes the key of a live slot. With `isInRun`, nothing but further deletes may follow until
   * {@link stage} or {@link suspend}. Deletes overwrite no row, so the events of a long write can then be
   * encoded straight from the cache.
   */
  delete(slot: Slot, isInRun = false): typeof MISS | undefined {
    const { index, sink, values, buffer, leases } = this.#ports;
    assert(index.isLive(slot), 'the key to delete must be live');
    const key = index.keyView(slot);
    const interest = sink.interest(key);
    const isLent = isInRun && this.#isStaging;
    const prevKv = interest === 'event-with-prev' ? this.#before(slot, isLent) : undefined;
    if (prevKv === MISS) return MISS;
    const sub = this.#nextSub++;
    index.tombstone(slot, this.#main, sub);
    values.remove(slot);
    this.#shared?.update(key, EMPTY_BYTES);
    const kv = encodeToScratch(KeyValue.create({ key }));
    index.setRowBytes(slot, kv.length);
    buffer.putRevision({ main: this.#main, sub, tombstone: true, kv });
    leases.detach(slot);
    if (interest !== 'none') {
      const event = encodeBrief(KeyValue, KeyValue.create({ key, modRevision: this.#main }));
      this.#changes.push({ type: 'delete', key: storedKey(event), kv: event, prevKv });
    }
    return undefined;
  }

  /**
   * The value before this txn, for an event's `prev_kv`. Earlier changes to the key in the same txn
   * are ignored.
   */
  #before(slot: Slot, isLent = false): Uint8Array | undefined | typeof MISS {
    const row = this.#read(slot, this.#main - 1);
    return isLent || row === undefined || row === MISS ? row : retained(row);
  }

  /** The newest value of a live slot. */
  value(slot: Slot): OwnedBytes | typeof MISS {
    const row = defined(this.#read(slot, this.#main), 'the key must be live');
    return row === MISS ? MISS : retained(row);
  }

  /** The key's lent row as of `revision`, if it has one. */
  #read(slot: Slot, revision: Revision): Uint8Array | undefined | typeof MISS {
    const at = this.#ports.index.at(slot, revision);
    if (at === undefined) return undefined;
    const row = this.#previous.row({ slot, main: at.main, sub: at.sub });
    this.bytesRead += row?.length ?? 0;
    return row ?? MISS;
  }

  /** Whether the txn has yielded after a change. The watch hub then encodes its changes at once. */
  get #isStaging(): boolean {
    return this.#revisions.isIndexAhead === true;
  }

  /** Ends a run of deletes. */
  stage(): void {
    if (this.#isStaging) this.#ports.sink.stage(this.#main, this.#changes.splice(0));
  }

  /**
   * To be called each time before the txn yields its turn. Until the commit,
   * its changes stay hidden from readers and watchers, and none of them is written to the backend.
   */
  suspend(): void {
    if (this.#nextSub === 0) return;
    this.#revisions.isIndexAhead = true;
    this.#ports.buffer.hold();
    this.stage();
  }

  /** Publishes the new revision, if anything changed. Returns the store's revision. */
  commit(): Revision {
    if (this.#nextSub === 0) return this.#revisions.current;
    assert(this.#revisions.current === this.#main - 1, 'write txns must not overlap');
    this.#revisions.current = this.#main;
    if (this.#isStaging) {
      this.#revisions.isIndexAhead = false;
      this.#ports.buffer.release();
    }
    this.#shared?.commit(this.#main);
    this.#ports.sink.committed(this.#main, this.#changes);
    return this.#main;
  }
}
