/** The ports between store, lessor and watch hub; the server plugs them together. */
import type { LeaseId, Revision } from '../base/ids.ts';
import type { Spool } from '../base/spool.ts';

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
}

/** The client of a read. Its read stops when it is cancelled, and waits for {@link ResponseRoom}. */
export interface Caller {
  readonly cancelled: boolean;
  /** Set by a caller that decodes the rows, so that they must not be spooled. */
  readonly readsRows?: boolean;
}

/** The memory for responses that clients have not read yet. */
export interface ResponseRoom {
  /** Whether a response of `bytes` may be sent now. */
  hasRoomFor(bytes: number): boolean;
  /** Resolves when a response of `bytes` may be sent, or when `isAbandoned` returns true. */
  wait(bytes: number, isAbandoned: () => boolean): Promise<void>;
  /** A new spool, for a response that may become long. Without it, responses stay in memory. */
  readonly spool?: (() => Spool) | undefined;
}

/** One changed key. The bytes never change, but may keep a larger buffer alive. */
export interface Change {
  readonly type: 'put' | 'delete';
  readonly key: Uint8Array;
  /** Encoded mvccpb.KeyValue; of a delete: key and mod_revision only. */
  readonly kv: Uint8Array;
  /** Encoded former KeyValue, if there was one and `interest` asked for it. */
  readonly prevKv: Uint8Array | undefined;
}

/** How much of a change the watch hub wants to be told. */
export type Interest = 'none' | 'event' | 'event-with-prev';

/** The watch hub, as the store sees it. */
export interface ChangeSink {
  /** Asked for each key about to change, so that nothing is built for events nobody reads. */
  interest(key: Uint8Array): Interest;
  /**
   * Called with the changes so far, each time a write yields its turn. They are delivered with the
   * rest, which {@link committed} brings.
   */
  stage(revision: Revision, changes: readonly Change[]): void;
  /**
   * Called once for each new revision, in order, when all its changes are visible to reads;
   * `changes` holds those that met interest, in sub-revision order, and may be empty.
   */
  committed(revision: Revision, changes: readonly Change[]): void;
  /** The store now refuses revisions below `revision`. */
  compacted(revision: Revision): void;
}

/** One stored change as history keeps it. */
export interface HistoryRow {
  readonly main: Revision;
  readonly sub: number;
  readonly tombstone: boolean;
  /** Encoded KeyValue as stored (a tombstone holds the key alone). */
  readonly kv: Uint8Array;
}

/** A revision with more changes is read from history, and prepared for watchers, in slices. */
export const LONG_REVISION_ROWS = 4096;

/** The store, as the watch hub sees it when it brings late watchers up to date. */
export interface History {
  readonly currentRevision: Revision;
  readonly compactRevision: Revision;
  /**
   * All changes with revision in [from, to], in order; when `bytesMax` of their values have come,
   * it ends after the revision that brought them. It also ends after {@link LONG_REVISION_ROWS} rows of
   * one revision; `fromSub` continues there. Returns no promise if all of them are still in memory.
   */
  changes(
    from: Revision,
    to: Revision,
    bytesMax: number,
    fromSub?: number,
  ): HistoryRow[] | Promise<HistoryRow[]>;
  /**
   * Encoded KeyValue of each key as of the revision beside it, undefined where it had none or
   * history was compacted away. Answers at once when all are in memory.
   */
  valuesAt(
    lookups: readonly { key: Uint8Array; revision: Revision }[],
  ): (Uint8Array | undefined)[] | Promise<(Uint8Array | undefined)[]>;
  /** Resolves in a later turn. */
  yieldTurn(): Promise<void>;
}
