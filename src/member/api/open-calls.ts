/**
 * Tracks long-lived calls, such as watches, so that the server can abort them: at shutdown, so that
 * clients fail over immediately, and after a long time without a leader.
 */
import type { LeaseId, Revision } from '../../base/ids.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { Call, RpcFailure } from '../../grpc/index.ts';
import type { ResumptionLimits } from '../../mvcc/index.ts';
import type { ClientWatcher, WatchCreateRequest } from '../../pb/index.ts';
import { failureOf } from './rpc-errors.ts';

/** Reports events of open streams to the audit log. */
export interface StreamAudit {
  opened(call: Call, path: string): void;
  /** A client has requested a watcher. `denial` is the error if it may not read these keys. */
  watched(call: Call, request: WatchCreateRequest, denial: string | undefined): void;
  /** A client has renewed a lease that it had not renewed before. */
  renewed(call: Call, lease: LeaseId): void;
}

/** A watch stream, whose client may resume it after an abort. */
export interface OpenWatch {
  readonly watchers: number;
  /** Prepares the watchers to resume where they are, and returns true, unless one of them cannot. */
  prepareResumption(limits: ResumptionLimits): boolean;
  sendLastProgress(): void;
  /** Up to `count` watchers, those that lag most behind `revision` first. */
  list(count: number, revision: Revision): ClientWatcher[];
}

/** Consecutive election timeouts without a leader after which `hasleader` streams are aborted. */
const TIMEOUTS_WITHOUT_LEADER = 3;

export class OpenCalls {
  /** Election timeouts until the calls that require a leader are aborted. `LeaderWatch` counts. */
  leaderTimeoutsLeft: number = TIMEOUTS_WITHOUT_LEADER;
  readonly #all = new Set<Call>();
  /** Calls with the `hasleader` metadata (`WithRequireLeader` in etcd's Go client). */
  readonly #needingLeader = new Set<Call>();
  /** Not a WeakMap, whose values would outlive short streams until a full garbage collection. */
  readonly #watches = new Map<Call, OpenWatch>();

  /** Tracks a call until it completes. */
  add(call: Call, needs: { readonly leader: boolean }): void {
    this.#all.add(call);
    if (needs.leader) this.#needingLeader.add(call);
    call.onEnd(() => {
      this.#all.delete(call);
      this.#needingLeader.delete(call);
      this.#watches.delete(call);
    });
  }

  setWatch(call: Call, watch: OpenWatch): void {
    if (this.#all.has(call)) this.#watches.set(call, watch);
  }

  watchOf(call: Call): OpenWatch | undefined {
    return this.#watches.get(call);
  }

  get watches(): ReadonlyMap<Call, OpenWatch> {
    return this.#watches;
  }

  get size(): number {
    return this.#all.size;
  }

  /** Aborts all calls, at shutdown. */
  endAll(): void {
    this.abortWhere(() => true, failureOf('SERVER_STOPPED'));
  }

  abortWhere(matches: (call: Call) => boolean, failure: RpcFailure): void {
    for (const call of this.#all) if (matches(call)) call.abort(failure);
  }

  /** Aborts the calls that require a leader, after too long without one. */
  abortRequiringLeader(): void {
    for (const call of this.#needingLeader) {
      // The gRPC proxy resumes its watchers, and a quiet one's last event may be compacted by now.
      this.#watches.get(call)?.sendLastProgress();
      call.abort(failureOf('SERVER_NO_LEADER'));
    }
  }
}

export interface LeaderWatchPorts {
  readonly scheduler: Scheduler;
  readonly leaderWait: { readonly isLeaderLost: boolean };
  readonly calls: OpenCalls;
  readonly redirector: { sweep(): void };
}

/**
 * Aborts the streams that require a leader when there has been none for a while. New calls are
 * rejected sooner; open streams get more time, because reopening them all is expensive.
 */
export class LeaderWatch {
  readonly #ports: LeaderWatchPorts;
  readonly #timer: Timer;

  constructor(options: { readonly electionTimeoutMs: number }, ports: LeaderWatchPorts) {
    this.#ports = ports;
    this.#timer = ports.scheduler.every(options.electionTimeoutMs, () => this.#check());
  }

  stop(): void {
    this.#timer.cancel();
  }

  #check(): void {
    const { calls, leaderWait, redirector } = this.#ports;
    calls.leaderTimeoutsLeft = leaderWait.isLeaderLost
      ? calls.leaderTimeoutsLeft - 1
      : TIMEOUTS_WITHOUT_LEADER;
    if (calls.leaderTimeoutsLeft > 0) return;
    // A client resumes a redirected stream at another member, but gives up an aborted one.
    redirector.sweep();
    calls.abortRequiringLeader();
  }
}
