/**
 * Continuous archiving of the raft log. Every member buffers the entries that it applies. The
 * leader uploads them as log segments. Followers poll the leader for the series head, so that they
 * can discard archived entries and continue the series if they are elected.
 */
import type { LogIndex, Term } from '../../base/ids.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import type { Entry } from '../../pb/index.ts';
import { BackupError } from './backup-error.ts';
import { HEAD_REQUEST, type OpenSeriesPorts, openSeries, parseHead } from './open-series.ts';
import { RecentEntries, SEGMENT_BYTES } from './recent-entries.ts';
import { SeriesCheck } from './series-check.ts';
import { type SeriesHead, SeriesWriter } from './series-writer.ts';
import type { Upload } from './store.ts';

/**
 * Polling interval of a follower until it has a head from the current term's leader. It is short
 * because a follower cannot continue a series whose name it has not learned.
 */
const FIRST_HEAD_MS = 300;

/** The series that this member writes as leader. Valid only during `term`. */
interface Session {
  readonly term: Term;
  readonly writer: SeriesWriter;
  readonly check: SeriesCheck;
  /** The manifest of a new series, until it has been uploaded and verified. */
  manifest: Upload | undefined;
}

/**
 * Runs on every member. `run` is called by a periodic task and `flush` also before each snapshot.
 * Both reject if the store fails; calling them again resumes the upload that failed.
 */
export class LogArchive {
  readonly recent: RecentEntries;
  readonly #intervalMs: number;
  readonly #ports: OpenSeriesPorts;
  #session: Session | undefined;
  /**
   * The cluster's series, as this member last wrote it or received it from a leader. Deliberately
   * kept only in memory: a copy of the disk must not inherit the right to append (BACKUP-I1).
   */
  #known: SeriesWriter | undefined;
  /** The last entry that is known to be in the backup. */
  #knownIndex: LogIndex = 0;
  /** The term in which a leader last sent its head. */
  #knownTerm: Term = 0;
  /** Monotonic start time of the last successful run that was due by the interval. */
  #lastRunMs = -Infinity;
  /**
   * Monotonic time at which the oldest unrestorable write was applied. Cached, because the entry
   * may leave `recent` before it is restorable: on overflow, or while the series has no snapshot.
   */
  #waitingSinceMs: number | undefined;
  #retainsEntries = false;
  /** Serializes writes to the series, since each segment needs the hash of the previous one. */
  readonly #writes = new SerialQueue();

  constructor(intervalMs: number, ports: OpenSeriesPorts) {
    const { member } = ports;
    this.recent = new RecentEntries(member.memory.shares.backupBuffer);
    this.#intervalMs = intervalMs;
    this.#ports = ports;
    member.events.entryApplied.observe((entry) =>
      this.#record(entry, member.store.currentRevision),
    );
  }

  /**
   * Buffers the already applied entries among those read from the WAL at startup. A crash may have
   * kept them from the backup, and they identify the series that this cluster wrote before. Their
   * revisions are unknown and recorded as 0.
   */
  remember(entries: readonly Entry[]): void {
    const { appliedIndex } = this.#ports.member.raft;
    for (const entry of entries) if (entry.index <= appliedIndex) this.#record(entry, 0);
  }

  /** Whether this member should write the backup: it leads, and does not reject clients. */
  get isInCharge(): boolean {
    const { raft, health } = this.#ports.member;
    return raft.isLeader && !health.stateCondition.rejectsClients;
  }

  /**
   * The series that this member is writing. Undefined unless it is in charge, has opened the series
   * in this term, has uploaded the manifest, and still buffers all entries after the series' end.
   */
  get series(): SeriesWriter | undefined {
    const session = this.#currentSession;
    return session?.manifest === undefined ? session?.writer : undefined;
  }

  /**
   * The response to the peer request `archived`, as JSON: the {@link SeriesHead} if one is known,
   * else the last archived index. 0 means no information.
   */
  describe(): string {
    // A leader that has not opened its series yet may know less than the requesting member.
    if (this.isInCharge && this.series === undefined) return '0';
    return JSON.stringify(this.#known?.head ?? this.#knownIndex);
  }

  /** Age of the oldest write that cannot be restored (the current RPO); 0 if there is none. */
  unsavedMs(): number {
    this.#waitingSinceMs ??= this.recent.segmentAfter(this.#knownIndex, 1).at(-1)?.monotonicMs;
    return Math.max(0, this.#ports.member.clock.monotonicMs() - (this.#waitingSinceMs ?? Infinity));
  }

  /** Call when more writes have become restorable, so that {@link unsavedMs} is recomputed. */
  resetUnsavedAge(): void {
    this.#waitingSinceMs = undefined;
  }

  /** Keeps archived entries in {@link recent} while `work` runs. Not reentrant. */
  async retainEntriesDuring<T>(work: () => Promise<T>): Promise<T> {
    this.#retainsEntries = true;
    try {
      return await work();
    } finally {
      this.#retainsEntries = false;
    }
  }

  /**
   * Uploads (leader) or polls the leader (follower) once per log interval. Acts earlier if a full
   * segment is buffered, or if this member is in charge and has no open series.
   */
  async run(): Promise<void> {
    const { clock, raft } = this.#ports.member;
    const nowMs = clock.monotonicMs();
    const intervalMs = raft.isLeader || raft.term === this.#knownTerm ? Infinity : FIRST_HEAD_MS;
    const isDue = nowMs >= this.#lastRunMs + Math.min(intervalMs, this.#intervalMs);
    const isUrgent =
      this.recent.bytes >= SEGMENT_BYTES || (this.isInCharge && this.series === undefined);
    if (!isDue && !isUrgent) return;
    if (this.isInCharge) {
      if (isDue) await this.#checkBase();
      await this.flush();
      if (isDue) await this.#writes.run(async () => this.#currentSession?.check.markIfNeeded());
    } else await this.#follow();
    if (isDue) this.#lastRunMs = nowMs;
  }

  /**
   * Uploads the entries applied so far, except trailing empty ones. Opens a series first if
   * necessary. For the leader only: it stops early, or rejects, if leadership is lost.
   */
  flush(): Promise<void> {
    return this.#writes.run(async () => {
      // Called for its side effect: records the age before the entries can leave the buffer.
      this.unsavedMs();
      const session = this.#currentSession ?? (await this.#open());
      await session.manifest?.finish();
      session.manifest = undefined;
      this.#known = session.writer;
      await this.#append(session.writer, () => this.#currentSession === session);
    });
  }

