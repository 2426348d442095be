/**
 * Decides when a lease request to the leader may start. etcd's protocol carries one request at a
 * time on each HTTP/1 connection, so a fixed number of connections would limit the request rate to
 * that number per round trip. A connection for every request would turn a burst on one keep-alive
 * stream into a thousand TLS handshakes. The number therefore doubles while requests wait.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { RESERVED_FILES_MAX } from '../../net/file-reserve.ts';
import { type ProcessFacts, readProcessFacts } from '../../platform/process-facts.ts';

/** This many requests can be in flight without waiting. */
export const CONNECTIONS_MIN = 8;
/**
 * Enough for one connection for each of 15,000 clients. etcd blocks the renewal of an expired lease
 * for seconds, and renewals of live leases must not queue behind it.
 */
export const CONNECTIONS_MAX = 16_384;
/** The number of requests in flight doubles when others have waited for this long. */
const GROWTH_MS = 50;
/** Counting open file descriptors takes milliseconds, so the count is cached for this long. */
const FILE_COUNT_MS = 1000;

type ReadFiles = () => Promise<Pick<ProcessFacts, 'openFiles' | 'openFilesLimit'>>;

export class ConnectionSlots {
  readonly #readFiles: ReadFiles;
  readonly #waiting: (() => void)[] = [];
  #inFlight = 0;
  #isGrowing = false;
  #ceiling = CONNECTIONS_MAX;
  #countedAtMs = -Infinity;

  constructor(readFiles: ReadFiles = () => Promise.resolve(readProcessFacts())) {
    this.#readFiles = readFiles;
  }

  /** Runs `request` when a slot is free. Requests start in FIFO order. */
  async run<T>(request: () => Promise<T>): Promise<T> {
    if (this.#inFlight < CONNECTIONS_MIN) {
      this.#inFlight++;
    } else {
      await new Promise<void>((start) => {
        this.#waiting.push(start);
        if (!this.#isGrowing) void this.#grow();
      });
    }
    try {
      return await request();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#inFlight--;
      else next();
    }
  }

  async #grow(): Promise<void> {
    this.#isGrowing = true;
    while (this.#waiting.length > 0) {
      await sleep(GROWTH_MS, undefined, { ref: false });
      if (this.#waiting.length > 0) await this.#updateCeiling();
      const more = Math.min(this.#inFlight, this.#ceiling - this.#inFlight);
      for (const start of this.#waiting.splice(0, more)) {
        this.#inFlight++;
        start();
      }
    }
    this.#isGrowing = false;
  }

  /** Takes at most half of the free file descriptors: the WAL and the backend need the reserve. */
  async #updateCeiling(): Promise<void> {
    if (performance.now() - this.#countedAtMs < FILE_COUNT_MS) return;
    const { openFiles = 0, openFilesLimit = Infinity } = await this.#readFiles();
    const spare = Math.max(0, openFilesLimit - RESERVED_FILES_MAX - openFiles);
    this.#ceiling = Math.min(CONNECTIONS_MAX, this.#inFlight + Math.floor(spare / 2));
    this.#countedAtMs = performance.now();
  }
}
