/** Checks the integrity of a whole file, like `bbolt check`, but stops at the first error. */
import { BboltError } from './bbolt-error.ts';
import type { BboltFile } from './bbolt-file.ts';
import { BboltBucket, type BboltCursor } from './bucket.ts';
import { META_PAGES, PageFlag } from './page-format.ts';
import { PageReader, type PageRun } from './page-reader.ts';

/** Buckets nested deeper than this throw BBOLT_DEPTH. etcd does not nest buckets. */
export const BUCKET_DEPTH_MAX = 32;

export interface BboltCheckReport {
  /** The number of buckets, including nested ones. */
  readonly buckets: number;
  /** The number of key-value rows in all buckets. */
  readonly rows: number;
  /** Pages that are neither free nor beyond the high-water mark, meta pages included. */
  readonly pagesInUse: number;
}

export class BboltCheck {
  readonly #pages: UniquePageReader;
  /** The stack of buckets being traversed, with the root bucket first. */
  readonly #open: BboltCursor[] = [];
  /** Buckets visited so far. Starts at -1 to exclude the root bucket. */
  #buckets = -1;
  #rows = 0;
  /** Bytes of the keys and values visited so far. */
  rowBytes = 0;

  constructor(file: BboltFile) {
    this.#pages = new UniquePageReader(file);
    const { freelistPage } = file.meta;
    if (freelistPage !== undefined) checkFreelist(this.#pages.run(freelistPage));
    this.#enter(BboltBucket.atPage(this.#pages, file.meta.rootPage));
  }

  /**
   * Checks up to `rowsMax` more rows. Returns the report when the check is complete, otherwise
   * undefined. Throws BboltError for a page referenced twice, an invalid node, or unsorted keys.
   */
  step(rowsMax: number): BboltCheckReport | undefined {
    for (let rows = 0; rows < rowsMax; rows++) {
      const innermost = this.#open.at(-1);
      if (innermost === undefined) {
        return { buckets: this.#buckets, rows: this.#rows, pagesInUse: this.#pages.inUse };
      }
      this.#row(innermost);
    }
    return undefined;
  }

  #row(rows: BboltCursor): void {
    const row = rows.next(1)[0];
    if (row?.isBucket === false) this.rowBytes += row.key.length + row.value.length;
    if (row === undefined) this.#open.pop();
    else if (row.isBucket) this.#enter(BboltBucket.ofValue(this.#pages, row.value));
    else if (this.#open.length > 1) this.#rows++;
    else throw new BboltError('BBOLT_BUCKET', 'the root bucket has an entry that is not a bucket');
  }

  #enter(bucket: BboltBucket): void {
    if (this.#open.length >= BUCKET_DEPTH_MAX) {
      throw new BboltError(
        'BBOLT_DEPTH',
        `buckets are nested more than ${BUCKET_DEPTH_MAX} levels deep`,
      );
    }
    this.#open.push(bucket.rows());
    this.#buckets++;
  }
}

/** A PageReader that throws if a page is read twice. Tracks the visited pages in a bitmap. */
class UniquePageReader extends PageReader {
  inUse: number = META_PAGES;
  readonly #seen: Uint8Array;

  constructor(file: BboltFile) {
    super({ source: file.source, ...file.meta });
    this.#seen = new Uint8Array((file.meta.pages + 7) >>> 3);
  }

  override run(id: number): PageRun {
    const run = super.run(id);
    for (let page = id; page <= id + run.header.overflow; page++) this.#mark(page);
    return run;
  }

  #mark(page: number): void {
    const bit = 1 << (page & 7);
    const byte = this.#seen[page >>> 3] as number;
    if ((byte & bit) !== 0) {
      throw new BboltError('BBOLT_PAGE_SHARED', `page ${page} is referenced twice`);
    }
    this.#seen[page >>> 3] = byte | bit;
    this.inUse++;
  }
}

/**
 * Checks only the freelist's page type. Its content is neither needed nor trusted: a page is free
 * if nothing refers to it.
 */
function checkFreelist({ header }: PageRun): void {
  if (header.flags !== PageFlag.freelist) {
    throw new BboltError('BBOLT_PAGE_HEADER', `page ${header.id}: expected a freelist page`);
  }
}
