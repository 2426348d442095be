/** Ends a member that was removed from its cluster. */
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import { ServerError } from '../../cluster/server-error.ts';

/** Shortest time between the removal of a member and its end, so that its answers get out. */
const REMOVED_MS_MIN = 1000;

export interface RemovalPorts {
  readonly scheduler: Scheduler;
  /** Ends the member; called once. */
  readonly end: (error: ServerError) => void;
}

export class Removal {
  readonly #electionTimeoutMs: number;
  readonly #ports: RemovalPorts;
  #isKnown = false;
  #timer: Timer | undefined;

  constructor(options: { readonly electionTimeoutMs: number }, ports: RemovalPorts) {
    this.#electionTimeoutMs = options.electionTimeoutMs;
    this.#ports = ports;
  }

  /**
   * To be called when the removal of this member is applied. The member goes on for an election
   * timeout: if it leads, the others have to learn of its removal from it.
   */
  applied(): void {
    if (this.#isKnown) return;
    this.#isKnown = true;
    const ms = Math.max(REMOVED_MS_MIN, this.#electionTimeoutMs);
    this.#timer = this.#ports.scheduler.after(ms, () => this.#end());
  }

  /**
   * To be called when a peer says that this member was removed. Peers take nothing from it: it
   * ends.
   */
  toldByPeer(): void {
    if (this.#isKnown) return;
    this.#isKnown = true;
    this.#end();
  }

  /** To be called when the member stops for another reason. */
  stop(): void {
    this.#isKnown = true;
    this.#timer?.cancel();
  }

  #end(): void {
    const text = 'the member has been permanently removed from the cluster';
    this.#ports.end(new ServerError('SERVER_REMOVED', text));
  }
}
