/**
 * Protects the set of rows in LevelDB, as `row-seal.ts` protects each row. Every batch stores a
 * digest of each bucket, and a scan of a whole bucket must arrive at that digest. This also detects
 * corruption that LevelDB has merged into a new table with valid checksums (docs/decisions/0009).
 */
import {
  copyBytes,
  equalBytes,
  latin1,
  readU32Be,
  readU32Le,
  readU64Be,
  writeU32Be,
  writeU64Be,
} from '../../base/bytes.ts';
import { BackendError, Bucket, NAMED_BUCKETS } from '../../base/ports/backend.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import { BATCH_NUMBER_KEY } from '../../mvcc/index.ts';
import type { Db, LevelViews, Snapshot } from './level-views.ts';
import { RowSeal, sealOf, unsealed } from './row-seal.ts';

/** The key of the row with all digests. It is in no bucket, so earlier releases never read it. */
const DIGESTS_KEY = Uint8Array.of(0x00, 0x01);
/** The size of one bucket's entry in that row: bucket (1), `rows` (4), `sum` (4), `mark` (8). */
const DIGEST_BYTES = 17;
const ROWS_PER_READ = 1000;

/** An order-independent digest of a set of rows, in the form in which LevelDB stores them. */
export class Digest {
  rows = 0;
  /** The sum of the rows' checksums, modulo 2^32. */
  sum = 0;
  /** The highest {@link markOf} of all rows that were ever added. */
  mark = 0;

  add(key: Uint8Array, sealed: Uint8Array): void {
    this.count(1, sealOf(sealed));
    this.mark = Math.max(this.mark, markOf(key, sealed));
  }

  /** Adds (1) or subtracts (-1) a row with the checksum `seal`. */
  count(sign: 1 | -1, seal: number): void {
    this.rows = (this.rows + sign) >>> 0;
    this.sum = (this.sum + sign * seal) >>> 0;
  }
}

/**
 * A high-water mark that reveals writes by an earlier release, which does not update the digests.
 * It rises with every batch: a batch either has a higher batch number, or moves chunks to the end
 * of the last row file.
 */
function markOf(key: Uint8Array, sealed: Uint8Array): number {
  if (sealed.length < 12) return 0;
  if (key[0] === Bucket.key) return readU32Le(sealed, 0) * 2 ** 32 + readU32Le(sealed, 4);
  const isNumber = key[0] === Bucket.own && equalBytes(key.subarray(1), BATCH_NUMBER_KEY);
  return isNumber ? readU64Be(sealed, 0) : 0;
}

interface Change {
  readonly key: Uint8Array;
  /** The checksum of the new row; undefined for a removal. */
  readonly seal: number | undefined;
  readonly mark: number;
}

/** The last operation of one batch on each key. */
export class BatchChanges {
  readonly byKey: Map<string, Change> = new Map();

  /** `sealed` is undefined for a removal. Keeps no reference to the arguments. */
  note(key: Uint8Array, sealed: Uint8Array | undefined): void {
    const mark = sealed === undefined ? 0 : markOf(key, sealed);
    this.byKey.set(latin1(key), { key: copyBytes(key), seal: sealed && sealOf(sealed), mark });
  }
}

export class BucketDigests {
  readonly #db: Db;
  readonly #views: LevelViews;
  readonly #seal = new RowSeal();
  /** As of the last commit. Not loaded in a thread that only reads. */
  #current = new Map<number, Digest>();
  /** The buckets not yet scanned for writes by an earlier release (see {@link markOf}). */
  readonly #unchecked = new Set<Bucket>();
  readonly #commits = new SerialQueue();

  constructor(views: LevelViews) {
    this.#db = views.db;
    this.#views = views;
  }

  /** Reads the digests of a store that was just opened, or computes them if it has none. */
  async load(): Promise<void> {
    const row = await this.#db.get(DIGESTS_KEY);
    if (row === undefined) return this.#rebuild();
    this.#current = decodeDigests(row);
    this.#unchecked.add(Bucket.own).add(Bucket.key);
  }

