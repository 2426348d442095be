/** Makes the state of a moment from a backup, in a folder of its own: a snapshot, and the log behind it. */
import { humanBytes } from '../../base/human-bytes.ts';
import type { LogFields, Logger } from '../../base/ports/logger.ts';
import { loadMeta, type Store } from '../../mvcc/index.ts';
import type { Entry } from '../../pb/index.ts';
import { type BackupFile, endOf } from '../care/backup/catalog.ts';
import { type AppliedEntry, readPiece } from '../care/backup/log-piece.ts';
import { type BackupStore, isDamage, readSealed } from '../care/backup/store.ts';
import { CareError } from '../care/chore.ts';
import type { MemberState } from '../member/state/member-state.ts';
import { OfflineState } from '../offline/offline-state.ts';
import type { OfflinePorts } from '../offline/ports.ts';
import { importSnapshot } from '../snapshot/import-snapshot.ts';
import { placeOf } from '../snapshot/snapshot-facts.ts';
import { openSnapshot } from '../snapshot/snapshot-file.ts';
import { momentText, type RestorePlan, type Target } from './restore-plan.ts';

const PROGRESS_MS = 2000;

export interface PastStatePorts
  extends Pick<OfflinePorts, 'files' | 'openBackend' | 'yieldTurn' | 'clock'> {
  readonly backup: BackupStore;
  readonly logger: Logger;
}

export class PastState {
  readonly #plan: RestorePlan;
  readonly #ports: PastStatePorts;
  #reached = { index: 0, atMs: 0 };
  #toldMs: number;

  constructor(plan: RestorePlan, ports: PastStatePorts) {
    this.#plan = plan;
    this.#ports = ports;
    this.#toldMs = ports.clock.monotonicMs();
  }

  /** Lends the state to `use`, with its moment. `folder` is made for it, and removed in the end. */
  async lend(
    folder: string,
    use: (state: MemberState, moment: Target) => Promise<void>,
  ): Promise<void> {
    const { files, openBackend } = this.#ports;
    files.makeDirectory(`${folder}/state`);
    const backend = await openBackend(`${folder}/state`, 'create');
    let offline: OfflineState | undefined;
    try {
      const { confState } = await this.#import(`${folder}/base.db`, backend);
      const stored = { backend, confState, meta: await loadMeta(backend), cluster: 0n, member: 0n };
      offline = await OfflineState.open(stored, this.#ports);
      const { store, buffer } = offline.state;
      await offline.apply(this.#entries(store));
      await store.compactionsSettled();
      await buffer.flush();
      await use(offline.state, { revision: store.currentRevision, atMs: this.#reached.atMs });
    } finally {
      await offline?.close();
      await backend.close();
      files.removeTree(folder);
    }
  }

  async #import(path: string, backend: MemberState['backend']) {
    const { files, yieldTurn } = this.#ports;
    this.#reached = await this.#fetchBase(path);
    const snapshot = openSnapshot(files, path);
    try {
      const place = placeOf(snapshot.facts);
      await importSnapshot(snapshot.file, place, {
        backend,
        yieldTurn,
        onProgress: ({ rows }) => this.#tell('reading the snapshot', { rows }),
      });
      return place;
    } finally {
      snapshot.close();
      files.remove(path);
    }
  }

  /** Takes an older snapshot for one that is damaged: the log leads on from that one, too. */
  async #fetchBase(path: string): Promise<BackupFile> {
    const { files, backup, logger } = this.#ports;
    for (const base of this.#plan.bases) {
      const file = files.open(path, 'create');
      let bytes = 0;
      logger.info('fetching a snapshot', { name: base.name });
      try {
        await readSealed(backup, base.name, (chunk) => {
          file.write(chunk, bytes);
          bytes += chunk.length;
          this.#tell('fetching', { fetched: humanBytes(bytes) });
        });
        return base;
      } catch (error) {
        if (!isDamage(error)) throw error;
        logger.error('the snapshot is damaged', { error });
        files.remove(path);
      } finally {
        file.close();
      }
    }
    throw new CareError('BACKUP_DAMAGED', 'all snapshots before that moment are damaged');
  }

  /** Each entry is applied to `store` before the next one is asked for. */
  async *#entries(store: Store): AsyncIterable<Entry> {
    const { target, series } = this.#plan;
    const damaged = (what: string): CareError => {
      const whole = momentText({ ...this.#reached, revision: store.currentRevision });
      return new CareError('BACKUP_DAMAGED', `${what}; the backup is whole up to ${whole}`);
    };
    if (store.currentRevision >= target.revision) return;
    for await (const next of this.#archived(damaged)) {
      if (next.index > this.#reached.index + 1)
        throw damaged(`the log before entry ${next.index} is missing`);
      if (next.atMs > target.atMs) return;
      yield next.entry;
      const revision = store.currentRevision;
      if (next.revision !== 0 && next.revision !== revision) {
        throw new CareError(
          'BACKUP_DAMAGED',
          `entry ${next.index} leads to revision ${revision}, not to ${next.revision}`,
        );
      }
      this.#reached = next;
      if (revision >= target.revision) return;
      this.#tell('applying the log', { revision });
    }
    if (store.currentRevision < (endOf(series)?.revision ?? 0))
      throw damaged('the log ends before the next snapshot');
  }

  /** Pieces of two leaders may overlap. */
  async *#archived(damaged: (what: string) => CareError): AsyncIterable<AppliedEntry> {
    for (const { name, index } of this.#plan.series.logs) {
      if (index <= this.#reached.index) continue;
      const piece = await readPiece(this.#ports.backup, name).catch((error: Error) => {
        throw isDamage(error) ? damaged(error.message) : error;
      });
      yield* piece.filter((one) => one.index > this.#reached.index);
    }
  }

  #tell(message: string, fields: LogFields): void {
    const { clock, logger } = this.#ports;
    if (clock.monotonicMs() < this.#toldMs + PROGRESS_MS) return;
    this.#toldMs = clock.monotonicMs();
    logger.info(message, fields);
  }
}
