/**
 * The rows of a response in wire format: consecutive `kvs` fields of a RangeResponse, packed into
 * pages. A response of any size thus takes few objects, and is never concatenated. A large
 * immutable row (see `isLasting`) is not copied, but becomes a chunk of its own.
 *
 * Once the parts are passed to a call's `reply`, they must not be read again: their pages are reused,
 * or transferred to a connection thread.
 */
import { assert } from '../../base/assert.ts';
import { briefBytes } from '../../base/byte-arena.ts';
import { concatBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { isLasting } from '../../base/owned-bytes.ts';
import { PAGE_BYTES, PAGE_FILL_MIN, responsePages } from '../../base/response-pages.ts';
import { isInMemory, type Part, type Spool, settleParts } from '../../base/spool.ts';
import { VARINT_BYTES_MAX, writeVarint } from '../../base/varint.ts';
import { RangeResponse } from '../../pb/index.ts';
import { valueEnd, valueStart } from './value-field.ts';

/** Tag of field 2, `kvs`, which is length-delimited. */
export const KVS_TAG = 0x12;
/** Maximum size of a row's prefix: a tag and a varint length. */
const PREFIX_BYTES_MAX = 6;
/** Up to this length, copying byte by byte is faster than creating a view. */
const SHORT_BYTES = 64;

/** A response of up to this length is never spooled, and never waits for room in the client buffers. */
export const SHORT_RESPONSE_BYTES = 60_000;

const varintScratch = new Uint8Array(VARINT_BYTES_MAX);

/** What a row of `length` bytes adds to {@link RowPages.bytes}. */
export function fieldBytes(length: number): number {
  return 1 + writeVarint(varintScratch, 0, length) + length;
}

export class RowPages {
  /** Rows added. */
  length = 0;
  /** Size of the rows, including their prefixes. */
  bytes = 0;
  /** Bytes of the rows that were given to a spool, or taken before that. */
  spooledBytes = 0;
  /** Bytes of the rows that {@link take} has removed. */
  takenBytes = 0;
  /** The spooled rows, which precede `#chunks`. */
  #spooled: Part[] | undefined;
  readonly #chunks: Uint8Array[] = [];
  #page: Uint8Array = EMPTY_BYTES;
  /** `[start, fill)` is the part of the page that is filled and not in `#chunks` yet. */
  #start = 0;
  #fill = 0;
  readonly #tag: number;

  /** With another `tag`, the rows are a field of another message, and {@link rows} finds none. */
  constructor(tag: number = KVS_TAG) {
    this.#tag = tag;
  }

  /**
   * Adds an encoded KeyValue, which is copied unless it `isLasting`. `follow` estimates how many
   * rows come after it, and determines the size of a new page.
   */
  add(row: Uint8Array, follow: number): void {
    if (isLasting(row)) {
      this.#begin(row.length, { reserved: 0, follow });
      this.#endChunk();
      this.#chunks.push(row);
      return;
    }
    this.#begin(row.length, { reserved: row.length, follow });
    this.#append(row, follow);
  }

  /** Adds `count` rows that have their prefixes already. `follow` estimates the rows after them. */
  addRows(fields: Uint8Array, count: number, follow: number): void {
    this.#append(fields, follow / count);
    this.bytes += fields.length;
    this.length += count;
  }

  /** Adds short encoded fields before or after a row. `bytesToFollow` determines the size of a new page. */
  addFields(fields: Uint8Array, bytesToFollow: number): void {
    if (this.#fill + fields.length > this.#page.length) this.#newPage(fields.length, bytesToFollow);
    this.#copy(fields, 0, fields.length, 0);
    this.bytes += fields.length;
  }

  /** Adds an encoded KeyValue without its value. */
  addWithoutValue(row: Uint8Array, follow: number): void {
    const start = valueStart(row);
    const end = valueEnd(row, start);
    const reserved = row.length - (end - start);
    this.#begin(reserved, { reserved, follow });
    this.#copy(row, 0, start, follow);
    this.#copy(row, end, row.length, follow);
  }

  /** Passes the rows added so far to `spool`, unless the response is still short. */
  offerTo(spool: Spool | undefined): void {
    if (spool === undefined || this.bytes <= SHORT_RESPONSE_BYTES) return;
    this.#endChunk();
    this.#spooled ??= [];
    for (const part of spool.add(this.#chunks.splice(0))) this.#spooled.push(part);
    this.spooledBytes = this.bytes;
  }

  /** Removes the rows added so far, with their pages. None may have been given to a spool. */
  take(): Uint8Array[] {
    assert(this.#spooled === undefined, 'rows must be taken before any are spooled');
    this.#endPage();
    this.takenBytes = this.spooledBytes = this.bytes;
    return this.#chunks.splice(0);
  }

  /** The encoded rows, in order. Nothing is added afterwards. */
  parts(): readonly Part[] {
    const parts = this.unsettledParts();
    return this.#spooled === undefined ? parts : settleParts(parts);
  }

  /** Like {@link parts}, while the spool may still get or lose its file. They need `settleParts`. */
  unsettledParts(): readonly Part[] {
    this.#endPage();
    return this.#spooled === undefined ? this.#chunks : [...this.#spooled, ...this.#chunks];
  }

  /** Like {@link parts}, for rows that are not in a file. */
  chunks(): readonly Uint8Array[] {
    const parts = this.parts();
    assert(isInMemory(parts), 'the rows must be in memory, not spooled');
    return parts as readonly Uint8Array[];
  }

  /** The encoded KeyValue of each row. */
  rows(): Uint8Array[] {
    const chunks = this.chunks();
    const [only = EMPTY_BYTES] = chunks;
    return RangeResponse.decode(chunks.length > 1 ? concatBytes(chunks) : only).kvs;
  }

  /**
   * Writes the prefix for a row of `length` bytes, of which `reserved` will be copied.
   */
  #begin(length: number, { reserved, follow }: { reserved: number; follow: number }): void {
    const size = reserved + PREFIX_BYTES_MAX;
    if (this.#fill + PREFIX_BYTES_MAX > this.#page.length) this.#newPage(size, size * follow);
    this.#page[this.#fill] = this.#tag;
    const at = writeVarint(this.#page, this.#fill + 1, length);
    this.bytes += at - this.#fill + length;
    this.#fill = at;
    this.length++;
  }

  #newPage(size: number, bytesToFollow: number): void {
    const length = Math.max(size, Math.min(size + bytesToFollow, PAGE_BYTES));
    // A response that fits into one page is copied when it is encoded, which frees no page.
    const pooledBytesMin = this.#page.length === PAGE_BYTES ? PAGE_FILL_MIN : PAGE_BYTES;
    const isPooled = length >= pooledBytesMin && length <= PAGE_BYTES;
    this.#endPage();
    this.#page = isPooled ? responsePages.take() : briefBytes.take(length);
  }

  #endPage(): void {
    this.#endChunk();
    if (this.#page.length === PAGE_BYTES) responsePages.complete(this.#page, this.#fill);
    this.#page = EMPTY_BYTES;
    this.#start = 0;
    this.#fill = 0;
  }

  #endChunk(): void {
    if (this.#fill > this.#start) this.#chunks.push(this.#page.subarray(this.#start, this.#fill));
    this.#start = this.#fill;
  }

  /** Splits `bytes` across pages, since an unused page tail would escape memory accounting. */
  #append(bytes: Uint8Array, follow: number): void {
    const free = this.#page.length - this.#fill;
    let rest = bytes;
    if (bytes.length > free) {
      this.#append(bytes.subarray(0, free), follow);
      rest = bytes.subarray(free);
      this.#newPage(rest.length, Math.ceil((bytes.length + PREFIX_BYTES_MAX) * follow));
    }
    this.#page.set(rest, this.#fill);
    this.#fill += rest.length;
  }

  #copy(row: Uint8Array, start: number, end: number, follow: number): void {
    if (end - start > Math.min(SHORT_BYTES, this.#page.length - this.#fill))
      return this.#append(row.subarray(start, end), follow);
    let at = this.#fill;
    for (let from = start; from < end; from++) this.#page[at++] = row[from] as number;
    this.#fill = at;
  }
}
