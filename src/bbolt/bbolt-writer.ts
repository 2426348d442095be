/**
 * Writes a bbolt file from its rows in order, in bounded memory.
 *
 * A file begins with meta pages, which hold its root page and its length; a stream must begin with
 * them too, and etcd's snapshot stream states in its first message how many bytes follow. The
 * layout depends on sizes only, so a first pass over the same rows computes exactly what the
 * second will write:
 *
 *     measuring -> rows -> end() = plan      streaming(plan) -> rows, take() -> end()
 *
 * A seekable file needs only one pass: `forFile`, then the meta pages.
 */
import { assert } from '../base/assert.ts';
import { compareBytes, copyBytes, EMPTY_BYTES } from '../base/bytes.ts';
import { BboltError } from './bbolt-error.ts';
import { BUCKETS_MAX } from './bbolt-file.ts';
import { writeU64Le } from './little-endian.ts';
import { encodeMetaPages, isPageSize } from './meta-page.ts';
import type { NodeDraft } from './node-draft.ts';
import {
  BUCKET_HEADER_BYTES,
  KEY_BYTES_MAX,
  PAGE_BYTES_DEFAULT,
  VALUE_BYTES_MAX,
} from './page-format.ts';
import { PageOutput } from './page-output.ts';
import { TreeWriter } from './tree-writer.ts';

/**
 * Once a `put` leaves this many bytes pending, the caller must `take` them before the next `put`. A
 * single row may be larger; its pages are produced by the next `put` or `beginBucket`.
 */
export const PENDING_BYTES_MAX: number = 16 << 20;
/** As in bbolt, a bucket with a single leaf of up to this fraction of a page is stored inline. */
const INLINE_FRACTION = 1 / 4;

/** A file's layout, as recorded in its meta pages. The file's length is `pages * pageBytes`. */
export interface BboltPlan {
  readonly pageBytes: number;
  readonly rootPage: number;
  readonly pages: number;
}

interface OpenBucket {
  readonly name: Uint8Array;
  readonly rows: TreeWriter;
  lastKey: Uint8Array;
}

export class BboltWriter {
  readonly #pageBytes: number;
  readonly #plan: BboltPlan | undefined;
  readonly #output: PageOutput;
  /** The root bucket, whose rows are the other buckets. */
  readonly #root: TreeWriter;
  #buckets = 0;
  #lastName: Uint8Array = EMPTY_BYTES;
  #open: OpenBucket | undefined;
  #hasEnded = false;
  #mustTake = false;

  private constructor(options: { pageBytes: number; keepsPages: boolean; plan?: BboltPlan }) {
    const { pageBytes, plan } = options;
    assert(isPageSize(pageBytes), 'the page size must be a supported power of two');
    this.#pageBytes = pageBytes;
    this.#plan = plan;
    this.#output = new PageOutput(options);
    this.#root = new TreeWriter({ output: this.#output, pageBytes, kind: 'buckets' });
    if (plan !== undefined) this.#output.append(encodeMetaPages(plan));
  }

  /** A writer for the first pass: it produces no output, and `end` returns the plan. */
  static measuring(pageBytes: number = PAGE_BYTES_DEFAULT): BboltWriter {
    return new BboltWriter({ pageBytes, keepsPages: false });
  }

  /** A writer that outputs the whole file in order. It must get the rows that produced `plan`. */
  static streaming(plan: BboltPlan): BboltWriter {
    return new BboltWriter({ pageBytes: plan.pageBytes, keepsPages: true, plan });
  }

  /**
   * A single-pass writer that outputs the file from page 2 on. The caller then writes
   * `encodeMetaPages(writer.end())` at offset 0.
   */
  static forFile(pageBytes: number = PAGE_BYTES_DEFAULT): BboltWriter {
    return new BboltWriter({ pageBytes, keepsPages: true });
  }

