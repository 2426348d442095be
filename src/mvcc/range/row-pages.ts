/**
 * Rows of an answer as they go to the client: one behind the other in few pages, each a field `kvs`
 * of a RangeResponse. So an answer of any length is no more than a few objects, and is never put
 * together. A long row that lasts as it is stays where it is, between two pieces of a page.
 */
import { assert } from '../../base/assert.ts';
import { briefBytes } from '../../base/byte-arena.ts';
import { isLasting } from '../../base/byte-slabs.ts';
import { concatBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { isInMemory, type Part, type Spool, settleParts } from '../../base/spool.ts';
import { RangeResponse } from '../../pb/index.ts';
import { valueEnd, valueStart } from './value-field.ts';

/**
 * Bytes of a page: fewer than those of blocks that malloc takes from the system and gives back each
 * time, so that pages stay mapped.
 */
const PAGE_BYTES = 65_536;
/** Tag of field 2, `kvs`, which is delimited by its length. */
const KVS_TAG = 0x12;
/** Most bytes before a row: a tag, and the length of anything that fits a message. */
const PREFIX_BYTES_MAX = 6;
/** Up to so many bytes are copied one by one: that takes less time than making a view of them. */
const SHORT_BYTES = 64;

/** A response of up to this length is never spooled, and never waits for room in the client buffers. */
export const SHORT_RESPONSE_BYTES = 60_000;

export class RowPages {
  /** Rows added. */
  length = 0;
  /** Bytes of the rows, with what stands before each. */
  bytes = 0;
  /** Bytes of the rows that were given to a spool. */
  spooledBytes = 0;
  /** Those rows, which precede `#pieces`. */
  #spooled: Part[] | undefined;
  readonly #pieces: Uint8Array[] = [];
  #page: Uint8Array = EMPTY_BYTES;
  /** `[start, fill)` is the part of the page that is filled and not in `#pieces` yet. */
  #start = 0;
  #fill = 0;
  readonly #tag: number;

  /** With another `tag`, the rows are a field of another message, and {@link rows} finds none. */
  constructor(tag: number = KVS_TAG) {
    this.#tag = tag;
  }

  /**
   * Adds an encoded KeyValue, copied unless it lasts. `follow` is a guess at how many rows come
   * after it, and says how much room to make.
   */
  add(row: Uint8Array, follow: number): void {
    if (isLasting(row)) {
      this.#begin(row.length, { room: 0, follow });
      this.#endPiece();
      this.#pieces.push(row);
      return;
    }
    this.#begin(row.length, { room: row.length, follow });
    this.#page.set(row, this.#fill);
    this.#fill += row.length;
  }

  /** Adds an encoded KeyValue without its value. */
  addWithoutValue(row: Uint8Array, follow: number): void {
    const start = valueStart(row);
    const end = valueEnd(row, start);
    const room = row.length - (end - start);
    this.#begin(room, { room, follow });
    this.#copy(row, 0, start);
    this.#copy(row, end, row.length);
  }

  /** Adds what an encoded KeyValue has before its value: all but value and lease. */
  addHead(row: Uint8Array, follow: number): void {
    const end = valueStart(row);
    this.#begin(end, { room: end, follow });
    this.#copy(row, 0, end);
  }

  /** Gives the rows so far to `spool`, unless all of them together are short. */
  offerTo(spool: Spool | undefined): void {
    if (spool === undefined || this.bytes <= SHORT_RESPONSE_BYTES) return;
    this.#endPiece();
    this.#spooled ??= [];
    for (const part of spool.add(this.#pieces.splice(0))) this.#spooled.push(part);
    this.spooledBytes = this.bytes;
  }

  /** The encoded rows, in order. Nothing is added afterwards. */
  parts(): readonly Part[] {
    this.#endPiece();
    return this.#spooled === undefined
      ? this.#pieces
      : [...settleParts(this.#spooled), ...this.#pieces];
  }

  /** As {@link parts}, for rows that are not in a file. */
  pieces(): readonly Uint8Array[] {
    const parts = this.parts();
    assert(isInMemory(parts), 'spooled rows are only sent');
    return parts as readonly Uint8Array[];
  }

  /** The encoded KeyValue of each row. */
  rows(): Uint8Array[] {
    const pieces = this.pieces();
    const [only = EMPTY_BYTES] = pieces;
    return RangeResponse.decode(pieces.length > 1 ? concatBytes(pieces) : only).kvs;
  }

  /** Writes what stands before a row of `length` bytes, with `room` behind it in the same page. */
  #begin(length: number, { room, follow }: { room: number; follow: number }): void {
    const size = room + PREFIX_BYTES_MAX;
    if (this.#fill + size > this.#page.length) this.#turn(size, follow);
    const page = this.#page;
    let at = this.#fill;
    page[at++] = this.#tag;
    let rest = length;
    for (; rest >= 0x80; rest >>>= 7) page[at++] = (rest & 0x7f) | 0x80;
    page[at++] = rest;
    this.bytes += at - this.#fill + length;
    this.#fill = at;
    this.length++;
  }

  #turn(size: number, follow: number): void {
    this.#endPiece();
    this.#page = briefBytes.take(Math.max(size, Math.min(size * (follow + 1), PAGE_BYTES)));
    this.#start = 0;
    this.#fill = 0;
  }

  #endPiece(): void {
    if (this.#fill > this.#start) this.#pieces.push(this.#page.subarray(this.#start, this.#fill));
    this.#start = this.#fill;
  }

  #copy(row: Uint8Array, start: number, end: number): void {
    if (end - start > SHORT_BYTES) {
      this.#page.set(row.subarray(start, end), this.#fill);
      this.#fill += end - start;
      return;
    }
    let at = this.#fill;
    for (let from = start; from < end; from++) this.#page[at++] = row[from] as number;
    this.#fill = at;
  }
}
