/**
 * Predicts how etcd's defragmentation splits a bucket's rows into bbolt leaf pages, and how large
 * the bucket is afterwards. Only the sizes of the rows are needed, in key order.
 */
import { ELEMENT_BYTES, PAGE_BYTES_DEFAULT, PAGE_HEADER_BYTES } from './page-format.ts';

/** The page fill factor: etcd's FillPercent for bucket `key`, and for a defragmentation. */
export const FILL = 0.9;
/** bbolt puts at least this many rows into a leaf, even if they overflow its page. */
const LEAF_ROWS_MIN = 2;

export class EtcdLayout {
  readonly #pageBytes: number;
  /** The size of the finished leaves, and of the branch elements that refer to them. */
  #finishedBytes = 0;
  #leafBytes = PAGE_HEADER_BYTES;
  #leafRows = 0;

  constructor(pageBytes: number = PAGE_BYTES_DEFAULT) {
    this.#pageBytes = pageBytes;
  }

  /**
   * Adds the next row. Returns true if the current leaf is full, so that the row starts a new one.
   */
  add(keyBytes: number, valueBytes: number): boolean {
    const rowBytes = ELEMENT_BYTES + keyBytes + valueBytes;
    const isFull =
      this.#leafRows >= LEAF_ROWS_MIN && this.#leafBytes + rowBytes > FILL * this.#pageBytes;
    if (isFull) {
      this.#finishedBytes += this.#allocatedBytes() + (ELEMENT_BYTES + keyBytes) / FILL;
      this.#leafBytes = PAGE_HEADER_BYTES;
      this.#leafRows = 0;
    }
    this.#leafBytes += rowBytes;
    this.#leafRows++;
    return isFull;
  }

  /**
   * The size of the bucket's leaf pages, and of the branch pages directly above them. Higher branch
   * pages are so few that they are ignored.
   */
  get bytes(): number {
    return this.#leafRows === 0 ? 0 : Math.ceil(this.#finishedBytes) + this.#allocatedBytes();
  }

  #allocatedBytes(): number {
    return Math.ceil(this.#leafBytes / this.#pageBytes) * this.#pageBytes;
  }
}
