/**
 * Where etcd divides a bucket's rows into leaves when it defragments, and how many bytes that
 * takes. It needs only the sizes of the rows, in order.
 */
import { ELEMENT_BYTES, PAGE_BYTES_DEFAULT, PAGE_HEADER_BYTES } from './page-format.ts';

/** The page fill factor: etcd's FillPercent for bucket `key`, and for a defragmentation. */
export const FILL = 0.9;
/** bbolt puts this many rows into a leaf, however large they are. */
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

  /** Adds the next row. Returns true if it does not fit into the leaf of the previous row. */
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

  /** The size of the bucket's pages. Branches above the lowest level are too few to count. */
  get bytes(): number {
    return this.#leafRows === 0 ? 0 : Math.ceil(this.#finishedBytes) + this.#allocatedBytes();
  }

  #allocatedBytes(): number {
    return Math.ceil(this.#leafBytes / this.#pageBytes) * this.#pageBytes;
  }
}
