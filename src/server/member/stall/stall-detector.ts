/**
 * Detects a stall: the WAL, apply or the backend has work waiting, and makes no progress. etcd's
 * heartbeats stop with its WAL, whereas this member's do not depend on any disk.
 *
 * Time is counted in raft ticks. A paused process or a blocked main thread therefore causes no
 * stall, since the completions that it has not seen yet arrive before its next ticks.
 */
import { goDurationText } from '../../../base/go-duration.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { HealthConditions } from '../health-conditions.ts';

const STAGES = ['WAL', 'apply', 'backend'] as const;
export type Stage = (typeof STAGES)[number];

/**
 * Election timeouts without progress that make a stall. A backend commit gets more time: it can be
 * large, and delays no request until it blocks apply.
 */
const STALL_TIMEOUTS: Readonly<Record<Stage, number>> = { WAL: 1, apply: 1, backend: 2 };
/** Election timeouts that {@link StallDetector.recentWaitMs} covers. */
const RECENT_TIMEOUTS = 2;
const LOG_INTERVAL_MS = 5000;

/** A number that changes whenever a stage makes progress; undefined while it has no work. */
export type StagePosition = number | undefined;

export interface Stall {
  readonly stage: Stage;
  readonly durationMs: number;
}

export interface StallDetectorOptions {
  readonly heartbeatIntervalMs: number;
  readonly electionTicks: number;
}

export interface StallDetectorPorts {
  readonly positions: () => Readonly<Record<Stage, StagePosition>>;
  /** The applied index; undefined if the raft log has no later entry. */
  readonly backlogPosition: () => StagePosition;
  readonly conditions: HealthConditions;
  readonly logger: Logger;
}

export class StallDetector {
  /** The first stalled stage on the write path, if any. */
  stall: Stall | undefined;
  readonly #options: StallDetectorOptions;
  readonly #ports: StallDetectorPorts;
  readonly #waits = STAGES.map((stage) => ({
    stage,
    position: undefined as StagePosition,
    ticks: 0,
  }));
  /** The longest wait at each of the recent ticks. */
  readonly #recentTicks: number[] = [];
  #untilLogMs = 0;
  #backlogPosition: StagePosition;
  /** Whether entries have waited since the previous tick, and none was applied. */
  #isBacklogStuck = false;

  constructor(options: StallDetectorOptions, ports: StallDetectorPorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /**
   * The response to the peer request `wait-ms`: the longest time for which a stage has recently
   * made no progress. Infinity while the state has or may have diverged.
   */
  get recentWaitMs(): number {
    if (this.#ports.conditions.state !== undefined) return Infinity;
    return (
      this.#recentTicks.reduce((a, b) => Math.max(a, b), 0) * this.#options.heartbeatIntervalMs
    );
  }

  /** For how many ticks the slowest stage has made no progress. */
  get waitTicks(): number {
    return this.#recentTicks.at(-1) ?? 0;
  }

  /** Whether a stall keeps entries from being applied. Apply can run ahead of a stalled WAL. */
  get blocksApply(): boolean {
    const stage = this.stall?.stage;
    return stage === 'apply' || (stage === 'WAL' && this.#isBacklogStuck);
  }

  /** To be called at each tick of raft. */
  tick(): void {
    const { electionTicks, heartbeatIntervalMs } = this.#options;
    const backlog = this.#ports.backlogPosition();
    this.#isBacklogStuck = backlog !== undefined && backlog === this.#backlogPosition;
    this.#backlogPosition = backlog;
    const positions = this.#ports.positions();
    for (const wait of this.#waits) {
      const position = positions[wait.stage];
      wait.ticks = position !== undefined && position === wait.position ? wait.ticks + 1 : 0;
      wait.position = position;
    }
    this.#recentTicks.push(Math.max(...this.#waits.map(({ ticks }) => ticks)));
    if (this.#recentTicks.length > RECENT_TIMEOUTS * electionTicks) this.#recentTicks.shift();
    const wait = this.#waits.find(
      ({ stage, ticks }) => ticks >= STALL_TIMEOUTS[stage] * electionTicks,
    );
    const previous = this.stall;
    this.stall = wait && { stage: wait.stage, durationMs: wait.ticks * heartbeatIntervalMs };
    if (this.stall !== undefined) this.#report(this.stall);
    else if (previous !== undefined) this.#reportEnd(previous);
  }

  #report(stall: Stall): void {
    const { conditions, logger } = this.#ports;
    const fields = stallFields(stall);
    conditions.stall = `${fields.stage} has made no progress for ${fields.duration}`;
    this.#untilLogMs -= this.#options.heartbeatIntervalMs;
    if (this.#untilLogMs > 0) return;
    this.#untilLogMs = LOG_INTERVAL_MS;
    logger.warn('member is stalled; its disk may hang', fields);
  }

  #reportEnd(stall: Stall): void {
    this.#untilLogMs = 0;
    this.#ports.conditions.stall = undefined;
    this.#ports.logger.info('member is no longer stalled', stallFields(stall));
  }
}

export function stallFields({ stage, durationMs }: Stall): { stage: Stage; duration: string } {
  return { stage, duration: goDurationText(durationMs) };
}
