/**
 * `member/provenance.json`: where this member's state came from, and what comparisons found about
 * it. It has to survive a restart, or a member would serve a diverged state again, or count a copy
 * as independent.
 *
 * It is a file of its own because it differs between members, and because the raft log may hold
 * only entries that etcd can apply. A data directory without the file, such as one from etcd,
 * counts as having an independent state.
 */

import type { LogIndex, MemberId, Revision } from '../../../base/ids.ts';
import { parseLike } from '../../../base/parse-like.ts';
import type { FileSystem } from '../../../base/ports/file-system.ts';
import { SerialQueue } from '../../../base/serial-queue.ts';
import { hexId } from '../../cluster/member.ts';
import type { TiedStates } from './tied-states.ts';
import { type Comparison, outvotersOf, tiedWith, tiesOf, type Verdict } from './verdict.ts';

/** The content of the file. The field names are its JSON keys, and member IDs are in hex. */
export interface ProvenanceRecord {
  /**
   * Set only by earlier versions, which derived the cluster ID from the flags, and told two
   * bootstraps apart by this value. `start-check.ts` still compares it for their data.
   */
  readonly history: string;
  /**
   * The raft index of the newest snapshot received, or 0 if there was none or a KV hash comparison
   * has confirmed the data since. A snapshot repeats any divergence of its sender, so until then
   * this member's hash is not independent evidence.
   */
  readonly copyIndex: LogIndex;
  /** Whether the verdict is `replaceable`. */
  readonly isOutvoted: boolean;
  /** Ties that releases up to 0.12.0 have stored. Written empty, since they require the field. */
  readonly dissenters: readonly string[];
  /**
   * The members that are known to have started, with the mount points of their data. A member whose
   * volume is not mounted looks wiped to itself, so its peers keep this evidence for it.
   */
  readonly mountPoints: Readonly<Record<string, readonly string[]>>;
  /**
   * Equals `copyIndex` once the divergence check has confirmed the copy's summary. A summary omits
   * the values, so `copyIndex` itself stays set until KV hashes confirm those too.
   */
  readonly confirmedCopyIndex?: LogIndex;
  readonly outvotedBy?: readonly string[];
  /** The voters with which this member is in a tie. */
  readonly undecided?: readonly string[];
  /** The states with which this member is in a tie, for `undecided` and for `dissenters`. */
  readonly undecidedStates?: TiedStates;
  readonly dissenterStates?: TiedStates | undefined;
  /** The member had served no client since its start when its tie began, and so rejects them (DIVERGE-I8). */
  readonly hasStartedIntoTie?: boolean;
  /**
   * The index of the last snapshot that was installed. Unlike `copyIndex`, it is set only after the
   * install.
   */
  readonly installedIndex?: LogIndex;
  /**
   * Whether the verdict in `outvotedBy` has also been marked in the backend (`verdict-keeper.ts`).
   */
  readonly hasVerdictMark?: boolean;
  /** The member has run as a learner, and has not passed the check of a new voter since (PEERS-I1). */
  readonly awaitsVoterCheck?: boolean;
}

const INDEPENDENT: ProvenanceRecord = {
  history: '',
  copyIndex: 0,
  isOutvoted: false,
  dissenters: [],
  mountPoints: {},
};

/**
 * The record in memory, and its file. Changes become durable only with {@link save}, which
 * {@link beforeSnapshot} calls before each snapshot, and the checks after a change.
 */
export class Provenance {
  /**
   * Awaited before a received snapshot is stored; rejects if no snapshot may replace the state now.
   * `StateRepair` sets it, so without auto-repair every snapshot is admitted.
   */
  admitSnapshot: () => Promise<void> = () => Promise.resolve();
  /**
   * The highest revision that this member can have served before it started. Set only if a majority
   * of the voters had reached that revision at the start, and not saved. Until the member serves a
   * client, auto-repair uses this instead of the current revision: a member that was restored alone
   * replays the raft log on top of the restored data, so its revision gets ahead of the cluster's.
   */
  coveredRevision: Revision | undefined;
  /** The file could not be parsed, so any verdict in it is lost. */
  wasMalformed = false;
  readonly #files: FileSystem;
  readonly #directory: string;
  readonly #writes = new SerialQueue();
  #record: ProvenanceRecord;
  #text: string;
  /** The record as last loaded or written, to skip needless writes. */
  #saved: string;
  /** Whether the record has changed since the last {@link save} was requested. */
  #hasChanged = false;

  /** Loads the file. Throws FileError. */
  constructor(files: FileSystem, memberDirectory: string) {
    this.#files = files;
    this.#directory = memberDirectory;
    this.#record = this.#load();
    this.#text = JSON.stringify(this.#record);
    this.#saved = this.#text;
  }

  get record(): ProvenanceRecord {
    return this.#record;
  }

  get isSaved(): boolean {
    return this.#text === this.#saved;
  }