  /** Ends the current bucket and begins the next. Names must ascend. Throws BBOLT_ROW_SIZE. */
  beginBucket(name: Uint8Array): void {
    assert(!this.#hasEnded, 'a bucket must not be added to a finished file');
    assert(this.#buckets < BUCKETS_MAX, 'the number of buckets must not exceed BUCKETS_MAX');
    checkKeySize(name);
    assert(compareBytes(this.#lastName, name) < 0, 'buckets must be added in order of their names');
    this.#endBucket();
    this.#buckets++;
    this.#lastName = name;
    const rows = new TreeWriter({
      output: this.#output,
      pageBytes: this.#pageBytes,
      kind: 'rows',
    });
    this.#open = { name, rows, lastKey: EMPTY_BYTES };
  }

  /**
   * Adds a row to the bucket; keys ascend. The buffers are not copied at the call: they must not
   * change before {@link reuseBuffers}. Throws BBOLT_ROW_SIZE.
   */
  put(key: Uint8Array, value: Uint8Array): void {
    const bucket = this.#open;
    assert(bucket !== undefined, 'a bucket must be open before a row is added');
    assert(!this.#mustTake, 'finished pages must be taken before the next row is added');
    checkKeySize(key);
    if (value.length > VALUE_BYTES_MAX) {
      throw new BboltError(
        'BBOLT_ROW_SIZE',
        `a value of ${value.length} bytes is too large for bbolt`,
      );
    }
    assert(compareBytes(bucket.lastKey, key) < 0, 'the keys of a bucket must ascend');
    bucket.lastKey = key;
    bucket.rows.put(key, value);
    this.#mustTake = this.pendingBytes >= PENDING_BYTES_MAX;
  }

  /** Finishes the file. Call `take` afterwards for the remaining bytes. */
  end(): BboltPlan {
    assert(!this.#hasEnded, 'a file must not be finished twice');
    this.#endBucket();
    this.#hasEnded = true;
    const rootPage = this.#root.finish();
    const { pages } = this.#output;
    if (this.#plan !== undefined) {
      assert(this.#plan.rootPage === rootPage, 'the root page must be the planned one');
      assert(this.#plan.pages === pages, 'the file must have the planned number of pages');
    }
    return { pageBytes: this.#pageBytes, rootPage, pages };
  }

  /**
   * After `take`: lets the caller overwrite the buffers that it has passed to `put`, and this writer
   * those that `take` has returned. A large file then leaves little garbage.
   */
  reuseBuffers(): void {
    const bucket = this.#open;
    assert(bucket !== undefined, 'a bucket must be open when buffers are reused');
    bucket.lastKey = copyBytes(bucket.lastKey);
    // A measuring pass uses only the lengths of the rows.
    if (!this.#output.keepsPages) return;
    bucket.rows.copyKeptRows();
    this.#output.reuseTaken();
  }

  /** Returns the pending output, which may be empty. It is valid until {@link reuseBuffers}. */
  take(): Uint8Array[] {
    this.#mustTake = false;
    return this.#output.take();
  }

  /** Bytes that `take` would return. */
  get pendingBytes(): number {
    return this.#output.pendingBytes;
  }

  checkInvariants(): void {
    this.#output.checkInvariants();
    const { pages } = this.#output;
    assert(
      this.#plan === undefined || pages <= this.#plan.pages,
      'the file must not exceed its planned size',
    );
  }

  #endBucket(): void {
    const bucket = this.#open;
    if (bucket === undefined) return;
    this.#open = undefined;
    const leaf = bucket.rows.onlyLeaf;
    const isInline = leaf !== undefined && leaf.bytes <= this.#pageBytes * INLINE_FRACTION;
    this.#root.put(bucket.name, isInline ? inlineBucket(leaf) : rootedBucket(bucket.rows.finish()));
  }
}

/** Encodes an inline bucket: a header with root page 0 and sequence 0, followed by the leaf. */
function inlineBucket(leaf: NodeDraft): Uint8Array {
  const value = new Uint8Array(BUCKET_HEADER_BYTES + leaf.bytes);
  leaf.writeTo(value.subarray(BUCKET_HEADER_BYTES), 0, 0);
  return value;
}

function rootedBucket(rootPage: number): Uint8Array {
  const value = new Uint8Array(BUCKET_HEADER_BYTES);
  writeU64Le(value, 0, rootPage);
  return value;
}

function checkKeySize(key: Uint8Array): void {
  if (key.length === 0 || key.length > KEY_BYTES_MAX) {
    throw new BboltError('BBOLT_ROW_SIZE', `invalid key size for bbolt: ${key.length} bytes`);
  }
}
