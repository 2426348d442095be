/**
 * Takes, uploads and verifies the leader's periodic snapshots. The file is an etcd snapshot (a
 * bbolt database followed by its SHA-256), encrypted as a whole if there are recipients.
 */
import { createHash, type Hash } from 'node:crypto';
import { goDurationText } from '../../base/go-duration.ts';
import { humanBytes } from '../../base/human-bytes.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { BackupConfig } from '../../member/config/backup-config.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { appendChecksum } from '../../member/state-transfer/append-checksum.ts';
import type { StateSnapshot } from '../../member/state-transfer/state-snapshot.ts';
import { BackupError } from './backup-error.ts';
import { isEncrypted, recordName, type SnapshotFile, snapshotName } from './catalog.ts';
import { encrypt } from './encryption.ts';
import { historyOf } from './history.ts';
import type { LogArchive } from './log-archive.ts';
import { loadCatalog } from './manifest.ts';
import { SNAPSHOTS_KEPT } from './retention.ts';
import type { SeriesWriter } from './series-writer.ts';
import { StallWatch } from './stall-watch.ts';
import { type BackupStore, type Chunks, isLost, verify } from './store.ts';

/**
 * A snapshot that can be neither verified nor removed blocks the next one for `--backup-interval`,
 * but at least this long. It is also how long a start waits after a crash loop.
 */
const UNVERIFIED_MS = 600_000;

/** The part of auto-repair that keeps a diverged state out of the backup (BACKUP-I7). */
export interface RepairPort {
  /** Rejects unless a majority of voters has this member's KV hash. */
  confirmState(): Promise<void>;
  /** How often this member has sent its state to repair another. */
  readonly statesSent: number;
}

export interface SnapshotArchivePorts extends TaskPorts {
  readonly store: BackupStore;
  readonly log: LogArchive;
  readonly repair: RepairPort | undefined;
}

/** A snapshot that may be in the store, and has not been verified. */
interface Unverified {
  readonly file: SnapshotFile;
  readonly series: SeriesWriter;
  readonly sha256: string;
  readonly sizeBytes: number;
  readonly statesSent: number;
  /** Monotonic time at which verification is abandoned, so that a new snapshot can be taken. */
  readonly expiresMs: number;
}

/**
 * A periodic task that acts only while this member writes a series. A snapshot becomes the series'
 * base only after it has been read back and its verification record is written.
 */
export class SnapshotArchive {
  readonly #config: BackupConfig;
  readonly #ports: SnapshotArchivePorts;
  #unverified: Unverified | undefined;
  /** `repair.statesSent` when the last verified snapshot was taken. */
  #statesSent = 0;
  readonly #startMs: number;
  readonly #stall: StallWatch;
  #isClosing = false;

  constructor(config: BackupConfig, ports: SnapshotArchivePorts) {
    this.#config = config;
    this.#ports = ports;
    this.#stall = new StallWatch(ports);
    this.#startMs = ports.member.clock.monotonicMs();
  }

