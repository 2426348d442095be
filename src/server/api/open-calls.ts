/**
 * Keeps the calls that may go on for ever, such as watches, so that they can be ended from outside:
 * when the server stops, so that their clients go elsewhere at once, and when there is no leader
 * for long.
 */
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { Call, RpcFailure } from '../../grpc/index.ts';
import type { WatchCreateRequest } from '../../pb/index.ts';
import { NO_MEMBER } from '../../raft/index.ts';
import type { RaftStatus } from '../member/member-view.ts';
import { failureOf } from './rpc-errors.ts';

/** Tells the audit log about streams while they are open. */
export interface StreamAudit {
  opened(call: Call, path: string): void;
  /** A client has asked for a watcher. `refusal` is set if it may not read these keys. */
  watched(call: Call, request: WatchCreateRequest, refusal: string | undefined): void;
}

export class OpenCalls {
  readonly #all = new Set<Call>();
  /** The calls whose clients want them ended when there is no leader (metadata `hasleader`). */
  readonly #needingLeader = new Set<Call>();

  /** Keeps a call until it ends. */
  add(call: Call, needs: { readonly leader: boolean }): void {
    this.#all.add(call);
    if (needs.leader) this.#needingLeader.add(call);
    call.onEnd(() => {
      this.#all.delete(call);
      this.#needingLeader.delete(call);
    });
  }

  get size(): number {
    return this.#all.size;
  }

  /** Ends all calls; called when the server stops. */
  endAll(): void {
    this.endThose(() => true, failureOf('SERVER_STOPPED'));
  }

  endThose(isMeant: (call: Call) => boolean, failure: RpcFailure): void {
    for (const call of this.#all) if (isMeant(call)) call.abort(failure);
  }

  /** Ends the calls that need a leader; called when there has been none for too long. */
  endThoseNeedingLeader(): void {
    for (const call of this.#needingLeader) call.abort(failureOf('SERVER_NO_LEADER'));
  }
}

/** Streams are ended after so many election timeouts in a row without a leader. */
const TIMEOUTS_WITHOUT_LEADER = 3;

export interface LeaderWatchPorts {
  readonly scheduler: Scheduler;
  readonly raft: Pick<RaftStatus, 'leader'>;
  readonly leaderWait: { readonly remainingMs: number };
  readonly calls: OpenCalls;
}

/**
 * Ends the streams that need a leader when there has been none for a while. New calls are rejected
 * sooner, since it costs much to open all streams again.
 */
export class LeaderWatch {
  readonly #ports: LeaderWatchPorts;
  readonly #timer: Timer;
  #timeoutsWithout = 0;

  constructor(options: { readonly electionTimeoutMs: number }, ports: LeaderWatchPorts) {
    this.#ports = ports;
    this.#timer = ports.scheduler.every(options.electionTimeoutMs, () =>
      this.#check(options.electionTimeoutMs),
    );
  }

  stop(): void {
    this.#timer.cancel();
  }

  #check(electionTimeoutMs: number): void {
    const { raft, calls, leaderWait } = this.#ports;
    // A leader that was forgotten early counts for as long as a silent one would.
    const isMissed = raft.leader === NO_MEMBER && leaderWait.remainingMs <= electionTimeoutMs;
    this.#timeoutsWithout = isMissed ? this.#timeoutsWithout + 1 : 0;
    if (this.#timeoutsWithout >= TIMEOUTS_WITHOUT_LEADER) calls.endThoseNeedingLeader();
  }
}
