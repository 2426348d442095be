/**
 * Keeps the calling thread from waiting for LevelDB's mutex. The addon takes it synchronously to
 * create or release a snapshot or an iterator, and LevelDB holds it while it creates or removes a file.
 */
import type { Level } from 'level';
import { BackendError, type BackendView } from '../../base/ports/backend.ts';
import { translateErrorsAsync } from './level-errors.ts';

/** A LevelDB store. The types of `level` leave out the methods that it has on Node only. */
export interface Db extends Level<Uint8Array, Uint8Array> {
  compactRange(start: Uint8Array, end: Uint8Array): Promise<void>;
  approximateSize(start: Uint8Array, end: Uint8Array): Promise<number>;
}

export type Snapshot = ReturnType<Db['snapshot']>;

/** Above all keys, so that no table is read. */
const PROBE_KEY = Uint8Array.of(0xff, 0xff);

export class LevelViews {
  readonly db: Db;
  /** The open views that have no snapshot yet, since nothing was read through them or written. */
  readonly unpinned = new Set<LevelView>();
  #probe: Promise<void> | undefined;

  constructor(db: Db) {
    this.db = db;
  }

  /** Resolves once the thread pool has passed through the mutex. The next call reports any error. */
  unlocked(): Promise<void> {
    const end = (): void => (this.#probe = undefined);
    return (this.#probe ??= this.db.approximateSize(PROBE_KEY, PROBE_KEY).then(end, end));
  }

  /** Must be called in the turn in which a write starts. */
  pinAll(): void {
    for (const view of this.unpinned) view.pin();
  }
}

export class LevelView implements BackendView {
  readonly #views: LevelViews;
  #onClose: (() => void) | undefined;
  #snapshot: Snapshot | undefined;

  constructor(views: LevelViews, onClose: () => void = () => undefined) {
    this.#views = views;
    this.#onClose = onClose;
    views.unpinned.add(this);
  }

  /** Takes the mutex the first time. */
  pin(): Snapshot {
    if (this.#onClose === undefined) throw new BackendError('BACKEND_CLOSED', 'view is closed');
    this.#views.unpinned.delete(this);
    return (this.#snapshot ??= this.#views.db.snapshot());
  }

  async snapshot(): Promise<Snapshot> {
    await this.#views.unlocked();
    return this.pin();
  }

  async close(): Promise<void> {
    this.#onClose?.();
    this.#onClose = undefined;
    this.#views.unpinned.delete(this);
    const snapshot = this.#snapshot;
    if (snapshot === undefined) return;
    await this.#views.unlocked();
    await translateErrorsAsync('close', () => snapshot.close());
  }
}
