/**
 * Measures this member's disk: for how long the WAL, apply, a commit or a read has had work without
 * progress, and how long syncs take. An etcd leader stops sending heartbeats when its WAL hangs.
 * This member's heartbeats do not depend on any disk, so raft alone would not notice a hang.
 */
import { goDurationText } from '../../../base/go-duration.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { CONDITIONS, type HealthConditions } from './conditions.ts';
import type { Moment, TickClock } from './tick-clock.ts';

const STAGES = ['WAL', 'apply', 'backend', 'read'] as const;
export type Stage = (typeof STAGES)[number];

/**
 * Election timeouts without progress that make a stall. A backend commit gets more time: it can be
 * large, and delays no request until it blocks apply. So does a read, which may belong to a long
 * scan.
 */
const STALL_TIMEOUTS: Readonly<Record<Stage, number>> = { WAL: 1, apply: 1, backend: 2, read: 2 };
/** Election timeouts that {@link DiskHealth.recentWaitMs} covers. */
const RECENT_TIMEOUTS = 2;
const LOG_INTERVAL_MS = 5000;
const SYNC_SAMPLE_MS = 500;
/** The number of fsync samples that are kept. They cover ten seconds of writing. */
const SYNC_SAMPLES_MAX = 20;

/** A number that changes whenever a stage makes progress; undefined while it has no work. */
type StagePosition = number | undefined;

export interface Stall {
  readonly stage: Stage;
  readonly durationMs: number;
}

/** Running totals of completed WAL fsyncs: their number, and their duration in seconds. */
export interface SyncTotals {
  readonly count: number;
  readonly sum: number;
}

export interface DiskHealthPorts {
  /**
   * The current position of each stage. `backlog` is the applied index, or undefined if the raft
   * log has no entry after it.
   */
  readonly positions: () => Readonly<Record<Stage | 'backlog', StagePosition>>;
  readonly syncs: SyncTotals;
  readonly ticks: TickClock;
  readonly conditions: HealthConditions;
  readonly logger: Logger;
}

export class DiskHealth {
  /** The first stalled stage, if any. */
  stall: Stall | undefined;
  /** Whether a stall keeps entries from being applied. Apply can run ahead of a stalled WAL. */
  blocksApply = false;
  /** For how long the oldest read has made no progress. */
  readWaitMs = 0;
  /**
   * The mean fsync latency in each half second of writing, oldest first. An idle disk adds none.
   */
  readonly syncsMs: number[] = [];
  readonly #electionTicks: number;
  readonly #electionTimeoutMs: number;
  readonly #ports: DiskHealthPorts;
  readonly #waits = new Map<Stage | 'backlog', { position: StagePosition; since: Moment }>();
  /** The longest wait at each of the recent ticks. */
  readonly #recentMs: number[] = [];
  #sampled: SyncTotals & { readonly at: Moment; readonly previousAt: Moment };
  #logged: Moment | undefined;

  constructor(
    options: { readonly electionTicks: number; readonly electionTimeoutMs: number },
    ports: DiskHealthPorts,
  ) {
    this.#electionTicks = options.electionTicks;
    this.#electionTimeoutMs = options.electionTimeoutMs;
    this.#ports = ports;
    this.#sampled = { count: 0, sum: 0, at: ports.ticks.now, previousAt: ports.ticks.now };
  }

  /** For how long the slowest stage has made no progress. */
  get waitMs(): number {
    return this.#recentMs.at(-1) ?? 0;
  }

  get recentWaitMs(): number {
    return this.#recentMs.reduce((a, b) => Math.max(a, b), 0);
  }

  tick(): void {
    const positions = this.#ports.positions();
    const waits = STAGES.map((stage) => ({
      stage,
      durationMs: this.#waitOf(stage, positions[stage]),
    }));
    this.#recentMs.push(Math.max(...waits.map(({ durationMs }) => durationMs)));
    if (this.#recentMs.length > RECENT_TIMEOUTS * this.#electionTicks) this.#recentMs.shift();
    this.readWaitMs = waits.at(-1)?.durationMs ?? 0;
    const previous = this.stall;
    this.stall = waits.find(
      ({ stage, durationMs }) => durationMs >= STALL_TIMEOUTS[stage] * this.#electionTimeoutMs,
    );
    const isStuck = this.#waitOf('backlog', positions.backlog) > 0;
    this.blocksApply = this.stall?.stage === 'apply' || (this.stall?.stage === 'WAL' && isStuck);
    this.#sampleSyncs(waits[0]?.durationMs ?? 0);
    this.#report(previous);
  }

  #waitOf(stage: Stage | 'backlog', position: StagePosition): number {
    const { ticks } = this.#ports;
    const wait = this.#waits.get(stage);
    if (position !== undefined && position === wait?.position) return ticks.msSince(wait.since);
    this.#waits.set(stage, { position, since: ticks.now });
    return 0;
  }

  /**
   * Samples the mean fsync latency. A hung fsync never completes, and so is missing from the
   * totals; the time that the WAL has been waiting is recorded instead.
   */
  #sampleSyncs(walWaitMs: number): void {
    const { ticks, syncs } = this.#ports;
    const { count, sum, at, previousAt } = this.#sampled;
    if (ticks.msSince(at) < SYNC_SAMPLE_MS) return;
    this.#sampled = { count: syncs.count, sum: syncs.sum, at: ticks.now, previousAt: at };
    const totalMs = 1000 * (syncs.sum - sum);
    // Skip a sample that a pause of the process has inflated. An fsync that spans the pause may
    // complete one sample later, so pauses during the previous sample count too.
    if (syncs.count > count && ticks.pausedMsSince(previousAt) > totalMs / 2) return;
    if (syncs.count > count) this.syncsMs.push(totalMs / (syncs.count - count));
    else if (walWaitMs >= SYNC_SAMPLE_MS) this.syncsMs.push(walWaitMs);
    if (this.syncsMs.length > SYNC_SAMPLES_MAX) this.syncsMs.shift();
  }

  #report(previous: Stall | undefined): void {
    const { conditions, logger, ticks } = this.#ports;
    const fields = this.stall && stallFields(this.stall);
    conditions.stall = fields && `${fields.stage} has made no progress for ${fields.duration}`;
    if (fields === undefined) {
      this.#logged = undefined;
      if (previous !== undefined) logger.info('member is no longer stalled', stallFields(previous));
    } else if (this.#logged === undefined || ticks.msSince(this.#logged) >= LOG_INTERVAL_MS) {
      this.#logged = ticks.now;
      logger.warn(CONDITIONS.stall.log, fields);
    }
  }
}

export function stallFields({ stage, durationMs }: Stall): { stage: Stage; duration: string } {
  return { stage, duration: goDurationText(durationMs) };
}
