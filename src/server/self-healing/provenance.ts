/**
 * `member/provenance.json`: where this member's state came from, and what comparisons found about it.
 * None of this may be forgotten at a restart, and none of it can go into the raft log, which etcd
 * must be able to apply. A data directory without the file has an independent state.
 */
import { createHash } from 'node:crypto';
import type { LogIndex } from '../../base/ids.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { SnapshotExchange } from '../../base/ports/peer-transport.ts';
import { type Entry, EntryType, type Message } from '../../pb/index.ts';
import type { OpenedStorage } from '../storage/open-storage.ts';

export interface ProvenanceRecord {
  /** Tells apart clusters that were bootstrapped with the same IDs; empty if unknown. */
  readonly history: string;
  /** Index of the last snapshot received, until the state is confirmed; 0 for an independent state. */
  readonly copyIndex: LogIndex;
  /** A majority has another state, which may replace this one. */
  readonly isOutvoted: boolean;
  /** IDs of the members that had another state when no majority could decide. */
  readonly dissenters: readonly string[];
  /** By ID, the members that are known to have started, and the mount points of their data. */
  readonly mountPoints: Readonly<Record<string, readonly string[]>>;
}

const INDEPENDENT: ProvenanceRecord = {
  history: '',
  copyIndex: 0,
  isOutvoted: false,
  dissenters: [],
  mountPoints: {},
};

export class Provenance {
  /** Rejects if no snapshot may replace the state now. */
  admitSnapshot: () => Promise<void> = () => Promise.resolve();
  readonly #files: FileSystem;
  readonly #directory: string;
  #record: ProvenanceRecord;
  #saved: string;
  /** The next entry that may be the first request of the history. */
  #nextIndex: LogIndex = 1;

  /** Throws FileError. */
  constructor(
    files: FileSystem,
    memberDirectory: string,
    { entries, hardState, meta }: Pick<OpenedStorage, 'entries' | 'hardState' | 'meta'>,
  ) {
    this.#files = files;
    this.#directory = memberDirectory;
    this.#record = this.#load();
    this.#saved = JSON.stringify(this.#record);
    const committed = Math.max(hardState.commit, meta.consistentIndex);
    for (const entry of entries) if (entry.index <= committed) this.observe(entry);
  }

  get record(): ProvenanceRecord {
    return this.#record;
  }

  /** Changes the record in memory; {@link save} writes it. */
  update(change: Partial<ProvenanceRecord>): void {
    this.#record = { ...this.#record, ...change };
  }

  noteStarted(id: string, mountPoints: readonly string[]): void {
    this.update({ mountPoints: { ...this.#record.mountPoints, [id]: mountPoints } });
  }

  /** Takes committed entries in order. The first request names the history: its ID holds a time. */
  observe({ index, type, data }: Entry): void {
    if (this.#record.history !== '' || index !== this.#nextIndex) return;
    this.#nextIndex++;
    if (type !== EntryType.EntryNormal || data === undefined || data.length === 0) return;
    this.update({ history: createHash('sha256').update(data).digest('hex').slice(0, 16) });
  }

  /** Marks the state as a copy before a snapshot is stored, so that no crash loses the mark. */
  guard(exchange: SnapshotExchange<Message>): SnapshotExchange<Message> {
    return {
      open: (...args) => exchange.open(...args),
      save: async (message, ...args) => {
        await this.admitSnapshot();
        const index = message.snapshot?.metadata.index ?? 0;
        this.update({ copyIndex: Math.max(index, this.#record.copyIndex) });
        this.save();
        return exchange.save(message, ...args);
      },
    };
  }

  /** Replaces the file atomically if the record has changed. Throws FileError. */
  save(): void {
    const text = JSON.stringify(this.#record);
    if (text === this.#saved) return;
    const temporary = `${this.#path}.tmp`;
    this.#files.removeTree(temporary);
    const file = this.#files.open(temporary, 'create');
    try {
      file.write(Buffer.from(text), 0);
      file.dataSync();
    } finally {
      file.close();
    }
    this.#files.rename(temporary, this.#path);
    this.#files.syncDirectory(this.#directory);
    this.#saved = text;
  }

  get #path(): string {
    return `${this.#directory}/provenance.json`;
  }

  #load(): ProvenanceRecord {
    if (this.#files.stat(this.#path) === undefined) return INDEPENDENT;
    const text = Buffer.from(this.#files.readFile(this.#path)).toString();
    // An unreadable record proves no independence.
    return parseLike(INDEPENDENT, text) ?? { ...INDEPENDENT, copyIndex: 1 };
  }
}

/** Parses a JSON object that has each field of `model`, with the same type; otherwise undefined. */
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