  /** Writes `batch` together with the digests that result from it, after all earlier batches. */
  commit(batch: ReturnType<Db['batch']>, { byKey }: BatchChanges, sync: boolean): Promise<void> {
    this.#unchecked.clear();
    return this.#commits.run(async () => {
      const changes = [...byKey.values()];
      await this.#views.unlocked();
      const previous = await this.#db.getMany(changes.map(({ key }) => key));
      // A copy: a batch that fails must not change the digests.
      const digests = decodeDigests(this.#encode(this.#current));
      for (const [at, { key, seal, mark }] of changes.entries()) {
        const [digest, replaced] = [digestIn(digests, key[0] as number), previous[at]];
        if (replaced !== undefined) digest.count(-1, sealOf(replaced));
        if (seal !== undefined) digest.count(1, seal);
        digest.mark = Math.max(digest.mark, mark);
      }
      this.#views.pinAll();
      await batch.put(DIGESTS_KEY, this.#encode(digests)).write({ sync });
      this.#current = digests;
    });
  }

  /** Resolves when the commits in flight have completed. */
  settled(): Promise<void> {
    return this.#commits.settled();
  }

  /** Rejects with BACKEND_CORRUPT unless `found` is the digest that `snapshot` has for `bucket`. */
  async check(bucket: Bucket, found: Digest, snapshot: Snapshot): Promise<void> {
    const row = await this.#db.get(DIGESTS_KEY, { snapshot });
    if (row === undefined) throw corrupt('the digests of its buckets are missing');
    const expected = digestIn(decodeDigests(row), bucket);
    if (this.#unchecked.delete(bucket) && found.mark > expected.mark) return this.#rebuild();
    if (found.rows === expected.rows && found.sum === expected.sum) return;
    const name = NAMED_BUCKETS.find(([, number]) => number === bucket)?.[0] ?? 'own';
    const counts = `${expected.rows} rows were committed, ${found.rows} are there`;
    throw corrupt(`bucket ${name} does not match its digest (${counts})`);
  }

  /** Whether `found` is the digest of the last commit. If so, that counts as the first scan. */
  confirm(bucket: Bucket, found: Digest): boolean {
    const { rows, sum, mark } = this.#current.get(bucket) ?? new Digest();
    if (found.rows !== rows || found.sum !== sum || found.mark > mark) return false;
    this.#unchecked.delete(bucket);
    return true;
  }

  /** Recomputes the digests from the stored rows. Not synced: after a crash, it runs again. */
  async #rebuild(): Promise<void> {
    this.#unchecked.clear();
    const digests = new Map<number, Digest>();
    const iterator = this.#db.iterator({ gte: Uint8Array.of(Bucket.own), lt: Uint8Array.of(0xff) });
    try {
      for (let isDone = false; !isDone;) {
        const rows = await iterator.nextv(ROWS_PER_READ);
        for (const [key, sealed] of rows) digestIn(digests, key[0] as number).add(key, sealed);
        isDone = rows.length === 0;
      }
    } finally {
      await iterator.close();
    }
    await this.#db.put(DIGESTS_KEY, copyBytes(this.#encode(digests)));
    this.#current = digests;
  }

  /** Encodes the digests row with its checksum. The result is valid until the next call. */
  #encode(digests: ReadonlyMap<number, Digest>): Uint8Array {
    const bytes = new Uint8Array(digests.size * DIGEST_BYTES);
    let at = 0;
    for (const [bucket, { rows, sum, mark }] of digests) {
      bytes[at] = bucket;
      writeU32Be(bytes, at + 1, rows);
      writeU32Be(bytes, at + 5, sum);
      writeU64Be(bytes, at + 9, Math.min(mark, Number.MAX_SAFE_INTEGER));
      at += DIGEST_BYTES;
    }
    return this.#seal.sealed(DIGESTS_KEY, bytes);
  }
}

function corrupt(fault: string): BackendError {
  return new BackendError('BACKEND_CORRUPT', `the backend is corrupt: ${fault}`);
}

function decodeDigests(row: Uint8Array): Map<number, Digest> {
  const bytes = unsealed(DIGESTS_KEY, row);
  const digests = new Map<number, Digest>();
  for (let at = 0; at < bytes.length; at += DIGEST_BYTES) {
    const digest = digestIn(digests, bytes[at] as number);
    digest.rows = readU32Be(bytes, at + 1);
    digest.sum = readU32Be(bytes, at + 5);
    digest.mark = readU64Be(bytes, at + 9);
  }
  return digests;
}

/** The digest of the bucket, which is added as an empty one if it is not there. */
function digestIn(digests: Map<number, Digest>, bucket: number): Digest {
  return digests.getOrInsertComputed(bucket, () => new Digest());
}
