/** Bucket `meta`, and the other backend metadata that is needed at startup to replay the WAL. */
import { readU64Be } from '../../base/bytes.ts';
import type { LogIndex, Revision, Term } from '../../base/ids.ts';
import { type Backend, BackendError, Bucket } from '../../base/ports/backend.ts';
import { utf8Bytes, utf8Text } from '../../base/utf8.ts';
import { type BatchNumber, verifyBatches } from './batch-marker.ts';
import { readRevisionKey } from './revision-key.ts';

type MetaName =
  | 'consistentIndex'
  | 'term'
  | 'confState'
  | 'storageVersion'
  | 'scheduledCompactRev'
  | 'finishedCompactRev';

/** Keys of bucket `meta`. */
export const MetaKey: Readonly<Record<MetaName, Uint8Array>> = {
  consistentIndex: utf8Bytes('consistent_index'),
  term: utf8Bytes('term'),
  confState: utf8Bytes('confState'),
  storageVersion: utf8Bytes('storageVersion'),
  scheduledCompactRev: utf8Bytes('scheduledCompactRev'),
  finishedCompactRev: utf8Bytes('finishedCompactRev'),
};

/** The backend's metadata at startup. */
export interface BackendMeta {
  /** Raft index of the last applied entry, 0 when none was. */
  readonly consistentIndex: LogIndex;
  /** Its term; 0 when not stored (etcd before 3.5). */
  readonly term: Term;
  /** Encoded JSON of the ConfState, as stored. */
  readonly confState: Uint8Array | undefined;
  /** For example `3.6.0`; undefined in a 3.5 backend. */
  readonly storageVersion: string | undefined;
  readonly scheduledCompactRev: Revision | undefined;
  readonly finishedCompactRev: Revision | undefined;
  /** The revision of the last row, or the compact revision if that is higher; at least 1. */
  readonly currentRevision: Revision;
  /** Number of the last batch, for the write buffer. */
  readonly batch: BatchNumber;
}

/**
 * Reads the metadata of a backend that was just opened, and checks that no batch is missing in it.
 * Throws BACKEND_CORRUPT for a missing batch and for rows that cannot be decoded.
 */
export async function loadMeta(backend: Backend): Promise<BackendMeta> {
  const batch = await verifyBatches(backend);
  const lastMain = await lastRowRevision(backend);
  const version = await metaRow(backend, MetaKey.storageVersion);
  const scheduledCompactRev = await revision(backend, MetaKey.scheduledCompactRev);
  const finishedCompactRev = await revision(backend, MetaKey.finishedCompactRev);
  return {
    consistentIndex: await counter(backend, MetaKey.consistentIndex),
    term: await counter(backend, MetaKey.term),
    confState: await metaRow(backend, MetaKey.confState),
    storageVersion: version === undefined ? undefined : text(version),
    scheduledCompactRev,
    finishedCompactRev,
    currentRevision: Math.max(1, lastMain, scheduledCompactRev ?? 0, finishedCompactRev ?? 0),
    batch,
  };
}

async function metaRow(backend: Backend, key: Uint8Array): Promise<Uint8Array | undefined> {
  return (await backend.getMany(Bucket.meta, [key]))[0];
}

async function counter(backend: Backend, key: Uint8Array): Promise<number> {
  const bytes = await metaRow(backend, key);
  if (bytes === undefined) return 0;
  const value = bytes.length === 8 ? readU64Be(bytes, 0) : Number.NaN;
  if (!Number.isSafeInteger(value)) throw corruptMeta(key);
  return value;
}

async function revision(backend: Backend, key: Uint8Array): Promise<Revision | undefined> {
  const bytes = await metaRow(backend, key);
  return bytes === undefined ? undefined : readRevisionKey(bytes).main;
}

function text(bytes: Uint8Array): string {
  const decoded = utf8Text(bytes);
  if (decoded === undefined) throw corruptMeta(MetaKey.storageVersion);
  return decoded;
}

function corruptMeta(key: Uint8Array): BackendError {
  return new BackendError('BACKEND_CORRUPT', `meta row ${utf8Text(key)} cannot be decoded`);
}

async function lastRowRevision(backend: Backend): Promise<Revision> {
  const cursor = backend.scan({ bucket: Bucket.key, reverse: true });
  try {
    const [last] = await cursor.next(1);
    return last === undefined ? 0 : readRevisionKey(last.key).main;
  } finally {
    await cursor.close();
  }
}
