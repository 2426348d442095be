/**
 * The owner of the memory for responses: ranges in progress, watch backlogs, and the client
 * buffers. A long response stays in memory if it fits, and is otherwise spooled to disk. If
 * spooling fails, the response waits here while the client buffers are full, so that no stream has
 * to be reset.
 *
 * Smaller responses can use extra headroom, so that they do not wait for a large one that is being
 * read. The transport resets stalled streams within seconds, so buffers that stay full for longer
 * belong to clients that do read, but slowly. They must not block other clients, so the limit is
 * raised temporarily.
 */

import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { runningMsSince } from '../../base/running-time.ts';
import { Spool, type SpoolFile, type SpoolPorts } from '../../base/spool.ts';
import { BacklogMemory, RangeBudget, type ResponseRoom } from '../../mvcc/index.ts';
import type { ResponseShares } from '../config/memory-plan.ts';

/** Connection threads free memory without telling the main thread, so a wait polls. */
export const POLL_MS = 5;
/** The limit is raised once the buffers are full for this long: longer than a stream may stall. */
export const FULL_WAIT_MS_MAX = 7000;
/** The longest that a slice of a write waits for its spool, since it blocks all other writes. */
export const WRITE_WAIT_MS_MAX = 100;
/**
 * The headroom for small responses, as a fraction of the client buffers' `bytesMax`. A raised limit
 * also leaves this much free.
 */
const HEADROOM_FRACTION = 1 / 4;
/**
 * Watch backlogs may take this fraction of `bytesMax`, but only while they and the client buffers
 * together leave the headroom free.
 */
const BACKLOG_FRACTION = 1 / 4;
/** The fraction of the `ranges` share that is reserved for gets and ranges with a small limit. */
const PAGES_FRACTION = 1 / 4;

export interface ResponseMemoryPorts {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** The bytes that the connections of all threads hold, and their limit. */
  readonly buffers: { readonly bytes: number; bytesMax: number };
  readonly files: { readonly bytes: number; create(): SpoolFile; closeAll(): void };
}

interface Waiting {
  readonly bytes: number;
  readonly isAbandoned: () => boolean;
  readonly resume: () => void;
}

export class ResponseMemory implements ResponseRoom {
  readonly pages: RangeBudget = new RangeBudget(0);
  readonly lists: RangeBudget = new RangeBudget(0);
  readonly backlogs: BacklogMemory = new BacklogMemory(() => {
    const { bytes, bytesMax } = this.#ports.buffers;
    return Math.min(BACKLOG_FRACTION * bytesMax, (1 - HEADROOM_FRACTION) * bytesMax - bytes);
  });
  readonly #ports: ResponseMemoryPorts;
  readonly #spoolPorts: SpoolPorts = {
    // A response counts twice: cached values are copied when they pass to a connection thread, and
    // space must remain for small responses.
    fitsInMemory: (bytes) => this.#ports.buffers.bytes + 2 * bytes <= this.#unreadBytesMax,
    createFile: () => this.#ports.files.create(),
  };
  /** In order of arrival. While there are any, a poll is scheduled. */
  readonly #waiting = new Set<Waiting>();
  /** The pending disk writes of those write responses whose spool has fallen too far behind. */
  readonly #writing = new Set<Promise<void>>();
  #unreadBytesMax = 0;
  #limitBytes = 0;
  /** While the buffers are full: their lowest usage since they filled up, plus the headroom. */
  #headroomEndBytes = Infinity;
  #closedSinceMs = 0;

  constructor(shares: ResponseShares, ports: ResponseMemoryPorts) {
    this.#ports = ports;
    this.resize(shares);
  }

  resize({ ranges, clientBuffers }: ResponseShares): void {
    this.pages.bytesMax = PAGES_FRACTION * ranges;
    this.lists.bytesMax = (1 - PAGES_FRACTION) * ranges;
    this.#unreadBytesMax = ranges;
    this.#ports.buffers.bytesMax = clientBuffers;
  }

  get usedBytes(): Record<'ranges' | 'clientBuffers' | 'watchBacklogs' | 'files', number> {
    return {
      ranges: this.pages.bytes + this.lists.bytes,
      clientBuffers: this.#ports.buffers.bytes,
      watchBacklogs: this.backlogs.bytes,
      files: this.#ports.files.bytes,
    };
  }

  close(): void {
    this.#ports.files.closeAll();
  }

  spool(isForWrite: boolean = false): Spool {
    // Only a write's spool applies backpressure to apply. A read waits for its own spool.
    if (!isForWrite) return new Spool(this.#spoolPorts);
    const onBacklog = (written: Promise<void>): void => {
      this.#writing.add(written);
      void written.then(() => this.#writing.delete(written));
    };
    return new Spool({ ...this.#spoolPorts, onBacklog });
  }

  /** Backpressure for a long write, which awaits this between its slices. */
  untilWritable(): Promise<void> | undefined {
    if (this.#writing.size === 0) return undefined;
    return new Promise((resolve) => {
      const timer = this.#ports.scheduler.after(WRITE_WAIT_MS_MAX, resolve);
      void Promise.all(this.#writing).then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  hasRoomFor(bytes: number): boolean {
    const { room, headroom } = this.#measure();
    return (room > 0 && this.#waiting.size === 0) || bytes <= headroom;
  }

  wait(bytes: number, isAbandoned: () => boolean): Promise<void> {
    if (this.#waiting.size === 0) {
      this.#closedSinceMs = this.#ports.clock.monotonicMs();
      this.#ports.scheduler.after(POLL_MS, () => this.#poll());
    }
    return new Promise((resume) => this.#waiting.add({ bytes, isAbandoned, resume }));
  }

  #poll(): void {
    const { clock, scheduler } = this.#ports;
    const nowMs = clock.monotonicMs();
    if (runningMsSince(clock, this.#closedSinceMs) >= FULL_WAIT_MS_MAX) this.#limitBytes = Infinity;
    let { room, headroom } = this.#measure();
    if (room > 0) this.#closedSinceMs = nowMs;
    for (const waiting of this.#waiting) {
      if (!waiting.isAbandoned()) {
        if (room <= 0 && waiting.bytes > headroom) continue;
        room -= waiting.bytes;
        headroom -= waiting.bytes;
      }
      this.#waiting.delete(waiting);
      waiting.resume();
    }
    if (this.#waiting.size > 0) scheduler.after(POLL_MS, () => this.#poll());
  }

  /** Returns the free bytes. Also lowers a raised limit again, as slow clients read. */
  #measure(): { room: number; headroom: number } {
    const { bytes, bytesMax } = this.#ports.buffers;
    const neededBytes = bytes + HEADROOM_FRACTION * bytesMax;
    this.#limitBytes = Math.max(bytesMax, Math.min(this.#limitBytes, neededBytes));
    const room = this.#limitBytes - bytes;
    this.#headroomEndBytes = room > 0 ? Infinity : Math.min(this.#headroomEndBytes, neededBytes);
    return { room, headroom: Math.min(this.#headroomEndBytes, neededBytes) - bytes };
  }
}
