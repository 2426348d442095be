/**
 * Reads the entries of a block of a LevelDB table. An entry starts with three varint lengths: of
 * the prefix that its key shares with the previous key, of the rest of the key, and of the value.
 * The rest of the key and the value follow. The block ends with 32-bit restart offsets and their
 * count.
 */
import { EMPTY_BYTES, readU32Le } from '../../../base/bytes.ts';

export class BlockEntries {
  /** The current entry's key is in the first {@link keyLength} bytes. */
  key: Uint8Array = new Uint8Array(128);
  keyLength = 0;
  #block: Uint8Array = EMPTY_BYTES;
  #valueAt = 0;
  #at = 0;
  #end = 0;

  /** Moves before the first entry of an uncompressed block, whose checksum has been verified. */
  start(block: Uint8Array): void {
    this.#block = block;
    this.#at = 0;
    this.#end = block.length - 4 * (readU32Le(block, block.length - 4) + 1);
  }

  /** Moves to the next entry; false at the end of the block. */
  next(): boolean {
    if (this.#at >= this.#end) return false;
    const shared = this.#varint();
    const length = shared + this.#varint();
    const valueBytes = this.#varint();
    if (length > this.key.length) {
      const larger = new Uint8Array(2 * length);
      larger.set(this.key);
      this.key = larger;
    }
    const { key } = this;
    const block = this.#block;
    let at = this.#at;
    for (let i = shared; i < length; i++) key[i] = block[at++] as number;
    this.keyLength = length;
    this.#valueAt = at;
    this.#at = at + valueBytes;
    return true;
  }

  /** The current entry's value, as a view of the block. */
  get value(): Uint8Array {
    return this.#block.subarray(this.#valueAt, this.#at);
  }

  #varint(): number {
    let value = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.#block[this.#at++] ?? 0;
      value |= (byte & 127) << shift;
      if (byte < 128) return value;
    }
  }
}
