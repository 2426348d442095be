/**
 * Reclaims the space of garbage in row files. It drains one file at a time from its end: each step
 * moves the last chunks to the newest file, and truncates the old file. So it needs only enough
 * free space for one step.
 */

import { assert } from '../../../base/assert.ts';
import type { GarbageScope } from '../../../base/ports/backend.ts';
import type { BackendSpace } from '../backend-space.ts';
import type { ChunkDirectory, ChunkSpan } from './chunk-directory.ts';
import type { ChunkUpdates } from './chunk-updates.ts';
import { sleep } from './machine.ts';
import type { RowFiles } from './row-files.ts';

/** Bytes of chunks that one step moves, unless a single chunk is larger. */
const STEP_BYTES = 1024 * 1024;
/** The garbage ratio above which a file is drained, by one step per commit. */
const GARBAGE_SHARE = 0.5;
/** The garbage ratio above which a file is drained urgently, or is worth a defragmentation. */
const GARBAGE_SHARE_MIN = 1 / 16;
/** Collection is urgent once garbage exceeds this share of the live chunks. */
const LIVE_SHARE = 1 / 3;
/** It is also urgent beyond this share of the quota that live chunks leave free. */
const FREE_QUOTA_SHARE = 1 / 4;
/** The largest urgent step, in ordinary steps. Its chunks are in memory together. */
const STEPS_MAX = 16;
/** How long a defragmentation that is out of space waits for open reads to unpin garbage. */
const READS_WAIT_MS = 3000;
const POLL_MS = 20;

export interface GarbageCollectorPorts {
  readonly directory: ChunkDirectory;
  readonly files: RowFiles;
  readonly space: BackendSpace;
  readonly stepBytes: number | undefined;
  /** The backend quota; Infinity if there is none. */
  readonly quotaBytes: () => number;
  /** Runs `work` between two commits. */
  readonly runExclusive: <T>(work: () => Promise<T>) => Promise<T>;
  /** Commits the updates that `fill` adds. Must be called within `runExclusive`. */
  readonly write: (fill: (updates: ChunkUpdates) => Promise<void>) => Promise<void>;
}

export class GarbageCollector {
  readonly #ports: GarbageCollectorPorts;
  readonly #stepBytes: number;

  constructor(ports: GarbageCollectorPorts) {
    this.#ports = ports;
    this.#stepBytes = ports.stepBytes ?? STEP_BYTES;
  }

  /** Returns a check of whether this commit may copy chunks, leaving their old bytes as garbage. */
  async copyCheck(): Promise<(bytes: number) => boolean> {
    const surplusBytes = await this.#ports.space.surplusBytes();
    return (bytes) => bytes <= surplusBytes && this.#fitsQuota(bytes);
  }

  get #isUrgent(): boolean {
    const { files } = this.#ports;
    const allowedBytes = LIVE_SHARE * files.liveBytes;
    if (files.closedGarbageBytes <= allowedBytes && this.#fitsQuota(0)) return false;
    // Under a long read, such as a stalled snapshot, moving chunks only adds copies to the disk.
    return files.pinnedBytes <= allowedBytes;
  }

