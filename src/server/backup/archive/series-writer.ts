/** Appends to one series: segments, each chained to the one before, and marks. */
import type { LogIndex, Revision } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import { markName, type SnapshotFile, type Stamp, segmentName } from './catalog.ts';
import { encodeSegment, hashOf } from './log-segment.ts';
import type { AppliedEntry } from './recent-entries.ts';
import { type BackupStore, Upload } from './store.ts';

/** How far a series has come. The leader sends it to followers, as JSON. */
export interface SeriesHead {
  readonly series: string;
  /** The last archived entry, the revision after it, and the hash of its segment. */
  readonly index: LogIndex;
  readonly revision: Revision;
  readonly hash: string;
  readonly uptimeMs: number;
  /** The newest snapshot from which the log leads to `index`. Without one the newest writes cannot be restored. */
  readonly base: SnapshotFile | undefined;
}

export interface SeriesWriterPorts {
  readonly store: BackupStore;
  readonly clock: Clock;
  readonly recipients: readonly string[];
}

export class SeriesWriter {
  readonly name: string;
  base: SnapshotFile | undefined;
  /** Wall-clock time in the name of the last segment or mark of this writer. */
  stampedMs = -Infinity;
  readonly #ports: SeriesWriterPorts;
  readonly #uptimeOffsetMs: number;
  #end: Pick<SeriesHead, 'index' | 'revision' | 'hash'>;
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

  get uptimeMs(): number {
    return Math.ceil(this.#ports.clock.monotonicMs() + this.#uptimeOffsetMs);
  }

  get head(): SeriesHead {
    return { series: this.name, ...this.#end, uptimeMs: this.uptimeMs, base: this.base };
  }

  /**
   * Writes and verifies a segment of `entries`, which follow {@link index}. After a failure the next call finishes that
   * same file instead, so that failures leave no pile of overlapping segments.
   */
  async append(entries: readonly AppliedEntry[]): Promise<void> {
    this.#pending ??= await this.#encode(entries);
    const { upload, stamp, hash } = this.#pending;
    await upload.finish();
    this.#pending = undefined;
    this.#end = { index: stamp.index, revision: stamp.revision, hash };
    this.stampedMs = stamp.atMs;
  }

  /** Records that the cluster is running now. */
  async mark(): Promise<void> {
    const { store, clock } = this.#ports;
    const atMs = Math.floor(clock.wallMs());
    await store.write(markName(this.name, { ...this.#end, atMs, uptimeMs: this.uptimeMs }), []);
    this.stampedMs = atMs;
  }

  async #encode(entries: readonly AppliedEntry[]) {
    const { store, clock, recipients } = this.#ports;
    // One reading of the wall clock for all, so that times never go back within a segment.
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
