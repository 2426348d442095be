/** Appends hash-chained log segments, and marks, to one series. */
import type { LogIndex, Revision } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import { markName, type SnapshotFile, type Stamp, segmentName } from './catalog.ts';
import { encodeSegment, hashOf } from './log-segment.ts';
import type { AppliedEntry } from './recent-entries.ts';
import { type BackupStore, Upload } from './store.ts';

/**
 * All that is needed to continue a series. Sent between members as JSON, so its field names are
 * part of the peer protocol.
 */
export interface SeriesHead {
  readonly series: string;
  /** The last archived entry, the revision after it, and the hash of its segment. */
  readonly index: LogIndex;
  readonly revision: Revision;
  readonly hash: string;
  readonly uptimeMs: number;
  /**
   * The base snapshot: the newest verified one from which the log can be replayed up to `index`.
   * Without one, new segments are uploaded but may not be restorable.
   */
  readonly base: SnapshotFile | undefined;
}

export interface SeriesWriterPorts {
  readonly store: BackupStore;
  readonly clock: Clock;
  readonly recipients: readonly string[];
}

/**
 * Holds a series' head and advances it. The caller must serialize writes. Followers keep an
 * instance too, so that the uptime keeps counting on their own monotonic clock.
 */
export class SeriesWriter {
  readonly name: string;
  /** See {@link SeriesHead.base}. Set once a snapshot is verified; cleared if it is lost. */
  base: SnapshotFile | undefined;
  /** Wall-clock time in the name of the last segment or mark of this writer. */
  stampedMs = -Infinity;
  readonly #ports: SeriesWriterPorts;
  readonly #uptimeOffsetMs: number;
  #end: Pick<SeriesHead, 'index' | 'revision' | 'hash'>;
  /** The segment whose upload has not been verified yet. */
  #pending: { upload: Upload; stamp: Stamp; hash: string } | undefined;

  constructor(head: SeriesHead, ports: SeriesWriterPorts) {
    const { index, revision, hash } = head;
    this.name = head.series;
    this.base = head.base;
    this.#end = { index, revision, hash };
    this.#uptimeOffsetMs = head.uptimeMs - ports.clock.monotonicMs();
    this.#ports = ports;
  }

  get index(): LogIndex {
    return this.#end.index;
  }

  /** Whether {@link base} is a snapshot of an ancestor, from before a restart. */
  get hasInheritedBase(): boolean {
    return this.base?.name.startsWith(`${this.name}/`) === false;
  }

  /** The uptime of the initial head, plus the monotonic time since. */
  get uptimeMs(): number {
    return Math.ceil(this.#ports.clock.monotonicMs() + this.#uptimeOffsetMs);
  }

  get head(): SeriesHead {
    return { series: this.name, ...this.#end, uptimeMs: this.uptimeMs, base: this.base };
  }

  /**
   * Uploads and verifies a segment of `entries`, which must be non-empty and start at `index + 1`.
   * After a failure, the next call ignores its argument and retries the same file, so overlapping
   * segments do not pile up (BACKUP-I6). Callers must therefore re-read {@link index} afterwards.
   */
  async append(entries: readonly AppliedEntry[]): Promise<void> {
    this.#pending ??= await this.#encode(entries);
    const { upload, stamp, hash } = this.#pending;
    await upload.finish();
    this.#pending = undefined;
    this.#end = { index: stamp.index, revision: stamp.revision, hash };
    this.stampedMs = stamp.atMs;
  }

  /** Writes an empty file whose name records that the cluster is running now, at this index. */
  async mark(): Promise<void> {
    const { store, clock } = this.#ports;
    const atMs = Math.floor(clock.wallMs());
    await store.write(markName(this.name, { ...this.#end, atMs, uptimeMs: this.uptimeMs }), []);
    this.stampedMs = atMs;
  }

  async #encode(entries: readonly AppliedEntry[]) {
    const { store, clock, recipients } = this.#ports;
    // Convert all times with one offset, so that they never decrease within a segment.
    const offsetMs = clock.wallMs() - clock.monotonicMs();
    const archived = entries.map(({ entry, index, revision, monotonicMs }) => ({
      entry,
      index,
      revision,
      atMs: Math.max(0, Math.round(monotonicMs + offsetMs)),
    }));
    const { index, revision, atMs } = archived.at(-1) as (typeof archived)[number];
    const stamp = { index, revision, atMs, uptimeMs: this.uptimeMs };
    const name = segmentName(this.name, stamp, this.index + 1);
    const bytes = await encodeSegment({ name, previous: this.#end.hash }, archived, recipients);
    return { upload: new Upload(store, name, bytes), stamp, hash: hashOf(bytes) };
  }
}