  #fitsQuota(newGarbageBytes: number): boolean {
    const { files, quotaBytes } = this.#ports;
    const allowedBytes = FREE_QUOTA_SHARE * (quotaBytes() - files.liveBytes);
    return files.closedGarbageBytes + newGarbageBytes <= allowedBytes;
  }

  /**
   * Adds one step to a commit, if there is garbage and the step cannot make the commit fail.
   *
   * etcd reuses freed pages before its file grows. To match that, an urgent step frees as much as
   * the commit writes, even from several files with little garbage.
   */
  async addStep(updates: ChunkUpdates): Promise<void> {
    const { directory, files, space } = this.#ports;
    const isUrgent = this.#isUrgent;
    // A compaction is in progress, and may yet remove the chunks that a step would move.
    if (updates.changed.size > 0 && !isUrgent) return;
    // While an open read pins the garbage of earlier steps, another step would only use more space.
    if (files.isFreeing && !(await space.hasPlenty())) return;
    const numbers: number[] = [];
    let [owedBytes, movedBytes] = [isUrgent ? updates.bytes : 0, 0];
    let lastFile: number | undefined;
    for (const file of files.toDrain(isUrgent ? GARBAGE_SHARE_MIN : GARBAGE_SHARE)) {
      const share = Math.max(GARBAGE_SHARE_MIN, files.garbageShare(file));
      const movedPerFreed = (1 - share) / share;
      const stepBytes = Math.min(
        this.#stepBytes + owedBytes * movedPerFreed,
        STEPS_MAX * this.#stepBytes - movedBytes,
      );
      const step = await this.#nextStep(file, stepBytes, updates.bytes + movedBytes);
      if (step.length === 0) break;
      for (const number of step) {
        if (updates.changed.has(number)) continue;
        const { length } = directory.addressAt(number);
        numbers.push(number);
        movedBytes += length;
        owedBytes -= length / movedPerFreed;
        lastFile = file;
      }
      // Only the last file is truncated, so the step continues only after all chunks of a file.
      if (owedBytes <= 0 || step.length < directory.lastChunksOf(file).length) break;
    }
    numbers.sort((a, b) => a - b);
    if (lastFile !== undefined) await this.#move(lastFile, numbers, updates);
  }

  /**
   * Drains the files that hold chunks in `span` and have garbage within `scope`. Rejects with
   * BACKEND_NO_SPACE if a chunk does not fit on the disk, after draining the other files.
   */
  async collect(span: ChunkSpan, scope: GarbageScope): Promise<void> {
    const { directory, files, runExclusive } = this.#ports;
    const share = scope === 'all' ? 0 : GARBAGE_SHARE_MIN;
    let pending = await runExclusive(async () => {
      await files.closeLast(share);
      const inSpan = directory.filesIn(span);
      return files.toDrain(share).filter((file) => inSpan.has(file));
    });
    await files.freed();
    // Retry while there is progress: draining one file may free the space that another needs.
    for (;;) {
      const stuck: number[] = [];
      for (const file of pending) if (!(await this.#drain(file))) stuck.push(file);
      const [first] = stuck;
      if (first === undefined) return;
      if (stuck.length === pending.length) throw await this.#noSpaceError(first);
      pending = stuck;
    }
  }

  /** Moves all chunks out of the file; false if there is no space for the next one. */
  async #drain(file: number): Promise<boolean> {
    const { files, runExclusive } = this.#ports;
    for (let waitedMs = 0; files.hasChunks(file);) {
      const hasMoved = await runExclusive(() => this.#step(file));
      await files.freed();
      if (hasMoved) waitedMs = 0;
      else if (files.hasChunks(file)) {
        if (waitedMs > 0 && !files.isFreeing) return false;
        // Fail now: the same open reads would block every other file too.
        if (waitedMs >= READS_WAIT_MS) throw await this.#noSpaceError(file);
        await sleep(files.machine, POLL_MS);
        waitedMs += POLL_MS;
      }
    }
    return true;
  }

  async #step(file: number): Promise<boolean> {
    const { directory, files, space, write } = this.#ports;
    // Garbage at the end of the file is freed without a write.
    if (!(await space.hasPlenty())) files.truncate(file, directory.endOf(file));
    const numbers = await this.#nextStep(file, this.#stepBytes, 0);
    if (numbers.length > 0) await write((updates) => this.#move(file, numbers, updates));
    return numbers.length > 0;
  }

  /** The file's last chunks: at most one step, and only what fits on disk with `otherBytes`. */
  async #nextStep(file: number, stepBytes: number, otherBytes: number): Promise<number[]> {
    const { directory, space } = this.#ports;
    let available = (await space.availableBytes(otherBytes + stepBytes)) - otherBytes;
    const numbers: number[] = [];
    let bytes = 0;
    for (const number of directory.lastChunksOf(file)) {
      if (bytes >= stepBytes) break;
      bytes += directory.addressAt(number).length;
      // One chunk may be larger than a step.
      if (numbers.length === 0 && bytes > stepBytes)
        available = (await space.availableBytes(otherBytes + bytes)) - otherBytes;
      if (bytes > available) break;
      numbers.push(number);
    }
    return numbers.sort((a, b) => a - b);
  }

  #noSpaceError(file: number): Promise<Error> {
    const { directory, space } = this.#ports;
    const [last] = directory.lastChunksOf(file);
    return space.noSpaceError(last === undefined ? 0 : directory.addressAt(last).length);
  }

  async #move(file: number, numbers: readonly number[], updates: ChunkUpdates): Promise<void> {
    assert(updates.drainedFile === undefined, 'a commit may truncate only one file');
    await updates.move(numbers);
    updates.drainedFile = file;
  }
}
