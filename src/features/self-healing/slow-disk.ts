/**
 * `--slow-disk-threshold`: a leader whose WAL fsyncs are slow transfers leadership to the voter with
 * the lowest fsync latency. Without the flag, only a stalled leader does. `runtime/health` measures.
 */
import { goDurationText } from '../../base/go-duration.ts';
import { CONDITIONS } from '../../member/runtime/health/conditions.ts';
import type { PeriodicTask } from '../../member/runtime/periodic-tasks.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { RepairError } from './repair-error.ts';

/** Consecutive samples at or above the threshold that make a disk slow: two seconds of writing. */
const SLOW_SAMPLES = 4;

/** Keeps the health condition `disk`, and reports it to `Leadership`. */
export class SlowDisk implements PeriodicTask {
  readonly purpose = 'transfer leadership away from a slow disk';
  readonly intervalMs = 500;
  isSlow = false;
  readonly #thresholdMs: number;
  readonly #ports: TaskPorts;

  constructor(thresholdMs: number, ports: TaskPorts) {
    this.#thresholdMs = thresholdMs;
    this.#ports = ports;
  }

  /** Completed leadership transfers, including those for a stall. */
  get handOvers(): number {
    return this.#ports.member.leadership.diskTransfers;
  }

  run(): void {
    const { member, logger } = this.#ports;
    const wasSlow = this.isSlow;
    const samples = member.health.disk.syncsMs.slice(-SLOW_SAMPLES);
    this.isSlow = samples.filter((ms) => ms >= this.#thresholdMs).length === SLOW_SAMPLES;
    member.leadership.slowThresholdMs = this.isSlow ? this.#thresholdMs : undefined;
    const took = goDurationText(Math.round(samples.at(-1) ?? 0));
    member.conditions.disk = this.isSlow ? `WAL fsync takes ${took}` : undefined;
    if (this.isSlow && !wasSlow) logger.warn(CONDITIONS.disk.log, { took });
    if (wasSlow && !this.isSlow)
      logger.info('WAL fsync latency is back below --slow-disk-threshold', { took });
    if (member.leadership.blockedReason === 'slow disk')
      throw new RepairError(
        'no up-to-date voter reports an fsync latency below half of --slow-disk-threshold',
      );
  }
}
