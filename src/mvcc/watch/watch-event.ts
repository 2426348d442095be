import { briefBytes } from '../../base/byte-arena.ts';
import type { Revision } from '../../base/ids.ts';
import { Event, EventType, KeyValue, type Writer } from '../../pb/index.ts';
import type { Change, HistoryRow } from '../ports.ts';

/** The type, and the tags and lengths of an Event and its two KeyValues. */
const FRAMING_BYTES_MAX = 20;

/** A change to one key, as delivered to watchers. */
export class WatchEvent {
  readonly revision: Revision;
  readonly isDelete: boolean;
  /** Encoded KeyValue; of a delete: key and mod_revision. */
  readonly kv: Uint8Array;
  readonly #prevKv: Uint8Array | undefined;

  constructor(revision: Revision, change: Omit<Change, 'key'>) {
    this.revision = revision;
    this.isDelete = change.type === 'delete';
    this.kv = change.kv;
    this.#prevKv = change.prevKv;
  }

  /** The event for a stored row. It copies the row, which would keep a whole read in memory. */
  static fromHistory(row: HistoryRow, key: Uint8Array, prevKv: Uint8Array | undefined): WatchEvent {
    // A stored tombstone has only the key, but a delete event also carries mod_revision.
    const kv = row.tombstone
      ? KeyValue.encode(KeyValue.create({ key, modRevision: row.main }))
      : briefBytes.copy(row.kv);
    return new WatchEvent(row.main, { type: row.tombstone ? 'delete' : 'put', kv, prevKv });
  }

  /** Bytes of its keys and values. */
  get bytes(): number {
    return this.kv.length + (this.#prevKv?.length ?? 0);
  }

  /** An upper bound for its field in a WatchResponse. */
  bytesMax(withPrevKv: boolean): number {
    return (withPrevKv ? this.bytes : this.kv.length) + FRAMING_BYTES_MAX;
  }

  /** Writes the Event; `withPrevKv` makes no difference when there is no previous value. */
  write(writer: Writer, withPrevKv: boolean): void {
    Event.write(this.#message(withPrevKv), writer);
  }

  encoded(withPrevKv: boolean): Uint8Array {
    return Event.encode(this.#message(withPrevKv));
  }

  #message(withPrevKv: boolean): Event {
    const type = this.isDelete ? EventType.DELETE : EventType.PUT;
    return { type, kv: this.kv, prevKv: withPrevKv ? this.#prevKv : undefined };
  }
}
