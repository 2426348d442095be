/** Imports a snapshot's rows into a new backend in batches, without blocking the event loop. */
import { equalBytes } from '../../base/bytes.ts';
import { type Backend, Bucket } from '../../base/ports/backend.ts';
import { MetaKey, WriteBuffer } from '../../mvcc/index.ts';
import type { SnapshotMetadata } from '../../pb/index.ts';
import { confStateJson } from '../apply/conf-state-json.ts';
import { isMembershipRow, type Membership, writeMembership } from '../cluster/stored-membership.ts';
import type { SnapshotRows } from './snapshot-rows.ts';

const EMPTY_STATE = { consistentIndex: 0, term: 0, currentRevision: 1, batch: 0 };
/** The rows that record the applied raft position. Written last, to mark the import complete. */
const POSITION_KEYS = [MetaKey.consistentIndex, MetaKey.term, MetaKey.confState];

export interface ImportPorts {
  readonly backend: Backend;
  readonly yieldTurn: () => Promise<void>;
  /** Stored in place of the membership that is in the snapshot. */
  readonly membership?: Membership | undefined;
  /** Called after each slice of rows. */
  readonly onProgress?: (progress: ImportProgress) => void;
}

export interface ImportProgress {
  readonly rows: number;
  /** The total size of the keys and values imported so far. */
  readonly bytes: number;
}

/**
 * Imports `rows` into `backend`, which must be empty. Everything is durable when this resolves;
 * until then the backend records no entry as applied. Batches get the same markers as those of a
 * running member. Rejects with BboltError, SnapshotError or BackendError.
 */
export async function importSnapshot(
  rows: SnapshotRows,
  position: SnapshotMetadata,
  { backend, yieldTurn, membership, onProgress }: ImportPorts,
): Promise<void> {
  const importer = new SnapshotImporter(backend);
  let imported = 0;
  await rows(
    (bucket, key, value) => {
      const isReplaced = membership !== undefined && isMembershipRow(bucket, key);
      if (!isReplaced) importer.put(bucket, key, value);
      imported++;
    },
    async () => {
      onProgress?.({ rows: imported, bytes: importer.bytes });
      await importer.commitIfFull();
      await yieldTurn();
    },
  );
  if (membership !== undefined) writeMembership(importer.buffer, membership);
  await importer.finish(position);
}

/**
 * Fills an empty backend, which must be discarded after a crash or a failure. One batch is filled
 * while the previous one is being written, and the one before that synced.
 */
export class SnapshotImporter {
  readonly buffer: WriteBuffer;
  readonly #beforeCommit: ((bytes: number) => Promise<void>) | undefined;
  readonly #completeSyncs: (() => Promise<void>) | undefined;
  #committing: Promise<void> = Promise.resolve();

  /** `beforeCommit` is given the size of each batch, and may reject to abort the import. */
  constructor(backend: Backend, beforeCommit?: (bytes: number) => Promise<void>) {
    this.buffer = new WriteBuffer(EMPTY_STATE, backend);
    this.#beforeCommit = beforeCommit;
    this.#completeSyncs = backend.deferSyncs?.();
  }

  get bytes(): number {
    return this.buffer.bytesWritten;
  }

  /** Copies the row. */
  put(bucket: Bucket, key: Uint8Array, value: Uint8Array): void {
    if (bucket === Bucket.meta && POSITION_KEYS.some((own) => equalBytes(own, key))) return;
    this.buffer.put(bucket, key, value);
  }

  /** To be awaited between slices of rows. Rejects if an earlier batch has failed. */
  async commitIfFull(): Promise<void> {
    if (this.buffer.isFull) await this.#startCommit();
  }

  /** Marks the state as complete up to `position`; resolves when it is on disk. */
  async finish(position: SnapshotMetadata): Promise<void> {
    await this.#committing;
    await this.#completeSyncs?.();
    this.buffer.setApplied(position.index, position.term);
    this.buffer.setConfState(confStateJson(position.confState));
    await this.#startCommit();
    await this.#committing;
  }

  async #startCommit(): Promise<void> {
    await this.#committing;
    await this.#beforeCommit?.(this.buffer.bytes);
    this.#committing = this.buffer.flush();
    // The next call reports a failure; an aborted import makes no such call.
    this.#committing.catch(() => undefined);
  }
}
