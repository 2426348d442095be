/** Computes the fields of `etcdutl snapshot status` for a database file, and checks its pages. */
import { latin1 } from '../../base/bytes.ts';
import { crc32c } from '../../base/crc32c.ts';
import type { Revision } from '../../base/ids.ts';
import { BackendError } from '../../base/ports/backend.ts';
import { utf8Bytes, utf8Text } from '../../base/utf8.ts';
import { BboltCheck, type BboltCheckReport, type BboltFile } from '../../bbolt/index.ts';
import { type DatabaseRow } from '../../member/state-transfer/backend-source.ts';
import { MetaKey, readRevisionKey } from '../../mvcc/index.ts';
import { KeyValue, WireError } from '../../pb/index.ts';
import { fileSource } from './database-source.ts';

/** Rows checked per turn of the event loop. */
const SLICE_ROWS = 1000;

export interface SnapshotStatus {
  /** CRC-32C over the name, keys and values of each bucket in turn; 32 bits, unsigned. */
  readonly hash: number;
  /** Revision of the last row; 0 when there is none. */
  readonly revision: Revision;
  /** Number of keys that exist at the last revision. */
  readonly keys: number;
  /** Size of all pages, free ones too. */
  readonly sizeBytes: number;
  /** Version of the schema, such as `3.7.0`; empty when the file does not name it. */
  readonly version: string;
}

/**
 * Checks all pages of a database: each must be free or in use exactly once. Rejects with BboltError
 * at the first fault.
 */
export async function checkPages(
  file: BboltFile,
  yieldTurn: () => Promise<void>,
): Promise<BboltCheckReport> {
  const check = new BboltCheck(file);
  for (;;) {
    const report = check.step(SLICE_ROWS);
    if (report !== undefined) return report;
    await yieldTurn();
  }
}

/**
 * Reads the whole file. Rejects with BboltError or OFFLINE_NESTED_BUCKET, and on malformed rows.
 */
export async function snapshotStatus(file: BboltFile): Promise<SnapshotStatus> {
  const source = fileSource(file);
  const keys = new LiveKeys();
  let hash = 0;
  for (const bucket of source.buckets) {
    hash = crc32c(utf8Bytes(bucket), hash);
    for await (const rows of source.rows(bucket)) {
      for (const row of rows) {
        hash = crc32c(row.value, crc32c(row.key, hash));
        if (bucket === 'key') keys.add(row);
      }
    }
  }
  const version = file.bucket(utf8Bytes('meta'))?.get(MetaKey.storageVersion);
  return {
    hash,
    revision: keys.revision,
    keys: keys.count,
    sizeBytes: file.sizeBytes,
    version: version === undefined ? '' : (utf8Text(version) ?? ''),
  };
}

/**
 * Counts the live keys at the last revision, from the rows of the `key` bucket in order. Keeps all
 * live keys in memory.
 */
class LiveKeys {
  revision: Revision = 0;
  readonly #keys = new Set<string>();

  get count(): number {
    return this.#keys.size;
  }

  add({ key: rowKey, value }: DatabaseRow): void {
    const { main, tombstone } = readRevisionKey(rowKey);
    this.revision = main;
    const key = latin1(keyOf(rowKey, value));
    if (tombstone) this.#keys.delete(key);
    else this.#keys.add(key);
  }
}

function keyOf(rowKey: Uint8Array, value: Uint8Array): Uint8Array {
  try {
    return KeyValue.decode(value).key;
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const { main, sub } = readRevisionKey(rowKey);
    const message = `failed to decode the KeyValue stored at revision ${main}/${sub}: ${error.message}`;
    throw new BackendError('BACKEND_CORRUPT', message, error);
  }
}