  /**
   * The final flush at shutdown (BACKUP-I11). Followers flush too: when all members stop together,
   * leadership may be transferred to a member that exits before it writes. This is safe because
   * applied entries are committed, so two members can at worst upload the same entries twice.
   */
  async close(): Promise<void> {
    const { member, store } = this.#ports;
    if (this.isInCharge) {
      await this.flush();
      return this.#writes.run(async () => this.series?.mark());
    }
    await this.#writes.run(async () => {
      const writer = this.#known;
      if (writer === undefined || member.health.stateCondition.rejectsClients) return;
      if (this.recent.segmentAfter(writer.index).length === 0) return;
      // If this member's --backup-url differs from the leader's, the series is not there, and
      // writing would create a directory of segments without a snapshot.
      if (!(await store.directories()).includes(writer.name)) return;
      await this.#append(writer, () => this.#canAppendTo(writer));
    });
  }

  get #currentSession(): Session | undefined {
    const session = this.#session;
    if (!this.isInCharge || session?.term !== this.#ports.member.raft.term) return undefined;
    return this.#canAppendTo(session.writer) ? session : undefined;
  }

  /**
   * False if entries after the series' end have left the buffer, so appending would leave a gap.
   */
  #canAppendTo({ index }: SeriesWriter): boolean {
    return (this.recent.first?.index ?? 0) <= index + 1;
  }

  #record(entry: Entry, revision: number): void {
    const monotonicMs = this.#ports.member.clock.monotonicMs();
    this.recent.add({ entry, index: entry.index, revision, monotonicMs });
  }

  async #open(): Promise<Session> {
    const { member } = this.#ports;
    const { term } = member.raft;
    const { head, manifest } = await openSeries(this.#known?.head, this.recent, this.#ports);
    if (!this.isInCharge || member.raft.term !== term)
      throw new BackupError('BACKUP_REJECTED', 'this member is no longer the leader');
    const writer = this.#writerAt(head);
    this.#session = { term, writer, manifest, check: new SeriesCheck(writer, this.#ports) };
    return this.#session;
  }

  #writerAt(head: SeriesHead): SeriesWriter {
    const { store, member, recipients } = this.#ports;
    return new SeriesWriter(head, { store, clock: member.clock, recipients });
  }

  /** Uploads segments up to the index applied at the call, so it returns even under steady load. */
  async #append(writer: SeriesWriter, mayWrite: () => boolean): Promise<void> {
    const { appliedIndex } = this.#ports.member.raft;
    for (;;) {
      this.#advanceTo(writer.index, writer.base !== undefined);
      if (!mayWrite() || writer.index >= appliedIndex) return;
      const entries = this.recent.segmentAfter(writer.index);
      if (entries.length === 0) return;
      await writer.append(entries);
    }
  }

  /**
   * Records that the entries up to `index` are archived. The entry at `index` stays buffered: a new
   * leader compares it with the last segment. `isRestorable` is false without a base snapshot.
   */
  #advanceTo(index: LogIndex, isRestorable: boolean): void {
    this.#knownIndex = index;
    if (!this.#retainsEntries) this.recent.dropBefore(index);
    if (isRestorable) this.resetUnsavedAge();
  }

  /**
   * Rejects with BACKUP_MISSING if the base snapshot or a segment after it is gone, and drops the
   * session. The next run reopens the series, which leads to a new snapshot (BACKUP-I6).
   */
  async #checkBase(): Promise<void> {
    const session = this.#currentSession;
    if (session === undefined || (await session.check.isIntact())) return;
    const { writer } = session;
    const lost = `${writer.base?.name} or a segment after it is missing from the backup`;
    writer.base = undefined;
    this.#session = undefined;
    this.#waitingSinceMs ??= this.#ports.member.clock.monotonicMs();
    throw new BackupError('BACKUP_MISSING', lost);
  }

  /** Polls the leader for its head, and discards the entries that the leader has archived. */
  async #follow(): Promise<void> {
    const { member, callPeer } = this.#ports;
    const leader = member.cluster.member(member.raft.leader);
    if (leader === undefined || member.raft.isLeader) return;
    const { term } = member.raft;
    const head = parseHead(await callPeer(leader, 'archived', HEAD_REQUEST));
    if (head === 0 || this.isInCharge) return;
    this.#knownTerm = term;
    if (typeof head === 'object') this.#known = this.#writerAt(head);
    this.#advanceTo(typeof head === 'object' ? head.index : head, true);
  }
}
