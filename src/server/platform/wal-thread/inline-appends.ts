/**
 * Appends to the log from the main thread. A write that comes alone has nothing to gain from a thread:
 * to wake it, and to be woken by it, takes longer than a quick disk takes for the sync. Writes that
 * come in numbers go through the thread, so that others are served meanwhile; and so does everything
 * while the disk is slow, which must not hold up the member.
 */
import type { FileHandle, FileSystem } from '../../../base/ports/file-system.ts';
import {
  Appender,
  asWalError,
  isWalBarelyUsed,
  SEGMENT_BYTES,
  segmentPath,
  type WalBatch,
  WalTail,
} from '../../../wal/index.ts';
import type { WalMeters } from '../../meters/disk-meters.ts';

/** Larger batches are those of many writes, or take long. */
const INLINE_BYTES_MAX = 16 * 1024;
/** Bytes that the frames of a few records may take beside what is in them. */
const FRAMES_BYTES = 512;

/** Disks whose syncs take less on average count as quick. */
const QUICK_MS = 1;
/** Weight of the newest sync in that average. */
const SYNC_SHARE = 1 / 8;
/** A sync that has held up the main thread for so long is the last one for a while. */
const STALL_MS = 10;
const PAUSE_MS_MIN = 1000;
const PAUSE_MS_MAX = 60_000;
/** A stall that comes later than this after the last pause begins with a short pause again. */
const CALM_MS = 5000;

/**
 * Says whether the disk is quick enough to wait for, going by its last syncs. Until the WAL thread
 * has loaded, any disk is: a starting member would wait longer for the thread.
 */
export class DiskPace {
  #isThreadLoading = true;
  #averageMs = 0;
  #pausedUntilMs = -Infinity;
  #pauseMs = PAUSE_MS_MIN;

  isQuick(nowMs: number): boolean {
    if (this.#isThreadLoading) return true;
    return this.#averageMs < QUICK_MS && nowMs >= this.#pausedUntilMs;
  }

  threadLoaded(): void {
    this.#isThreadLoading = false;
  }

  /** Notes that a sync took `ms`, in whichever thread. */
  synced(ms: number): void {
    this.#averageMs += (ms - this.#averageMs) * SYNC_SHARE;
  }

  /** Notes that the main thread has waited for `ms` until `nowMs`. */
  waited(ms: number, nowMs: number): void {
    this.synced(ms);
    if (ms < STALL_MS) return;
    const isRepeated = nowMs - this.#pausedUntilMs < CALM_MS;
    this.#pauseMs = isRepeated ? Math.min(2 * this.#pauseMs, PAUSE_MS_MAX) : PAUSE_MS_MIN;
    this.#pausedUntilMs = nowMs + this.#pauseMs;
  }
}

export interface InlineAppendsOptions {
  readonly directory: string;
  readonly segmentBytes?: number | undefined;
  /** Memory of the log's tail, shared with the thread. */
  readonly tail: SharedArrayBuffer;
  readonly files: FileSystem;
  readonly meters: WalMeters;
  readonly pace?: DiskPace;
  /** Called when an append has made it time for the thread to prepare the second segment. */
  readonly wakeThread: () => void;
}

export class InlineAppends {
  readonly #options: InlineAppendsOptions;
  readonly #segmentBytes: number;
  readonly #tail: WalTail;
  readonly #appender: Appender;
  readonly #pace: DiskPace;
  /** The segment that was appended to last, and its number. */
  #file: FileHandle | undefined;
  #sequence = -1;
  /** Time of all syncs in the meters that the pace knows of. */
  #secondsSeen = 0;

  constructor(options: InlineAppendsOptions) {
    this.#options = options;
    this.#segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    this.#tail = new WalTail(options.tail);
    this.#appender = new Appender(this.#tail, this.#segmentBytes);
    this.#pace = options.pace ?? new DiskPace();
  }

  /** Whether a batch may be appended here; the thread must have nothing to do. */
  mayTake(batch: WalBatch): boolean {
    const { length } = batch.bytes;
    const isSmall = length <= INLINE_BYTES_MAX;
    // The end of a segment is left to the thread, which begins the next one.
    const hasRoom = this.#tail.offset + length + FRAMES_BYTES < this.#segmentBytes;
    return isSmall && hasRoom && this.#pace.isQuick(performance.now());
  }

  /** Appends a batch, which is on disk at return. Throws WalError; then the log is dead. */
  append(batch: WalBatch): void {
    const wasBarelyUsed = isWalBarelyUsed(this.#tail, this.#segmentBytes);
    const startMs = performance.now();
    try {
      this.#appender.append(this.#opened(), [batch]);
    } catch (error) {
      throw asWalError(error);
    }
    const nowMs = performance.now();
    this.#pace.waited(nowMs - startMs, nowMs);
    this.#secondsSeen = this.#options.meters.syncSeconds.sum;
    if (wasBarelyUsed && !isWalBarelyUsed(this.#tail, this.#segmentBytes))
      this.#options.wakeThread();
  }

  /** Takes note of what the thread's last syncs have taken. */
  threadSynced(): void {
    const { sum } = this.#options.meters.syncSeconds;
    if (sum > this.#secondsSeen) this.#pace.synced((sum - this.#secondsSeen) * 1000);
    this.#secondsSeen = sum;
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
    this.#sequence = -1;
  }

  #opened(): FileHandle {
    const { sequence } = this.#tail;
    if (this.#file !== undefined && this.#sequence === sequence) return this.#file;
    this.close();
    const path = segmentPath(this.#options.directory, this.#tail);
    this.#file = this.#options.files.open(path, 'write');
    this.#sequence = sequence;
    return this.#file;
  }
}
