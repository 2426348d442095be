/** The interfaces between the store, the lessor and the watch hub. The server connects them. */
import type { Chunks } from '../base/chunks.ts';
import type { LeaseId, Revision } from '../base/ids.ts';
import type { RangeResponse } from '../pb/index.ts';
import type { KeySpan } from './key-index.ts';

/** The lessor, as the store sees it. A key has at most one lease. */
export interface LeaseAttacher {
  exists(lease: LeaseId): boolean;
  /**
   * Attaches `key`, which has `slot` in the index, to `lease`, which exists, and detaches it from any
   * other. The store detaches a key when it deletes it, so before its slot is reused.
   */
  attach(lease: LeaseId, slot: number, key: Uint8Array): void;
  /** Does nothing for a key without a lease. */
  detach(slot: number): void;
  /** The lease to which the key is attached; 0 if there is none. */
  leaseOf(slot: number): LeaseId;
}

/** The client of a read. The read stops if it cancels, and is subject to `ResponseRoom`. */
export interface Caller {
  readonly cancelled: boolean;
  /** Set by a caller that decodes the rows, so that they must stay in memory. */
  readonly readsRows?: boolean;
  /** Keys that it must not find. */
  readonly hidden?: KeySpan | undefined;
  /** Takes the rows of a long range while it is read. The range's result then has only the rest. */
  readonly outlet?: RangeOutlet | undefined;
}

/** A range's response without its rows. `rowBytes` is their length, as fields of the response. */
export type RangeOutline = Omit<RangeResponse, 'kvs'> & { readonly rowBytes: number };

/** Its methods neither throw nor reject. */
export interface RangeOutlet {
  /** Precedes the first `send`. Returns false if the response will not be sent. */
  begin(outline: RangeOutline): boolean;
  /** Takes rows with their pages. Resolves to true once the client has read them, or to false if it stalls. */
  send(rows: Chunks): Promise<boolean>;
  /** How long `send` has waited for the client. */
  readonly waitedMs: number;
}

/** One changed key. Unless it is staged, the bytes never change, but may keep a larger buffer alive. */
export interface Change {
  readonly type: 'put' | 'delete';
  readonly key: Uint8Array;
  /** Encoded mvccpb.KeyValue; of a delete: key and mod_revision only. */
  readonly kv: Uint8Array;
  /** The encoded previous KeyValue, if there was one and `interest` requested it. */
  readonly prevKv: Uint8Array | undefined;
}

/** What the watch hub needs for a change to a key. */
export type Interest = 'none' | 'event' | 'event-with-prev';

/** The watch hub, as the store sees it. */
export interface ChangeSink {
  /** Called before each key changes, so that no event is built for an unwatched key. */
  interest(key: Uint8Array): Interest;
  /**
   * Called with the changes so far each time a write yields, and from then on also in between. They
   * are delivered together with the remaining changes, which are passed to {@link committed}. Their
   * `prevKv` is lent for the call.
   */
  stage(revision: Revision, changes: readonly Change[]): void;
  /**
   * Called once for each new revision, in order, when all its changes are visible to reads;
   * `changes` holds those for which `interest` was not `none`, in sub-revision order, and may be
   * empty.
   */
  committed(revision: Revision, changes: readonly Change[]): void;
  /** The compact revision has advanced to `revision`. */
  compacted(revision: Revision): void;
}

/** One stored revision of a key. */
export interface HistoryRow {
  readonly main: Revision;
  readonly sub: number;
  readonly tombstone: boolean;
  /** Encoded KeyValue as stored (a tombstone holds the key alone). */
  readonly kv: Uint8Array;
}

/** A revision with more changes is read from history, and prepared for watchers, in slices. */
export const LONG_REVISION_ROWS = 4096;

/** The store, as the watch hub uses it to catch up unsynced watchers. */
export interface History {
  readonly currentRevision: Revision;
  readonly compactRevision: Revision;
  /**
   * The changes with a revision in [from, to], in order. Stops after the revision at which their
   * values reach `bytesMax`. Also stops after {@link LONG_REVISION_ROWS} rows of one revision; pass
   * `fromSub` to resume there. Returns synchronously if all changes are in memory.
   */
  changes(
    from: Revision,
    to: Revision,
    bytesMax: number,
    fromSub?: number,
  ): HistoryRow[] | Promise<HistoryRow[]>;
  /**
   * The encoded KeyValue of each key at its given revision; undefined if the key did not exist or
   * the revision is compacted. May return only the first values, once those reach `bytesMax`.
   * Returns synchronously if all values are in memory.
   */
  valuesAt(
    lookups: readonly { key: Uint8Array; revision: Revision }[],
    bytesMax?: number,
  ): (Uint8Array | undefined)[] | Promise<(Uint8Array | undefined)[]>;
  /**
   * A revision r in [from, currentRevision + 1] such that no key of `keys` changed in [from, r).
   * It reads no rows, and returns `from` if that is compacted or a better result would be costly.
   */
  unchangedUntil(keys: Uint8Array | KeySpan, from: Revision): Revision;
  /** Resolves in a later turn. */
  yieldTurn(): Promise<void>;
}
