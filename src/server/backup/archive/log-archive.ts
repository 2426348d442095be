/** The leader writes the applied entries to the backup, segment by segment. Followers keep track, to take over. */
import type { LogIndex, Term } from '../../../base/ids.ts';
import type { Entry } from '../../../pb/index.ts';
import { BackupError } from './backup-error.ts';
import { HEAD_REQUEST, type OpenSeriesPorts, openSeries, parseHead } from './open-series.ts';
import { RecentEntries, SEGMENT_BYTES } from './recent-entries.ts';
import { SeriesCheck } from './series-check.ts';
import { type SeriesHead, SeriesWriter } from './series-writer.ts';
import type { Upload } from './store.ts';

/** A follower asks a new leader this often until it has the head: it cannot continue a series that it does not know. */
const FIRST_HEAD_MS = 300;

export interface LogArchivePorts extends OpenSeriesPorts {
  readonly recipients: readonly string[];
}

/** This member's right to write, for one term. */
interface Session {
  readonly term: Term;
  readonly writer: SeriesWriter;
  readonly check: SeriesCheck;
  manifest: Upload | undefined;
}

export class LogArchive {
  readonly recent = new RecentEntries();
  readonly #intervalMs: number;
  readonly #ports: LogArchivePorts;
  #session: Session | undefined;
  /** The series of the running cluster, as this member last wrote it or heard of it. */
  #known: SeriesWriter | undefined;
  /** The last entry that is in the backup, as far as this member knows. */
  #knownIndex: LogIndex = 0;
  /** The term in which a leader last sent its head. */
  #knownTerm: Term = 0;
  #lastRunMs = -Infinity;
  /** Monotonic time of the oldest entry that was seen to wait, even if it has been discarded since. */
  #waitingSinceMs: number | undefined;
  #retainsEntries = false;
  /** Writes run one after the other. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(intervalMs: number, ports: LogArchivePorts) {
    const { member } = ports;
    this.#intervalMs = intervalMs;
    this.#ports = ports;
    member.observers.push({ entry: (entry) => this.#record(entry, member.store.currentRevision) });
  }

  /** Takes the log as it was read at the start: its end may have missed the backup in a crash. */
  remember(entries: readonly Entry[]): void {
    const { appliedIndex } = this.#ports.member.raft;
    for (const entry of entries) if (entry.index <= appliedIndex) this.#record(entry, 0);
  }

  get isInCharge(): boolean {
    const { raft, conditions } = this.#ports.member;
    return raft.isLeader && conditions.state === undefined;
  }

  /** Undefined unless this member is in charge, and has all entries that follow the series. */
  get series(): SeriesWriter | undefined {
    const session = this.#currentSession;
    return session?.manifest === undefined ? session?.writer : undefined;
  }

  /** The response to the peer request `archived`. */
  describe(request: string): string {
    // A leader that has not opened its series yet may know less than the member that asks.
    if (this.isInCharge && this.series === undefined) return '0';
    return JSON.stringify((request === HEAD_REQUEST && this.#known?.head) || this.#knownIndex);
  }

  /** Age of the oldest write that no restore would bring back. */
  unsavedMs(): number {
    this.#waitingSinceMs ??= this.recent.segmentAfter(this.#knownIndex, 1).at(-1)?.monotonicMs;
    return Math.max(0, this.#ports.member.clock.monotonicMs() - (this.#waitingSinceMs ?? Infinity));
  }

  /** To be called when more can be restored than before. */
  resetUnsavedAge(): void {
    this.#waitingSinceMs = undefined;
  }

  /** Keeps archived entries in {@link recent} while `work` runs. */
  async retainEntriesDuring<T>(work: () => Promise<T>): Promise<T> {
    this.#retainsEntries = true;
    try {
      return await work();
    } finally {
      this.#retainsEntries = false;
    }
  }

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
      if (isDue) await this.#enqueue(async () => this.#currentSession?.check.markIfNeeded());
    } else await this.#follow();
    if (isDue) this.#lastRunMs = nowMs;
  }

  /** As leader, writes all that is applied by now. */
  flush(): Promise<void> {
    return this.#enqueue(async () => {
      this.unsavedMs();
      const session = this.#currentSession ?? (await this.#open());
      await session.manifest?.finish();
      session.manifest = undefined;
      this.#known = session.writer;
      await this.#append(session.writer, () => this.#currentSession === session);
    });
  }

  /**
   * The last flush of a member that stops, in any role: when all members stop together, leadership moves to one that
   * will never write. Applied entries are committed, so two members can only write the same ones twice.
   */
  async close(): Promise<void> {
    const { member, store } = this.#ports;
    if (this.isInCharge) {
      await this.flush();
      return this.#enqueue(async () => this.series?.mark());
    }
    await this.#enqueue(async () => {
      const writer = this.#known;
      if (writer === undefined || member.conditions.state !== undefined) return;
      if (this.recent.segmentAfter(writer.index).length === 0) return;
      // A member whose location is not the leader's would begin a directory that nothing can be restored from.
      if (!(await store.directories()).includes(writer.name)) return;
      await this.#append(writer, () => this.#canAppendTo(writer));
    });
  }

  get #currentSession(): Session | undefined {
    const session = this.#session;
    if (!this.isInCharge || session?.term !== this.#ports.member.raft.term) return undefined;
    return this.#canAppendTo(session.writer) ? session : undefined;
  }

  #canAppendTo({ index }: SeriesWriter): boolean {
    return (this.recent.first?.index ?? 0) <= index + 1;
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => undefined);
    return result;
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

  #advanceTo(index: LogIndex, isRestorable: boolean): void {
    this.#knownIndex = index;
    if (!this.#retainsEntries) this.recent.dropBefore(index);
    if (isRestorable) this.resetUnsavedAge();
  }

  /** After a loss the series is opened again, which finds that it needs a snapshot. */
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
