/**
 * `member/provenance.json`: where this member's state came from, and what comparisons found about
 * it. It has to survive a restart, or a member would serve a disputed state again, or count a copy
 * as independent.
 *
 * It is a file of its own because it differs between members, and because the raft log may hold
 * only entries that etcd can apply. A data directory without the file, such as one from etcd,
 * counts as having an independent state.
 */

import type { LogIndex, Revision } from '../../base/ids.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { SnapshotExchange } from '../../base/ports/peer-transport.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import type { Message } from '../../pb/index.ts';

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
  /** A majority of voters agrees on a different KV hash, so this member's data may be replaced. */
  readonly isOutvoted: boolean;
  /** The voters whose data differed from this member's while neither side had a majority. */
  readonly dissenters: readonly string[];
  /**
   * The members that are known to have started, with the mount points of their data. A member whose
   * volume is not mounted looks wiped to itself, so its peers keep this evidence for it.
   */
  readonly mountPoints: Readonly<Record<string, readonly string[]>>;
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
 * {@link guard} calls before each snapshot, and `StateRepair` periodically.
 */
export class Provenance {
  /**
   * Awaited before a received snapshot is stored; rejects if no snapshot may replace the state now.
   * `StateRepair` sets it, so without auto-repair every snapshot is admitted.
   */
  admitSnapshot: () => Promise<void> = () => Promise.resolve();
  /**
   * The highest revision that the member can have served before its start, if a majority of the voters
   * had reached it then. Not saved.
   * A member that was restored alone replays the log on top of it, and so gets ahead.
   */
  coveredRevision: Revision | undefined;
  readonly #files: FileSystem;
  readonly #directory: string;
  readonly #writes = new SerialQueue();
  #record: ProvenanceRecord;
  /** The record as last loaded or written, to skip needless writes. */
  #saved: string;

  /** Loads the file. Throws FileError. */
  constructor(files: FileSystem, memberDirectory: string) {
    this.#files = files;
    this.#directory = memberDirectory;
    this.#record = this.#load();
    this.#saved = JSON.stringify(this.#record);
  }

  get record(): ProvenanceRecord {
    return this.#record;
  }

  /** Changes the record in memory; {@link save} writes it. */
  update(change: Partial<ProvenanceRecord>): void {
    this.#record = { ...this.#record, ...change };
  }

  /** Records, in memory, that member `id` has run with its data under these mount points. */
  noteStarted(id: string, mountPoints: readonly string[]): void {
    this.update({ mountPoints: { ...this.#record.mountPoints, [id]: mountPoints } });
  }

  /**
   * Wraps the snapshot exchange so that every received snapshot, raft's own or a repair's, has to
   * pass {@link admitSnapshot}. The state is durably marked as a copy before the snapshot is
   * stored; in the other order, a crash could leave a copy that counts as independent (CARE-I6).
   */
  guard(exchange: SnapshotExchange<Message>): SnapshotExchange<Message> {
    return {
      open: (...args) => exchange.open(...args),
      save: async (message, ...args) => {
        await this.admitSnapshot();
        const index = message.snapshot?.metadata.index ?? 0;
        this.update({ copyIndex: Math.max(index, this.#record.copyIndex) });
        await this.save();
        return exchange.save(message, ...args);
      },
    };
  }

  /** Replaces the file atomically if the record has changed. Rejects with FileError. */
  save(): Promise<void> {
    return this.#writes.run(() => this.#write());
  }

  /** Resolves when no {@link save} is in progress. */
  settled(): Promise<void> {
    return this.#writes.settled();
  }

  async #write(): Promise<void> {
    const text = JSON.stringify(this.#record);
    if (text === this.#saved) return;
    const temporary = `${this.#path}.tmp`;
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
    return parseLike(INDEPENDENT, text) ?? { ...INDEPENDENT, copyIndex: 1 };
  }
}

/**
 * Parses a JSON object that has every field of `model`, with the same type; otherwise returns
 * undefined. The check is shallow, and extra fields are allowed, so later versions can add some.
 */
export function parseLike<T extends object>(model: T, text: string): T | undefined {
  const kindOf = (value: unknown): string => Object.prototype.toString.call(value);
  try {
    const parsed = JSON.parse(text) as Record<string, unknown>;
    const fits = Object.entries(model).every(([key, one]) => kindOf(parsed[key]) === kindOf(one));
    return fits ? (parsed as T) : undefined;
  } catch {
    return undefined;
  }
}
