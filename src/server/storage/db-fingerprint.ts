/**
 * Tells whether the database beside our state is the one that we know: the copy of our state that
 * we left there, or the file that our state was made of. Our state remembers a fingerprint of it. A
 * real etcd that has run on the directory, or anybody who has edited the file, has changed that.
 */
import { createHash } from 'node:crypto';
import { u64BeBytes } from '../../base/bytes.ts';
import type { LogIndex } from '../../base/ids.ts';
import { type Backend, Bucket } from '../../base/ports/backend.ts';
import type { BucketWriter } from '../../base/ports/bucket-writer.ts';
import { utf8Bytes, utf8Text } from '../../base/utf8.ts';
import type { BboltFile } from '../../bbolt/index.ts';

/** A database, as far as it has to be told from others. */
export interface DbFingerprint {
  /** The last entry that is in it; 0 for none. */
  readonly index: LogIndex;
  readonly digest: string;
}

const KNOWN_KEY = utf8Bytes('known-databases');

/**
 * The fingerprint of an open database whose last entry is `index`. bbolt writes one of the two meta
 * pages in each transaction, with a number of its own. Two files of ours can have the same pages, but
 * then they end with different entries.
 */
export function printOf({ source, meta }: BboltFile, index: LogIndex): DbFingerprint {
  const metaPages = new Uint8Array(2 * meta.pageBytes);
  source.read(metaPages, 0);
  const digest = createHash('sha256')
    .update(metaPages)
    .update(u64BeBytes(BigInt(index)));
  return { index, digest: digest.digest('hex') };
}

/** The digests of the databases that the state in `backend` knows. Throws BackendError. */
export function knownFingerprints(backend: Pick<Backend, 'getSync'>): readonly string[] {
  const row = backend.getSync(Bucket.own, KNOWN_KEY);
  return row === undefined ? [] : (utf8Text(row) ?? '').split(' ');
}

/** Makes `databases` the ones that the state knows, once what `writer` writes is on disk. */
export function rememberDatabases(writer: BucketWriter, databases: readonly DbFingerprint[]): void {
  const digests = databases.map(({ digest }) => digest);
  writer.put(Bucket.own, KNOWN_KEY, utf8Bytes(digests.join(' ')));
}

/**
 * Whether our state, whose last entry is `own`, goes on, and not the database beside it. One that
 * our state does not know was changed since, and counts. A state that knows none is of a version
 * that remembered none: there the later entry counts, and ours when both end with the same.
 */
export function prevails(
  own: { readonly backend: Pick<Backend, 'getSync'>; readonly index: LogIndex },
  database: DbFingerprint,
): boolean {
  if (own.index === 0) return false;
  const known = knownFingerprints(own.backend);
  if (known.length === 0 || database.index === 0) return own.index >= database.index;
  return known.includes(database.digest);
}
