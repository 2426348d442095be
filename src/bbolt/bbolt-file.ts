/** A bbolt file opened for reading. */
import { BboltError } from './bbolt-error.ts';
import { BboltBucket } from './bucket.ts';
import { chooseMeta, type Meta } from './meta-page.ts';
import { PageReader } from './page-reader.ts';
import type { PageSource } from './page-source.ts';

/** `bucketNames` throws BBOLT_BUCKET for more top-level buckets than this. etcd has ten. */
export const BUCKETS_MAX = 1024;

export class BboltFile {
  readonly source: PageSource;
  readonly meta: Meta;
  /** The bucket that contains the top-level buckets. */
  readonly root: BboltBucket;

  private constructor(source: PageSource, meta: Meta) {
    this.source = source;
    this.meta = meta;
    this.root = BboltBucket.atPage(new PageReader({ source, ...meta }), meta.rootPage);
  }

  /**
   * Reads only the meta pages; corruption elsewhere is found when it is read, or by BboltCheck.
   * Bytes after the last page are ignored, since etcd preallocates its file and a snapshot ends
   * with a digest. Throws BBOLT_NO_META or BBOLT_TRUNCATED.
   */
  static open(source: PageSource): BboltFile {
    const meta = chooseMeta(source);
    const bytes = meta.pages * meta.pageBytes;
    if (bytes > source.sizeBytes()) {
      const message = `the file is truncated: it has ${source.sizeBytes()} bytes, but its meta page requires ${bytes}`;
      throw new BboltError('BBOLT_TRUNCATED', message);
    }
    return new BboltFile(source, meta);
  }

  /** Bytes of all pages, free ones included. */
  get sizeBytes(): number {
    return this.meta.pages * this.meta.pageBytes;
  }

  /** A top-level bucket; undefined when there is none of that name. */
  bucket(name: Uint8Array): BboltBucket | undefined {
    return this.root.bucket(name);
  }

  /** Names of the top-level buckets, in byte order. Throws BBOLT_BUCKET for a non-bucket row. */
  bucketNames(): Uint8Array[] {
    const names: Uint8Array[] = [];
    const cursor = this.root.rows();
    for (let rows = cursor.next(100); rows.length > 0; rows = cursor.next(100)) {
      if (!rows.every((row) => row.isBucket)) {
        throw new BboltError('BBOLT_BUCKET', 'the root bucket has an entry that is not a bucket');
      }
      names.push(...rows.map((row) => row.key));
      if (names.length > BUCKETS_MAX) {
        throw new BboltError('BBOLT_BUCKET', `the file has more than ${BUCKETS_MAX} buckets`);
      }
    }
    return names;
  }
}
