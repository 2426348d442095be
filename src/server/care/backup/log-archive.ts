/** The leader writes the applied entries to the backup, piece by piece, from where the last leader stopped. */
import type { LogIndex, Term } from '../../../base/ids.ts';
import type { Entry } from '../../../pb/index.ts';
import { hexId } from '../../cluster/member.ts';
import { type ChorePorts, caughtUp } from '../chore.ts';
import { catalogOf, fileName, type Series, seriesName } from './catalog.ts';
import { encodePiece, readPiece } from './log-piece.ts';
import { PIECE_BYTES, RecentEntries } from './recent-entries.ts';
import { type BackupStore, isDamage, writeVerified } from './store.ts';

/** The series that this member writes to, for one term. */
export interface OpenSeries {
  readonly name: string;
  readonly term: Term;
  archivedIndex: LogIndex;
  /** Wall time of its newest snapshot. Without one nothing of it can be restored. */
  snapshotMs: number | undefined;
}

export class LogArchive {
  readonly recent = new RecentEntries();
  readonly #intervalMs: number;
  readonly #store: BackupStore;
  readonly #ports: ChorePorts;
  #series: OpenSeries | undefined;
  #dueMs = -Infinity;
  /** The last entry that is in the backup, as far as this member knows. */
  #knownIndex: LogIndex = 0;
  /** Wall time of the oldest entry that was seen to wait, even if it has been given up since. */
  #waitingSinceMs: number | undefined;

  constructor(intervalMs: number, store: BackupStore, ports: ChorePorts) {
    const { member } = ports;
    this.#intervalMs = intervalMs;
    this.#store = store;
    this.#ports = ports;
    member.observers.push({ entry: (entry) => this.#note(entry, member.store.currentRevision) });
  }

  /** Takes the log as it was read at the start: its end may have missed the backup in a crash. */
  remember(entries: readonly Entry[]): void {
    const { appliedIndex } = this.#ports.member.raft;
    for (const entry of entries) if (entry.index <= appliedIndex) this.#note(entry, 0);
  }

  get isInCharge(): boolean {
    const { raft, concerns } = this.#ports.member;
    return raft.isLeader && concerns.state === undefined;
  }

  /** Undefined unless this member is in charge, and has all entries that follow the series. */
  get series(): OpenSeries | undefined {
    const series = this.#series;
    if (!this.isInCharge || series?.term !== this.#ports.member.raft.term) return undefined;
    return (this.recent.first?.index ?? 0) <= series.archivedIndex + 1 ? series : undefined;
  }

  get archivedIndex(): LogIndex {
    return this.#knownIndex;
  }

  /** Age of the oldest write that no restore would bring back. */
  unsavedMs(): number {
    this.#waitingSinceMs ??= this.recent.pieceAfter(this.#knownIndex, 1).at(-1)?.atMs;
    return Math.max(0, this.#ports.member.clock.wallMs() - (this.#waitingSinceMs ?? Infinity));
  }

  /** To be called when more can be restored than before. */
  saved(): void {
    this.#waitingSinceMs = undefined;
  }

  async look(): Promise<void> {
    const nowMs = this.#ports.member.clock.monotonicMs();
    const isUrgent =
      this.recent.bytes >= PIECE_BYTES || (this.isInCharge && this.series === undefined);
    if (nowMs < this.#dueMs && !isUrgent) return;
    await (this.isInCharge ? this.flush() : this.#follow());
    this.#dueMs = nowMs + this.#intervalMs;
  }

  /** Writes all that is applied by now. */
  async flush(): Promise<void> {
    const { member } = this.#ports;
    this.unsavedMs();
    const series = this.series ?? (await this.#open());
    const { appliedIndex } = member.raft;
    this.#series = series;
    this.#reached(series);
    while (this.series === series && series.archivedIndex < appliedIndex) {
      const piece = this.recent.pieceAfter(series.archivedIndex);
      const last = piece.at(-1);
      if (last === undefined) return;
      await writeVerified(this.#store, fileName(series.name, last, 'log'), [encodePiece(piece)]);
      series.archivedIndex = Math.max(series.archivedIndex, last.index);
      this.#reached(series);
    }
  }

  /** The series of this cluster, the oldest first. */
  async catalog(): Promise<Series[]> {
    const own = hexId(this.#ports.member.cluster.id);
    return catalogOf(await this.#store.list()).filter(({ cluster }) => cluster === own);
  }

  #note(entry: Entry, revision: number): void {
    this.recent.add({
      entry,
      index: entry.index,
      revision,
      atMs: this.#ports.member.clock.wallMs(),
    });
  }

  #reached({ archivedIndex, snapshotMs }: OpenSeries): void {
    this.#knownIndex = archivedIndex;
    this.recent.dropBefore(archivedIndex);
    if (snapshotMs !== undefined) this.saved();
  }

  async #follow(): Promise<void> {
    const { member, ask } = this.#ports;
    const leader = member.cluster.member(member.raft.leader);
    if (leader === undefined || member.raft.isLeader) return;
    this.#knownIndex = Number(await ask(leader, 'archived', ''));
    this.recent.dropBefore(this.#knownIndex);
    this.saved();
  }

  async #open(): Promise<OpenSeries> {
    const { member, logger } = this.#ports;
    const { term } = member.raft;
    const newest = (await this.catalog()).at(-1);
    await caughtUp(member);
    const last = await this.#lastEntryOf(newest);
    if (newest !== undefined && last !== undefined && this.recent.has(last)) {
      logger.info('going on with the backup', { series: newest.name, index: last.index });
      return {
        name: newest.name,
        term,
        archivedIndex: last.index,
        snapshotMs: newest.snapshots.at(-1)?.atMs,
      };
    }
    const name = seriesName(
      hexId(member.cluster.id),
      (newest?.number ?? 0) + 1,
      member.clock.wallMs(),
    );
    const reason =
      newest === undefined ? 'there is none' : `this member's log does not continue ${newest.name}`;
    logger.info('beginning a series of the backup', { series: name, reason });
    const firstIndex = this.recent.first?.index ?? member.raft.appliedIndex + 1;
    return { name, term, archivedIndex: firstIndex - 1, snapshotMs: undefined };
  }

  async #lastEntryOf(series: Series | undefined): Promise<Entry | undefined> {
    const piece = series?.logs.at(-1);
    try {
      return piece && (await readPiece(this.#store, piece.name)).at(-1)?.entry;
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.#ports.logger.error('the backup is damaged', { error });
      return undefined;
    }
  }
}
