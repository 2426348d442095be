/**
 * Backpressure for large responses. One that does not fit into memory is spooled to disk. If that
 * fails, it waits here while the client buffers are full, so that no stream has to be reset.
 *
 * Smaller responses can use extra headroom, so that they do not wait for a large one that is being
 * read. The transport resets stalled streams within seconds, so buffers that stay full for longer
 * belong to slow readers. These must not block other clients, so the limit is raised temporarily.
 */
import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { SpoolFile } from '../../base/ports/spool-file.ts';
import { Spool } from '../../base/spool.ts';
import type { ResponseRoom, ResponseShares } from '../../mvcc/index.ts';

/** Connection threads free memory without telling the main thread, so the gate polls. */
export const GATE_POLL_MS = 5;
/** The limit is raised once the buffers are full for this long: longer than a stream may stall. */
export const GATE_WAIT_MS_MAX = 7000;
/** The longest that a slice of a write waits for its spool, since it blocks all other writes. */
export const BACKLOG_WAIT_MS_MAX = 100;
/** Fraction of `bytesMax` that is the headroom, and that a raised limit leaves free. */
const HEADROOM_FRACTION = 1 / 4;
/** Watch backlogs may take this fraction, as far as the client buffers leave the headroom free. */
const BACKLOG_FRACTION = 1 / 4;

/** The bytes that all client connections hold. */
export interface ClientBuffers {
  readonly bytes: number;
  bytesMax: number;
}

/** Where responses go that do not fit into memory. */
export interface Spooling {
  /** Long responses stay in memory only while the client buffers hold less than this. */
  readonly memoryBytesMax: number;
  readonly files: { readonly bytes: number; create(): SpoolFile; closeAll(): void };
}

interface Waiting {
  readonly bytes: number;
  readonly isAbandoned: () => boolean;
  readonly resume: () => void;
}

interface GatePorts {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

export class ResponseGate implements ResponseRoom {
  readonly spool: ResponseRoom['spool'];
  readonly #buffers: ClientBuffers;
  readonly #ports: GatePorts;
  /** In order of arrival. While there are any, a poll is scheduled. */
  readonly #waiting = new Set<Waiting>();
  readonly #backlogs = new Set<Promise<void>>();
  #memoryBytesMax: number;
  #limitBytes: number;
  /** While the buffers are full: their lowest usage since they filled up, plus the headroom. */
  #headroomEndBytes = Infinity;
  #closedSinceMs = 0;

  constructor(buffers: ClientBuffers, ports: GatePorts, spooling?: Spooling) {
    const spoolPorts = spooling && {
      // Doubled for the copy to a connection thread, which also leaves space for small responses.
      fitsInMemory: (bytes: number) => buffers.bytes + 2 * bytes <= this.#memoryBytesMax,
      createFile: () => spooling.files.create(),
    };
    const onBacklog = (written: Promise<void>): void => {
      this.#backlogs.add(written);
      void written.then(() => this.#backlogs.delete(written));
    };
    // A read waits for its spool by itself, and must not delay apply.
    this.spool =
      spoolPorts &&
      ((isForWrite = false) => new Spool(isForWrite ? { ...spoolPorts, onBacklog } : spoolPorts));
    this.#buffers = buffers;
    this.#ports = ports;
    this.#limitBytes = buffers.bytesMax;
    this.#memoryBytesMax = spooling?.memoryBytesMax ?? Infinity;
  }

  resize({ ranges, clientBuffers }: ResponseShares): void {
    this.#memoryBytesMax = ranges;
    this.#buffers.bytesMax = clientBuffers;
  }

  get backlogBytesMax(): number {
    const { bytes, bytesMax } = this.#buffers;
    return Math.min(BACKLOG_FRACTION * bytesMax, (1 - HEADROOM_FRACTION) * bytesMax - bytes);
  }

  spoolBacklog(): Promise<void> | undefined {
    if (this.#backlogs.size === 0) return undefined;
    return new Promise((resolve) => {
      const timer = this.#ports.scheduler.after(BACKLOG_WAIT_MS_MAX, resolve);
      void Promise.all(this.#backlogs).then(() => {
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
      this.#ports.scheduler.after(GATE_POLL_MS, () => this.#poll());
    }
    return new Promise((resume) => this.#waiting.add({ bytes, isAbandoned, resume }));
  }

  #poll(): void {
    const { clock, scheduler } = this.#ports;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#closedSinceMs >= GATE_WAIT_MS_MAX) this.#limitBytes = Infinity;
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
    if (this.#waiting.size > 0) scheduler.after(GATE_POLL_MS, () => this.#poll());
  }

  /** Returns the free bytes. Also lowers a raised limit again, as slow clients read. */
  #measure(): { room: number; headroom: number } {
    const { bytes, bytesMax } = this.#buffers;
    const neededBytes = bytes + HEADROOM_FRACTION * bytesMax;
    this.#limitBytes = Math.max(bytesMax, Math.min(this.#limitBytes, neededBytes));
    const room = this.#limitBytes - bytes;
    this.#headroomEndBytes = room > 0 ? Infinity : Math.min(this.#headroomEndBytes, neededBytes);
    return { room, headroom: Math.min(this.#headroomEndBytes, neededBytes) - bytes };
  }
}