  /** Takes a snapshot if one is due, or retries the verification of the previous upload. */
  async run(): Promise<void> {
    const { log, member } = this.#ports;
    const { series } = log;
    if (series === undefined) return;
    if (this.#unverified !== undefined && member.clock.monotonicMs() >= this.#unverified.expiresMs)
      this.#unverified = undefined;
    if (this.#unverified === undefined && this.#isDue(series)) await this.#take(series);
    if (this.#unverified !== undefined) await this.#verify(this.#unverified);
  }

  /** Aborts an upload in progress at its next chunk. */
  close(): void {
    this.#isClosing = true;
    this.#stall.close();
  }

  /**
   * A snapshot is due if there is no base, or the base is older than `--backup-interval`, or it
   * predates enabling encryption or auto-repair. One is also due after this member has repaired
   * another, since the base may have been taken by the member that diverged.
   */
  #isDue({ base, uptimeMs }: SeriesWriter): boolean {
    const { repair } = this.#ports;
    const { backupIntervalMs, recipients } = this.#config;
    if (base === undefined || uptimeMs >= base.uptimeMs + backupIntervalMs) return true;
    if (recipients.length > 0 && !isEncrypted(base)) return true;
    if (repair === undefined) return false;
    return base.verification !== 'confirmed' || repair.statesSent !== this.#statesSent;
  }

  /**
   * A crash between upload and verification leaves a snapshot that does not count as a base. Rejects
   * soon after the start if that has happened repeatedly, or each start would add one (BACKUP-I13).
   */
  async #checkNoCrashLoop({ name }: SeriesWriter): Promise<void> {
    const { member, store } = this.#ports;
    if (member.clock.monotonicMs() >= this.#startMs + UNVERIFIED_MS) return;
    const all = await loadCatalog(store);
    const own = all.find((one) => one.name === name);
    const last = own === undefined ? [] : historyOf(own, all).snapshots.slice(-SNAPSHOTS_KEPT);
    if (last.filter(({ verification }) => verification === undefined).length < SNAPSHOTS_KEPT)
      return;
    throw new BackupError(
      'BACKUP_REJECTED',
      `the last ${SNAPSHOTS_KEPT} snapshots were never verified; the next is taken ${goDurationText(UNVERIFIED_MS)} after the start of this member`,
    );
  }

  async #take(series: SeriesWriter): Promise<void> {
    await this.#checkNoCrashLoop(series);
    const { member, log, repair } = this.#ports;
    const { store } = member;
    const statesSent = repair?.statesSent ?? 0;
    const { state, revision } = await this.#pinState();
    try {
      const stamp = {
        index: state.facts.index,
        revision,
        atMs: Math.ceil(member.clock.wallMs()),
        uptimeMs: series.uptimeMs,
      };
      // Upload the log first. A restarted cluster recognizes its series by the last segment, and
      // would take a series with a snapshot beyond that segment for another history.
      await this.#stall.watch(state, () => log.flush());
      await repair?.confirmState();
      // The hash was computed after the snapshot was pinned. A compaction or a state replacement in
      // between could have removed a diverged value from the hash, but not from the snapshot.
      if (repair !== undefined && (member.store !== store || store.compactRevision > revision))
        throw new BackupError(
          'BACKUP_REJECTED',
          'the snapshot could not be verified: a compaction ran during the KV hash comparison',
        );
      const file: SnapshotFile = {
        ...stamp,
        name: snapshotName(series.name, stamp, this.#config.recipients.length > 0),
        verification: repair === undefined ? 'verified' : 'confirmed',
      };
      await this.#stall.watch(state, () => this.#upload(state, { file, series, statesSent }));
    } finally {
      await state.close();
    }
  }

  /** Opens a consistent view of the backend and finds its revision. The caller closes `state`. */
  async #pinState(): Promise<{ state: StateSnapshot; revision: number }> {
    const { member, log } = this.#ports;
    return log.retainEntriesDuring(async () => {
      const state = await member.stateSnapshot();
      // The fallback may be higher than the snapshot's revision. That is safe: a restore to a
      // revision in between just starts from an older snapshot.
      const known = log.recent.at(state.facts.index)?.revision ?? 0;
      return { state, revision: known > 0 ? known : member.store.currentRevision };
    });
  }

  async #upload(
    state: StateSnapshot,
    snapshot: Pick<Unverified, 'file' | 'series' | 'statesSent'>,
  ): Promise<void> {
    const { member, store } = this.#ports;
    const { recipients, backupIntervalMs } = this.#config;
    const plain = appendChecksum(this.#whileOpen(snapshot.series, state.chunks()));
    // Runs when the last byte has been produced, not when the write returns: from then on the file
    // may be in the store even if the response is lost.
    const noteUnverified = (hash: Hash): void => {
      const expiresMs = member.clock.monotonicMs() + Math.max(backupIntervalMs, UNVERIFIED_MS);
      const sha256 = hash.digest('hex');
      this.#unverified = { ...snapshot, sha256, sizeBytes: state.sizeBytes, expiresMs };
    };
    await store.write(snapshot.file.name, hashChunks(encrypt(plain, recipients), noteUnverified));
  }

  /**
   * Aborts the upload at shutdown, which must not wait for it, or when this member stops writing
   * `series`. The next leader takes its own snapshot if one is due.
   */
  async *#whileOpen(series: SeriesWriter, chunks: Chunks): AsyncIterable<Uint8Array> {
    this.#stall.noteProgress();
    for await (const chunk of chunks) {
      if (this.#isClosing || this.#ports.log.series !== series)
        throw new BackupError(
          'BACKUP_REJECTED',
          'snapshot upload aborted: this member no longer writes that backup series',
        );
      yield chunk;
      this.#stall.noteProgress();
    }
  }

  /**
   * Reads the snapshot back and writes its verification record. A corrupt file is deleted, and the
   * next run takes a new snapshot. If the store itself fails, the next run verifies again instead
   * of uploading, so unusable snapshots do not pile up (BACKUP-I6).
   */
  async #verify({ file, series, sha256, sizeBytes, statesSent }: Unverified): Promise<void> {
    const { store, log, logger } = this.#ports;
    try {
      await verify(store, file.name, sha256);
    } catch (error) {
      if (!isLost(error)) throw error;
      if ((await store.list(file.name)).includes(file.name)) await store.remove(file.name);
      this.#unverified = undefined;
      throw error;
    }
    const fileName = file.name.slice(series.name.length + 1);
    await store.write(recordName(file), [utf8Bytes(`${sha256}  ${fileName}\n`)]);
    this.#unverified = undefined;
    this.#statesSent = statesSent;
    series.base = file;
    if (log.series === series) log.resetUnsavedAge();
    logger.info('saved and verified a snapshot in the backup', {
      name: file.name,
      size: humanBytes(sizeBytes),
    });
  }
}

/** Passes `content` through, and calls `onEnd` with its SHA-256 if it was consumed completely. */
async function* hashChunks(
  content: Chunks,
  onEnd: (hash: Hash) => void,
): AsyncIterable<Uint8Array> {
  const hash = createHash('sha256');
  for await (const chunk of content) {
    hash.update(chunk);
    yield chunk;
  }
  onEnd(hash);
}
