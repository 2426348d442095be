/** Delays all bytes between members, on a thread of its own, so that the load does not add to it. */
import { Worker } from 'node:worker_threads';

export class DistantLinks {
  readonly #worker: Worker;
  readonly #waiting = new Map<number, (relayPort: number) => void>();

  constructor(roundTripMs: number) {
    this.#worker = new Worker(new URL('links-thread.js', import.meta.url), {
      workerData: roundTripMs,
    });
    this.#worker.on('message', ([port, relayPort]: [number, number]) =>
      this.#waiting.get(port)?.(relayPort),
    );
  }

  /** Starts a relay in front of a member's peer port. Returns the port that it must advertise. */
  relay(peerPort: number): Promise<number> {
    this.#worker.postMessage(peerPort);
    return new Promise((resolve) => this.#waiting.set(peerPort, resolve));
  }

  async dispose(): Promise<void> {
    await this.#worker.terminate();
  }
}
