/** The usage report of a file or a stopped member. It builds the key index, as a start does. */
import type { Backend, KeyRow } from '../../base/ports/backend.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { runSteps } from '../../base/steps.ts';
import { type BboltFile, EtcdLayout } from '../../bbolt/index.ts';
import {
  decodeRow,
  KeyIndex,
  loadMeta,
  readRevisionKey,
  UsageReporter,
  walkUsage,
} from '../../mvcc/index.ts';
import type { UsageReport } from '../../pb/index.ts';
import { openCurrentState } from './current-state.ts';
import { fileSource } from './database-source.ts';
import { OfflineError } from './errors.ts';
import { dataDirPaths, withDatabase } from './open-data-dir.ts';
import type { StoppedPorts } from './ports.ts';

const SLICE_ROWS = 256;
/** The two meta pages, the freelist and the root bucket. */
const FIXED_PAGES = 4;

export interface UsageQuery {
  readonly prefix: Uint8Array;
  readonly onProgress: (count: number, unit: 'revisions' | 'keys') => void;
}

/**
 * `path` is a database file, a snapshot file or a data directory. Rejects with
 * OFFLINE_REFUSED if it is in use, or with BboltError, BackendError or FileError.
 */
export async function usageOfPath(
  path: string,
  query: UsageQuery,
  ports: StoppedPorts,
  logger: Logger,
): Promise<UsageReport> {
  const rows = new RowIndex(query);
  if (ports.files.stat(path)?.isDirectory !== true)
    return withDatabase(path, ports, (file) => usageOfFile(file, rows));
  const state = await openCurrentState(dataDirPaths(path), ports, logger);
  try {
    if (state.layout === 'etcd') return await usageOfFile(state.file, rows);
    return await usageOfBackend(state.backend, rows);
  } finally {
    await state.close();
  }
}

async function usageOfBackend(backend: Backend, index: RowIndex): Promise<UsageReport> {
  // Rejects if the backend has lost a write batch.
  await loadMeta(backend);
  const cursor = backend.scanKeys();
  try {
    for (
      let rows = await cursor.next(SLICE_ROWS);
      rows.length > 0;
      rows = await cursor.next(SLICE_ROWS)
    )
      index.add(rows);
  } finally {
    await cursor.close();
  }
  return index.report(await backend.sizeBytes(), backend.garbageBytes);
}

/** etcd pads rows to pages, so what it would free follows from the layout after a defragmentation. */
async function usageOfFile(file: BboltFile, index: RowIndex): Promise<UsageReport> {
  const source = fileSource(file);
  if (!source.buckets.includes('key'))
    throw new OfflineError('OFFLINE_REFUSED', 'not an etcd database: it has no bucket "key"');
  const { pageBytes } = file.meta;
  const [keys, others] = [new EtcdLayout(pageBytes), new EtcdLayout(pageBytes)];
  for (const bucket of source.buckets) {
    const layout = bucket === 'key' ? keys : others;
    for await (const rows of source.rows(bucket)) {
      for (const { key, value } of rows) layout.add(key.length, value.length);
      if (layout === keys) index.add(rows);
    }
  }
  const neededBytes = keys.bytes + others.bytes + FIXED_PAGES * pageBytes;
  const report = index.report(file.sizeBytes, file.sizeBytes - neededBytes);
  // A snapshot of etcd-ts is denser than etcd's layout, and so lacks some of that layout's padding.
  const absentPaddingBytes = Math.max(0, neededBytes - file.sizeBytes);
  const keyPagesBytes = Math.max(index.rowBytes, keys.bytes - absentPaddingBytes);
  const fileBytesPerRowByte = keyPagesBytes / Math.max(1, index.rowBytes);
  return { ...report, compactableBytes: Math.round(report.compactableBytes * fileBytesPerRowByte) };
}

/** The index of the rows under a prefix. Unlike a start, it accepts a history with gaps. */
export class RowIndex {
  rowBytes = 0;
  readonly #query: UsageQuery;
  readonly #index = new KeyIndex();
  #rows = 0;
  #revision = 1;

  constructor(query: UsageQuery) {
    this.#query = query;
    this.#index.startLoading();
  }

  add(rows: readonly KeyRow[]): void {
    const { prefix, onProgress } = this.#query;
    runSteps(this.#index.reserve(rows.length));
    for (const row of rows) {
      const { main, sub, tombstone } = readRevisionKey(row.key);
      const { key, createRevision: createMain, version } = decodeRow(row);
      const bytes = row.value.length + (row.omittedBytes ?? 0);
      this.#revision = main;
      this.rowBytes += row.key.length + bytes;
      // `snapshot restore --bump-revision` leaves a row without a key.
      if (key.length === 0 || prefix.some((byte, at) => key[at] !== byte)) continue;
      const slot = this.#index.restore(key, { main, sub, tombstone, createMain, version });
      this.#index.setRowBytes(slot, bytes);
    }
    onProgress((this.#rows += rows.length), 'revisions');
  }

  finish(): { readonly index: KeyIndex; readonly revision: number } {
    runSteps(this.#index.finishLoading());
    return { index: this.#index, revision: this.#revision };
  }

  report(dbBytes: number, freeBytes: number): UsageReport {
    const { prefix, onProgress } = this.#query;
    const { revision } = this.finish();
    const reporter = new UsageReporter(prefix);
    for (const _ of walkUsage(this.#index, { prefix, revision }, reporter.add))
      onProgress(reporter.scannedKeys, 'keys');
    return reporter.finish({ revision, dbBytes, freeBytes, rowBytes: this.rowBytes });
  }
}
