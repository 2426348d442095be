/**
 * Lets calls that require a leader wait for an election that has just begun, instead of failing.
 */

import type { MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import { Timeout } from '../../../base/running-time.ts';
import { NO_MEMBER } from '../../../raft/index.ts';

export interface LeaderWaitPorts {
  readonly node: { readonly leader: MemberId; readonly leaderExpectedUntilMs: number };
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

export class LeaderWait {
  readonly #electionTimeoutMs: number;
  readonly #ports: LeaderWaitPorts;
  readonly #waiting: (() => void)[] = [];
  #timer: Timer | undefined;

  constructor(options: { readonly electionTimeoutMs: number }, ports: LeaderWaitPorts) {
    this.#electionTimeoutMs = options.electionTimeoutMs;
    this.#ports = ports;
  }

  /** Calls `done` once, when there is a leader or the election has taken too long. */
  add(done: () => void): void {
    if (this.#remainingMs === 0) return done();
    this.#waiting.push(done);
    this.#timer ??= new Timeout(this.#ports, this.#remainingMs, () => this.release());
  }

  /**
   * Whether etcd would have no leader by now. This member can notice a leader's exit earlier, which
   * must not make streams that require a leader fail sooner.
   */
  get isLeaderLost(): boolean {
    return this.#ports.node.leader === NO_MEMBER && this.#remainingMs <= this.#electionTimeoutMs;
  }

  /** For a member without a leader: how long the election may still take. */
  get #remainingMs(): number {
    const { node, clock } = this.#ports;
    return Math.max(0, node.leaderExpectedUntilMs - clock.monotonicMs());
  }

  /** To be called when raft reports a leader. The calls resume outside the Ready loop. */
  leaderElected(): void {
    if (this.#waiting.length > 0) this.#ports.scheduler.defer(() => this.release());
  }

  release(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const done of this.#waiting.splice(0)) done();
  }
}
