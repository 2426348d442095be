/**
 * A leaf or branch node. The constructor validates it: all keys, values and elements are inside the
 * node's pages, none overlap, and the keys ascend.
 */
import { compareBytes, EMPTY_BYTES, readU32Le } from '../base/bytes.ts';
import { BboltError, type BboltErrorCode } from './bbolt-error.ts';
import { readU64Le } from './little-endian.ts';
import {
  BUCKET_ELEMENT,
  ELEMENT_BYTES,
  KEY_BYTES_MAX,
  PAGE_HEADER_BYTES,
  PageFlag,
  type PageHeader,
  VALUE_BYTES_MAX,
} from './page-format.ts';

/** The raw bytes of a node: its page, including the header, and any overflow pages. */
export interface NodeImage {
  /** Identifies the node in error messages, such as `page 7`. */
  readonly name: string;
  readonly header: PageHeader;
  /** The total size in bytes, including overflow pages. */
  readonly length: number;
  /** The loaded prefix: at least the header and the element array, usually the whole node. */
  readonly head: Uint8Array;
  /** Reads a part of the node that extends beyond `head`. `offset` is relative to the node. */
  read(offset: number, length: number): Uint8Array;
}

export class TreeNode {
  readonly isLeaf: boolean;
  readonly count: number;
  readonly #image: NodeImage;

  /** Throws BBOLT_PAGE_HEADER, BBOLT_ELEMENT, BBOLT_ROW_SIZE or BBOLT_KEY_ORDER. */
  constructor(image: NodeImage) {
    const { flags, count } = image.header;
    this.#image = image;
    this.isLeaf = flags === PageFlag.leaf;
    this.count = count;
    if (!this.isLeaf && flags !== PageFlag.branch) {
      throw this.#error(
        'BBOLT_PAGE_HEADER',
        `expected a branch or leaf page, found flags ${flags}`,
      );
    }
    if (!this.isLeaf && count === 0)
      throw this.#error('BBOLT_PAGE_HEADER', 'branch page has no children');
    this.#checkElements();
    this.#checkOrder();
  }

  /** The key of an element. Like values, it is a view of an immutable buffer. */
  key(index: number): Uint8Array {
    return this.#bytes(this.#start(index), this.#keyBytes(index));
  }

  /** The value of a leaf row. For a nested bucket, that is its header and any inline leaf. */
  value(index: number): Uint8Array {
    return this.#bytes(this.#start(index) + this.#keyBytes(index), this.#valueBytes(index));
  }

  isBucket(index: number): boolean {
    return readU32Le(this.#image.head, element(index)) === BUCKET_ELEMENT;
  }

  /** The page ID of the child at `index`. For branch nodes only. */
  child(index: number): number {
    return readU64Le(this.#image.head, element(index) + 8);
  }

  /** Index of the first key that is not less than `key`; `count` when there is none. */
  lowerBound(key: Uint8Array): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareBytes(this.key(middle), key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Throws BBOLT_KEY_ORDER unless all keys are in [lower, upper), the range from the parent. */
  checkRange(lower: Uint8Array | undefined, upper: Uint8Array | undefined): void {
    if (this.count === 0) return;
    if (lower !== undefined && compareBytes(this.key(0), lower) < 0) {
      throw this.#error(
        'BBOLT_KEY_ORDER',
        'the first key is below the key range that the parent page gives',
      );
    }
    if (upper !== undefined && compareBytes(this.key(this.count - 1), upper) >= 0) {
      throw this.#error(
        'BBOLT_KEY_ORDER',
        'the last key is above the key range that the parent page gives',
      );
    }
  }

  /**
   * Checks that the rows are contiguous and start right after the element array, as bbolt writes
   * them. So they are in bounds and do not overlap, and the file size limits their number.
   */
  #checkElements(): void {
    let end = PAGE_HEADER_BYTES + ELEMENT_BYTES * this.count;
    for (let index = 0; index < this.count; index++) {
      if (this.#start(index) !== end)
        throw this.#error('BBOLT_ELEMENT', `element ${index}: unexpected offset`);
      const keyBytes = this.#keyBytes(index);
      if (keyBytes === 0 || keyBytes > KEY_BYTES_MAX) {
        throw this.#error(
          'BBOLT_ELEMENT',
          `element ${index}: invalid key size of ${keyBytes} bytes`,
        );
      }
      end += keyBytes;
      if (this.isLeaf) end += this.#leafValueBytes(index);
    }
    if (end > this.#image.length)
      throw this.#error('BBOLT_ELEMENT', 'elements extend past the end of the page');
    if (this.count === 0) this.#checkEmpty();
  }

  /**
   * Detects an element count that was corrupted to zero, which no other check would notice. bbolt
   * leaves unused bytes zero, so a truly empty node has no data in its first element.
   */
  #checkEmpty(): void {
    const element = this.#image.head.subarray(PAGE_HEADER_BYTES, PAGE_HEADER_BYTES + ELEMENT_BYTES);
    if (element.some((byte) => byte !== 0))
      throw this.#error('BBOLT_ELEMENT', 'the element count is 0, but the page has elements');
  }

  #leafValueBytes(index: number): number {
    const flags = readU32Le(this.#image.head, element(index));
    if (flags !== 0 && flags !== BUCKET_ELEMENT) {
      throw this.#error('BBOLT_ELEMENT', `element ${index}: invalid flags ${flags}`);
    }
    return this.#valueBytes(index);
  }

  #checkOrder(): void {
    let before = EMPTY_BYTES;
    for (let index = 0; index < this.count; index++) {
      const key = this.key(index);
      if (compareBytes(before, key) >= 0) {
        throw this.#error('BBOLT_KEY_ORDER', `element ${index}: keys are out of order`);
      }
      before = key;
    }
  }

  #start(index: number): number {
    const at = element(index);
    return at + readU32Le(this.#image.head, this.isLeaf ? at + 4 : at);
  }

  #keyBytes(index: number): number {
    return readU32Le(this.#image.head, element(index) + (this.isLeaf ? 8 : 4));
  }

  #valueBytes(index: number): number {
    return readU32Le(this.#image.head, element(index) + 12);
  }

  #bytes(offset: number, length: number): Uint8Array {
    const { head } = this.#image;
    if (offset + length <= head.length) return head.subarray(offset, offset + length);
    if (length > VALUE_BYTES_MAX) {
      throw this.#error('BBOLT_ROW_SIZE', `a value of ${length} bytes is too large`);
    }
    return this.#image.read(offset, length);
  }

  #error(code: BboltErrorCode, message: string): BboltError {
    return new BboltError(code, `${this.#image.name}: ${message}`);
  }
}

function element(index: number): number {
  return PAGE_HEADER_BYTES + ELEMENT_BYTES * index;
}
