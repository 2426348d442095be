/** Reads the key-value rows and nested buckets of one bbolt bucket. */
import { equalBytes } from '../base/bytes.ts';
import { BboltError } from './bbolt-error.ts';
import { readU64Le } from './little-endian.ts';
import { BUCKET_HEADER_BYTES } from './page-format.ts';
import { inlineNode, type PageReader } from './page-reader.ts';
import { type Tree, TreeCursor } from './tree-cursor.ts';

/** {@link BboltCursor.next} stops adding rows once their keys and values reach this many bytes. */
export const BATCH_BYTES_MAX: number = 1 << 20;

/**
 * A row of a bucket. Key and value are views of immutable page buffers: they stay valid, and keep
 * those buffers alive.
 */
export interface BboltRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** Whether the row is a nested bucket. If so, open it with `bucket` and ignore `value`. */
  readonly isBucket: boolean;
}

export class BboltBucket {
  /** bbolt's per-bucket sequence number, which etcd does not use. */
  readonly sequence: number;
  readonly #tree: Tree;
  readonly #pages: PageReader;

  private constructor(tree: Tree, sequence: number, pages: PageReader) {
    this.#tree = tree;
    this.sequence = sequence;
    this.#pages = pages;
  }

  /** The bucket whose tree begins at page `root`. */
  static atPage(pages: PageReader, root: number, sequence = 0): BboltBucket {
    const tree = { root: () => pages.node(root), node: (id: number) => pages.node(id) };
    return new BboltBucket(tree, sequence, pages);
  }

  /** Opens a nested bucket from the value of its row in the parent bucket. Throws BBOLT_BUCKET. */
  static ofValue(pages: PageReader, value: Uint8Array): BboltBucket {
    if (value.length < BUCKET_HEADER_BYTES) {
      throw new BboltError('BBOLT_BUCKET', `a bucket header is truncated to ${value.length} bytes`);
    }
    const root = readU64Le(value, 0);
    const sequence = readU64Le(value, 8);
    if (root !== 0) return BboltBucket.atPage(pages, root, sequence);
    const node = inlineNode(value.subarray(BUCKET_HEADER_BYTES));
    return new BboltBucket({ root: () => node, node: (id) => pages.node(id) }, sequence, pages);
  }

  /** A cursor over the rows in key order, starting at `from` (inclusive) if given. */
  rows(from?: Uint8Array): BboltCursor {
    const cursor = new TreeCursor(this.#tree);
    if (from === undefined) cursor.first();
    else cursor.seek(from);
    return new BboltCursor(cursor);
  }

  /** The first row; undefined when the bucket is empty. */
  first(): BboltRow | undefined {
    const cursor = new TreeCursor(this.#tree);
    cursor.first();
    return rowAt(cursor);
  }

  /** The row with the greatest key; undefined when the bucket is empty. */
  last(): BboltRow | undefined {
    const cursor = new TreeCursor(this.#tree);
    cursor.last();
    return rowAt(cursor);
  }

  /** The value for `key`; undefined if the key is missing or is a nested bucket. */
  get(key: Uint8Array): Uint8Array | undefined {
    const row = this.#find(key);
    return row === undefined || row.isBucket ? undefined : row.value;
  }

  /** The nested bucket with this name, if any. */
  bucket(name: Uint8Array): BboltBucket | undefined {
    const row = this.#find(name);
    return row?.isBucket === true ? BboltBucket.ofValue(this.#pages, row.value) : undefined;
  }

  /** Counts the rows by reading the whole bucket. To yield in between, use the cursor's `skip`. */
  count(): number {
    const cursor = this.rows();
    let rows = 0;
    for (let skipped = cursor.skip(Infinity); skipped > 0; skipped = cursor.skip(Infinity)) {
      rows += skipped;
    }
    return rows;
  }

  #find(key: Uint8Array): BboltRow | undefined {
    const cursor = new TreeCursor(this.#tree);
    cursor.seek(key);
    const row = rowAt(cursor);
    return row !== undefined && equalBytes(row.key, key) ? row : undefined;
  }
}

/** Iterates a bucket's rows in key order, in batches. Keeps one node per tree level in memory. */
export class BboltCursor {
  readonly #cursor: TreeCursor;

  constructor(cursor: TreeCursor) {
    this.#cursor = cursor;
  }

  /**
   * Returns up to `rowsMax` more rows, fewer if they reach {@link BATCH_BYTES_MAX}, and none at the
   * end. Throws BboltError on corruption, after which the cursor is unusable.
   */
  next(rowsMax: number): BboltRow[] {
    const rows: BboltRow[] = [];
    for (let bytes = 0; rows.length < rowsMax && bytes < BATCH_BYTES_MAX;) {
      const row = rowAt(this.#cursor);
      if (row === undefined) break;
      rows.push(row);
      bytes += row.key.length + row.value.length;
      this.#cursor.advance(1);
    }
    return rows;
  }

  /** Skips up to `rowsMax` rows within the current leaf. Returns the count, or 0 at the end. */
  skip(rowsMax: number): number {
    const { leaf, index } = this.#cursor;
    if (leaf === undefined) return 0;
    const rows = Math.min(rowsMax, leaf.count - index);
    this.#cursor.advance(rows);
    return rows;
  }
}

function rowAt(cursor: TreeCursor): BboltRow | undefined {
  const { leaf, index } = cursor;
  if (leaf === undefined) return undefined;
  return { key: leaf.key(index), value: leaf.value(index), isBucket: leaf.isBucket(index) };
}
