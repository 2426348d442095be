import { utf8Bytes } from '../../base/utf8.ts';
import { BboltError, BboltFile, type PageSource } from '../../bbolt/index.ts';
import { MetaKey, revisionTooHigh } from '../../mvcc/index.ts';
import { SnapshotError } from './snapshot-error.ts';
import { FACT_KEYS, readAnyFacts, type SnapshotFacts } from './snapshot-facts.ts';

/** A snapshot that is open for reading. */
export interface OpenedSnapshot {
  readonly file: BboltFile;
  /** `facts.index` is 0 if the file has no consistent index. */
  readonly facts: SnapshotFacts;
  close(): void;
}

/** A FileSystem, or a file that is in memory. */
export interface SnapshotFiles {
  open(path: string, mode: 'read'): PageSource & { close(): void };
}

/** Opens an etcd database; the caller closes it. Throws FileError, BboltError or SnapshotError. */
export function openSnapshot(files: SnapshotFiles, path: string): OpenedSnapshot {
  const handle = files.open(path, 'read');
  const close = (): void => handle.close();
  try {
    const file = BboltFile.open(handle);
    return { file, facts: factsIn(file), close };
  } catch (error) {
    close();
    throw withFilePath(error, path);
  }
}

/** Throws BboltError or SnapshotError. */
export function factsIn(file: BboltFile): SnapshotFacts {
  const meta = file.bucket(utf8Bytes('meta'));
  return readAnyFacts(FACT_KEYS.map((key) => meta?.get(key)));
}

/** Why etcd-ts must not run on this database, if its revision is the reason. Throws BboltError. */
export function findRevisionTooHigh(file: BboltFile): string | undefined {
  // A compaction can remove the last rows.
  const compacted = file.bucket(utf8Bytes('meta'))?.get(MetaKey.scheduledCompactRev);
  const last = file.bucket(utf8Bytes('key'))?.last()?.key;
  return (last && revisionTooHigh(last)) ?? (compacted && revisionTooHigh(compacted));
}

/** Prefixes a BboltError or SnapshotError with `path`. Returns other errors unchanged. */
export function withFilePath(error: unknown, path: string): unknown {
  if (error instanceof BboltError) return new BboltError(error.code, `${path}: ${error.message}`);
  if (error instanceof SnapshotError)
    return new SnapshotError(error.code, `${path}: ${error.message}`);
  return error;
}
