/**
 * Decides which is current when a data directory has both `member/kv` (the backend of etcd-ts) and
 * `member/snap/db` (etcd's database). The backend stores the fingerprint of the database that it
 * was imported from, or that it was last exported to. If etcd has run on the directory since, or a
 * tool has edited the database, the fingerprint no longer matches.
 */
import { createHash } from 'node:crypto';
import { u64BeBytes } from '../../base/bytes.ts';
import type { LogIndex } from '../../base/ids.ts';
import { type Backend, Bucket } from '../../base/ports/backend.ts';
import type { BucketWriter } from '../../base/ports/bucket-writer.ts';
import { utf8Bytes, utf8Text } from '../../base/utf8.ts';
import type { BboltFile } from '../../bbolt/index.ts';

/** Identifies one version of a bbolt database. */
export interface DbFingerprint {
  /** The database's consistent index; 0 if it has applied no entry. */
  readonly index: LogIndex;
  readonly digest: string;
}

/** Its value has, for each database, the digest and `@` with the index. 0.4.0 stored no index. */
const KNOWN_KEY = utf8Bytes('known-databases');

/**
 * The fingerprint of an open database whose consistent index is `index`. Every bbolt transaction
 * rewrites one of the two meta pages with a new transaction ID, so hashing those is enough to
 * detect a write. The index is included because two files written by etcd-ts can have identical
 * meta pages.
 */
export function fingerprintOf({ source, meta }: BboltFile, index: LogIndex): DbFingerprint {
  const metaPages = new Uint8Array(2 * meta.pageBytes);
  source.read(metaPages, 0);
  const digest = createHash('sha256')
    .update(metaPages)
    .update(u64BeBytes(BigInt(index)));
  return { index, digest: digest.digest('hex') };
}

/** The digests stored in `backend`. Throws BackendError. */
function knownFingerprints(backend: Pick<Backend, 'getSync'>): readonly string[] {
  return digestsIn(backend.getSync(Bucket.own, KNOWN_KEY));
}

/** Whether `backend` stores this fingerprint. Rejects with BackendError. */
export async function isKnownDatabase(
  backend: Backend,
  { digest }: DbFingerprint,
): Promise<boolean> {
  const [row] = await backend.getMany(Bucket.own, [KNOWN_KEY]);
  return digestsIn(row).includes(digest);
}

function digestsIn(row: Uint8Array | undefined): readonly string[] {
  return row === undefined ? [] : (utf8Text(row) ?? '').split(' ');
}

/** Whether the backend was imported from, or exported to, a database that ended with this entry. */
export function isKnownIndex(backend: Pick<Backend, 'getSync'>, index: LogIndex): boolean {
  return knownFingerprints(backend).includes(`@${index}`);
}

/** Replaces the stored digests. They are durable once `writer` is flushed. */
export function storeFingerprints(writer: BucketWriter, databases: readonly DbFingerprint[]): void {
  const digests = databases.map(({ digest, index }) => `${digest} @${index}`);
  writer.put(Bucket.own, KNOWN_KEY, utf8Bytes(digests.join(' ')));
}

/**
 * Whether to continue from the backend `own` rather than from the database. A database with an
 * unknown fingerprint was changed later, and takes precedence. If the backend has no fingerprints
 * (an earlier version wrote it) or the database has applied nothing, the higher index wins, and the
 * backend wins a tie. An empty backend never wins.
 */
export function isBackendCurrent(
  own: { readonly backend: Pick<Backend, 'getSync'>; readonly index: LogIndex },
  database: DbFingerprint,
): boolean {
  if (own.index === 0) return false;
  const known = knownFingerprints(own.backend);
  if (known.length === 0 || database.index === 0) return own.index >= database.index;
  return known.includes(database.digest);
}
