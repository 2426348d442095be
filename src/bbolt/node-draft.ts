/** A B+tree leaf or branch node that is being built in memory, before it is serialized to pages. */
import { defined } from '../base/assert.ts';
import { copyBytes } from '../base/bytes.ts';
import { writeU32Le, writeU64Le } from './little-endian.ts';
import {
  BUCKET_ELEMENT,
  ELEMENT_BYTES,
  PAGE_HEADER_BYTES,
  PageFlag,
  writePageHeader,
} from './page-format.ts';

/**
 * - `rows`: a leaf of key-value rows
 * - `buckets`: a leaf whose rows are buckets
 * - `branch`: entries with a child instead of a value
 */
export type DraftKind = 'rows' | 'buckets' | 'branch';

export class NodeDraft {
  readonly kind: DraftKind;
  /** The node's serialized size: page header, element headers, keys and values. */
  bytes: number = PAGE_HEADER_BYTES;
  readonly #keys: Uint8Array[] = [];
  /** Values of a leaf's rows. */
  readonly #values: Uint8Array[] = [];
  /** Page numbers of a branch's children. */
  readonly #children: number[] = [];
  /** The rows before this index are copies. */
  #copiedRows = 0;

  constructor(kind: DraftKind) {
    this.kind = kind;
  }

  get count(): number {
    return this.#keys.length;
  }

  get firstKey(): Uint8Array {
    return defined(this.#keys[0], 'a node must have a key when it is written');
  }

  /** The size that the node would have after adding an element with these key and value sizes. */
  bytesWith(keyBytes: number, valueBytes: number): number {
    return this.bytes + ELEMENT_BYTES + keyBytes + valueBytes;
  }

  /** Adds a row to a leaf, without copying the buffers. */
  addRow(key: Uint8Array, value: Uint8Array): void {
    this.bytes = this.bytesWith(key.length, value.length);
    this.#keys.push(key);
    this.#values.push(value);
  }

  /** Replaces the buffers of a leaf's rows with copies. No row is copied twice. */
  copyRows(): void {
    for (; this.#copiedRows < this.count; this.#copiedRows++)
      for (const buffers of [this.#keys, this.#values])
        buffers[this.#copiedRows] = copyBytes(buffers[this.#copiedRows] as Uint8Array);
  }

  /** Adds a child to a branch, without copying the key. */
  addChild(key: Uint8Array, child: number): void {
    this.bytes = this.bytesWith(key.length, 0);
    this.#keys.push(key);
    this.#children.push(child);
  }

  /**
   * Serializes the node as page `id` with `overflow` overflow pages. `target` must be zeroed and at
   * least `this.bytes` long.
   */
  writeTo(target: Uint8Array, id: number, overflow: number): void {
    const { count } = this;
    const flags = this.kind === 'branch' ? PageFlag.branch : PageFlag.leaf;
    writePageHeader(target, { id, flags, count, overflow });
    let data = PAGE_HEADER_BYTES + ELEMENT_BYTES * count;
    for (let index = 0; index < count; index++) {
      const key = this.#keys[index] as Uint8Array;
      this.#writeElement(target, index, data);
      target.set(key, data);
      data += key.length;
      if (this.kind === 'branch') continue;
      const value = this.#values[index] as Uint8Array;
      target.set(value, data);
      data += value.length;
    }
  }

  #writeElement(target: Uint8Array, index: number, data: number): void {
    const at = PAGE_HEADER_BYTES + ELEMENT_BYTES * index;
    const keyBytes = (this.#keys[index] as Uint8Array).length;
    if (this.kind === 'branch') {
      writeU32Le(target, at, data - at);
      writeU32Le(target, at + 4, keyBytes);
      writeU64Le(target, at + 8, this.#children[index] as number);
      return;
    }
    writeU32Le(target, at, this.kind === 'buckets' ? BUCKET_ELEMENT : 0);
    writeU32Le(target, at + 4, data - at);
    writeU32Le(target, at + 8, keyBytes);
    writeU32Le(target, at + 12, (this.#values[index] as Uint8Array).length);
  }
}