  /** Releases up to 0.11 kept auto-repair's verdict apart. The stricter one holds, and all ties do. */
  get verdict(): Verdict {
    const { isOutvoted, outvotedBy, dissenters, undecided } = this.#record;
    const by = parseIds(outvotedBy);
    if (isOutvoted || by.length > 0) return { state: isOutvoted ? 'replaceable' : 'outvoted', by };
    const states = { ...this.#record.dissenterStates, ...this.#record.undecidedStates };
    const peers = [...parseIds(dissenters), ...parseIds(undecided)].map(hexId);
    return tiedWith(Object.fromEntries(peers.map((id) => [id, states[id]])));
  }

  /** Only for `VerdictKeeper`. */
  setVerdict(verdict: Verdict, hasStartedIntoTie = false): void {
    if (verdict.state === 'trusted' && this.verdict.state === 'trusted') return;
    const [by, ties] = [outvotersOf(verdict), tiesOf(verdict)];
    this.update({
      isOutvoted: verdict.state === 'replaceable',
      outvotedBy: by.map(hexId).sort(),
      undecided: Object.keys(ties).sort(),
      undecidedStates: ties,
      hasStartedIntoTie,
      dissenters: [],
      dissenterStates: undefined,
      ...(by.length === 0 && { hasVerdictMark: false }),
    });
  }

  /** Whether the state came from a snapshot, and this kind of evidence has not confirmed it since. */
  isCopy(evidence: Comparison['evidence']): boolean {
    const { copyIndex, confirmedCopyIndex } = this.#record;
    return copyIndex > 0 && (evidence === 'hashes' || copyIndex !== confirmedCopyIndex);
  }

  /** A snapshot that is stored, but was not installed at `comparedIndex`, stays unconfirmed. */
  confirmCopy(evidence: Comparison['evidence'], comparedIndex: LogIndex): void {
    const { copyIndex } = this.#record;
    if (!this.isCopy(evidence) || comparedIndex < copyIndex) return;
    this.update(evidence === 'hashes' ? { copyIndex: 0 } : { confirmedCopyIndex: copyIndex });
  }

  /** Changes the record in memory; {@link save} writes it. */
  update(change: Partial<ProvenanceRecord>): void {
    const previous = this.#text;
    this.#record = { ...this.#record, ...change };
    this.#text = JSON.stringify(this.#record);
    this.#hasChanged ||= this.#text !== previous;
  }

  /** Writes a change once. If that fails, a periodic {@link save} retries, and logs the error. */
  saveInBackground(): void {
    if (this.#hasChanged) this.save().catch(() => undefined);
  }

  /** Records, in memory, that member `id` has run with its data under these mount points. */
  noteStarted(id: string, mountPoints: readonly string[]): void {
    this.update({ mountPoints: { ...this.#record.mountPoints, [id]: mountPoints } });
  }

  /**
   * To be called for every received snapshot, whether raft or a repair caused it. The state is
   * marked as a copy before the snapshot is stored; in the other order, a crash could leave a copy
   * that counts as independent (HEAL-I6). A file that stays unwritable must not keep a member from
   * catching up, so after one failed write, the next snapshot is accepted with the mark only in
   * memory.
   */
  async beforeSnapshot(index: LogIndex): Promise<void> {
    await this.admitSnapshot();
    this.update({ copyIndex: Math.max(index, this.#record.copyIndex), confirmedCopyIndex: 0 });
    const hasFailed = this.#saved === '';
    await this.save().catch((error: unknown) => (hasFailed ? undefined : Promise.reject(error)));
  }

  /** Replaces the file atomically if the record has changed. Rejects with FileError. */
  save(): Promise<void> {
    this.#hasChanged = false;
    return this.#writes.run(() => this.#write());
  }

  /** Resolves when no {@link save} is in progress. */
  settled(): Promise<void> {
    return this.#writes.settled();
  }

  async #write(): Promise<void> {
    const text = this.#text;
    if (text === this.#saved) return;
    const temporary = `${this.#path}.tmp`;
    // A write that fails may still have replaced the file.
    this.#saved = '';
    await this.#files.background.remove(temporary);
    await this.#files.background.createFile(temporary, Buffer.from(text));
    await this.#files.background.rename(temporary, this.#path);
    await this.#files.background.syncDirectory(this.#directory);
    this.#saved = text;
  }

  get #path(): string {
    return `${this.#directory}/provenance.json`;
  }

  #load(): ProvenanceRecord {
    if (this.#files.stat(this.#path) === undefined) return INDEPENDENT;
    const text = Buffer.from(this.#files.readFile(this.#path)).toString();
    // With a malformed file the data's origin is unknown, so treat it as an unconfirmed snapshot.
    const record = parseLike(INDEPENDENT, text);
    this.wasMalformed = record === undefined;
    return record ?? { ...INDEPENDENT, copyIndex: 1 };
  }
}

function parseIds(texts: unknown): MemberId[] {
  if (!Array.isArray(texts)) return [];
  return texts.map(String).flatMap((text) => (/^[\da-f]+$/.test(text) ? BigInt(`0x${text}`) : []));
}
