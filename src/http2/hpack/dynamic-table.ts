import { assert, defined } from '../../base/assert.ts';
import type { HeaderField } from './header-field.ts';

/**
 * The default SETTINGS_HEADER_TABLE_SIZE, which this server never changes. A larger size update
 * fails with HPACK_TABLE_SIZE.
 */
export const TABLE_BYTES_MAX = 4096;

const INITIAL_RING_LENGTH = 16;

/** The HPACK dynamic table: a FIFO of header fields, limited in bytes (RFC 7541 section 4). */
export class DynamicTable {
  /** Ring buffer whose length is a power of two. It grows on demand, up to 128 slots. */
  #ring: (HeaderField | undefined)[] = emptyRing(INITIAL_RING_LENGTH);
  /** Where the next field goes; the newest one is in the slot before. */
  #next = 0;
  #length = 0;
  #bytes = 0;
  #bytesMax: number = TABLE_BYTES_MAX;
  /** How often the table has changed. */
  changes = 0;

  get length(): number {
    return this.#length;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get bytesMax(): number {
    return this.#bytesMax;
  }

  /** The field at `index`, where 0 is the newest; undefined if out of range. */
  at(index: number): HeaderField | undefined {
    if (index >= this.#length) return undefined;
    return this.#ring[(this.#next - 1 - index) & (this.#ring.length - 1)];
  }

  /** Adds a field, evicting the oldest; one larger than the table leaves it empty. */
  add(field: HeaderField): void {
    this.changes++;
    this.#evictTo(this.#bytesMax - field.bytes);
    if (field.bytes > this.#bytesMax) return;
    if (this.#length === this.#ring.length) this.#grow();
    this.#ring[this.#next] = field;
    this.#next = (this.#next + 1) & (this.#ring.length - 1);
    this.#length++;
    this.#bytes += field.bytes;
  }

  resize(bytesMax: number): void {
    this.changes++;
    this.#bytesMax = bytesMax;
    this.#evictTo(bytesMax);
  }

  checkInvariants(): void {
    let bytes = 0;
    for (let index = 0; index < this.#length; index++) {
      bytes += defined(this.at(index), 'header table: each index must have a field').bytes;
    }
    assert(bytes === this.#bytes, 'header table: the size must match the fields');
    assert(bytes <= this.#bytesMax, 'header table: the size must not exceed bytesMax');
    const held = this.#ring.filter((field) => field !== undefined).length;
    assert(held === this.#length, 'header table: evicted fields must be released');
  }

  #evictTo(bytesMax: number): void {
    while (this.#bytes > bytesMax && this.#length > 0) {
      const oldest = (this.#next - this.#length) & (this.#ring.length - 1);
      this.#bytes -= defined(
        this.#ring[oldest],
        'header table: there must be a field to evict',
      ).bytes;
      this.#ring[oldest] = undefined;
      this.#length--;
    }
  }

  #grow(): void {
    const larger = emptyRing(this.#ring.length * 2);
    for (let index = 0; index < this.#length; index++) {
      larger[this.#length - 1 - index] = this.at(index);
    }
    this.#ring = larger;
    this.#next = this.#length;
  }
}

function emptyRing(length: number): (HeaderField | undefined)[] {
  return Array.from({ length }, () => undefined);
}
