/** Computes one KV hash from a view of the backend, and reads no rows whose CRC is known. */
import { RunningCrc32c } from '../../base/crc32c.ts';
import type { Revision } from '../../base/ids.ts';
import {
  type Backend,
  type BackendRow,
  type BackendView,
  Bucket,
} from '../../base/ports/backend.ts';
import { readRevisionKey, revisionKey } from '../backend/revision-key.ts';
import type { KeptRows } from './kept-rows.ts';
import { type HashSpan, KvHash, type RowsSum } from './kv-hash.ts';
import { scanRows } from './row-scan.ts';

/** All rows with main revisions in [from, to). */
export interface KnownRows extends RowsSum {
  readonly from: Revision;
  readonly to: Revision;
}

export interface SpanScanPorts {
  readonly backend: Pick<Backend, 'scan'>;
  readonly view: BackendView;
  readonly kept: KeptRows;
  /** The scan stops if it resolves to false. */
  readonly nextSlice: () => Promise<boolean>;
}

export class SpanScan {
  readonly hash: KvHash;
  /** The rows above the compact revision, once they are summed up. Later hashes begin with the same. */
  recent: KnownRows | undefined;
  readonly #span: HashSpan;
  readonly #ports: SpanScanPorts;

  constructor(span: HashSpan, ports: SpanScanPorts) {
    this.hash = new KvHash(span);
    this.#span = span;
    this.#ports = ports;
  }

  /**
   * `live` are rows up to the compact revision that are all live at the hashed one, in order. `recent`
   * is that of an earlier scan. Resolves to false if the scan was stopped.
   */
  async run(live: readonly KnownRows[], recent: KnownRows | undefined): Promise<boolean> {
    const end = Math.max(0, this.#span.revision + 1);
    const recentStart = Math.min(end, this.#span.compactRevision + 1);
    let next = 0;
    for (const rows of live) {
      if (!(await this.#scan(next, rows.from, this.#add))) return false;
      this.hash.addLive(rows);
      next = rows.to;
    }
    if (!(await this.#scan(next, recentStart, this.#add))) return false;
    // Until a row is kept, the hash depends on whether one of the later rows is.
    if (!this.hash.isComparable) return this.#scan(recentStart, end, this.#add);
    const isUsable = recent?.from === recentStart && recent.to <= end;
    const none = { from: recentStart, to: recentStart, crc: 0, bytes: 0 };
    return this.#addRecent(isUsable ? recent : none, end);
  }

  async #addRecent(known: KnownRows, end: Revision): Promise<boolean> {
    const crc = new RunningCrc32c(known.crc);
    let { bytes } = known;
    const isComplete = await this.#scan(known.to, end, ({ key, value }) => {
      crc.add(key);
      crc.add(value);
      bytes += key.length + value.length;
    });
    if (!isComplete) return false;
    this.recent = { from: known.from, to: end, crc: crc.digest(), bytes };
    this.hash.addLive(this.recent);
    return true;
  }

  readonly #add = ({ key: rowKey, value }: BackendRow): void => {
    const { main, sub, tombstone } = readRevisionKey(rowKey);
    const row = { main, sub, tombstone, rowKey, value };
    this.hash.add(row, () => this.#ports.kept.isLive(row));
  };

  async #scan(start: Revision, end: Revision, visit: (row: BackendRow) => void): Promise<boolean> {
    if (start >= end) return true;
    const { backend, view, nextSlice } = this.#ports;
    const [from, to] = [revisionKey(start, 0), revisionKey(end, 0)];
    const cursor = backend.scan({ bucket: Bucket.key, view, from, to, isTransient: true });
    return scanRows(cursor, nextSlice, visit);
  }
}
