/** Stops a member that was removed from its cluster. */
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import { ServerError } from '../../cluster/server-error.ts';

/** Minimum delay between applying the removal and stopping, so that pending responses are sent. */
const REMOVED_MS_MIN = 1000;

export interface RemovalPorts {
  readonly scheduler: Scheduler;
  readonly hasUnapplied: () => boolean;
  /** Halts the member; called once. */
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
   * Must be called when this member's removal is applied. It keeps running for an election timeout,
   * because a removed leader must still send the commit to its followers.
   */
  applied(): void {
    if (this.#isKnown) return;
    this.#isKnown = true;
    const ms = Math.max(REMOVED_MS_MIN, this.#electionTimeoutMs);
    this.#timer = this.#ports.scheduler.after(ms, () => this.#end());
  }

  /** A peer has reported the removal. Stops at once, unless committed entries are unapplied. */
  reportedByPeer(): void {
    // A follower can apply the removal before the removed leader does. That leader must keep
    // running until it has responded to the MemberRemove call.
    if (this.#ports.hasUnapplied()) this.applied();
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
