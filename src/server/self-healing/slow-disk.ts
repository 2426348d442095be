/**
 * `--slow-disk-threshold`: a leader whose WAL fsyncs are slow transfers leadership to the voter with
 * the lowest fsync latency. Without the flag, only a stalled leader does. `member/health` measures.
 */
import { goDurationText } from '../../base/go-duration.ts';
import type { MemberId } from '../../base/ids.ts';
import { nameOf } from '../cluster/member.ts';
import { CONDITIONS } from '../member/health/conditions.ts';
import { chooseSuccessor } from '../member/peers/successor.ts';
import type { PeriodicTask } from '../member/periodic-tasks.ts';
import type { TaskPorts } from '../member/task-ports.ts';
import { transferLeadership } from '../member/tasks/async-calls.ts';
import { RepairError } from './repair-error.ts';

/** Consecutive samples at or above the threshold that make a disk slow: two seconds of writing. */
const SLOW_SAMPLES = 4;
/**
 * Minimum time between two transfers by one member. If the leader's load is what slows a disk,
 * leadership would otherwise circle through the cluster.
 */
const COOLDOWN_MS = 60_000;

/** Keeps the health condition `disk`, and transfers leadership. */
export class SlowDisk implements PeriodicTask {
  readonly purpose = 'transfer leadership away from a slow disk';
  readonly intervalMs = 500;
  isSlow = false;
  #transfers = 0;
  readonly #thresholdMs: number;
  readonly #ports: TaskPorts;
  #cooldownUntilMs = -Infinity;

  constructor(thresholdMs: number, ports: TaskPorts) {
    this.#thresholdMs = thresholdMs;
    this.#ports = ports;
  }

  /** Completed leadership transfers, including those by `stalledLeader`, which reacts sooner. */
  get handOvers(): number {
    return this.#transfers + this.#ports.member.stalledLeader.transfers;
  }

  async run(): Promise<void> {
    const { member, logger } = this.#ports;
    const nowMs = member.clock.monotonicMs();
    const wasSlow = this.isSlow;
    const samples = member.health.disk.syncsMs.slice(-SLOW_SAMPLES);
    this.isSlow = samples.filter((ms) => ms >= this.#thresholdMs).length === SLOW_SAMPLES;
    // During the cooldown, this member could not transfer leadership away again.
    member.leaderPriority.hasSlowDisk = this.isSlow || nowMs < this.#cooldownUntilMs;
    const took = goDurationText(Math.round(samples.at(-1) ?? 0));
    member.conditions.disk = this.isSlow ? `WAL fsync takes ${took}` : undefined;
    if (this.isSlow && !wasSlow) logger.warn(CONDITIONS.disk.log, { took });
    if (wasSlow && !this.isSlow)
      logger.info('WAL fsync latency is back below --slow-disk-threshold', { took });
    if (this.isSlow && member.raft.isLeader && nowMs >= this.#cooldownUntilMs)
      await this.#moveLeader(took);
  }

  /**
   * Transfers leadership to the best connected voter that is synced, and reports
   * less than half the threshold; the margin avoids trading one marginal disk for another. Rejects
   * with a RepairError if there is none. A voter that reports no latency is never chosen.
   */
  async #moveLeader(took: string): Promise<void> {
    const { member, peers, logger } = this.#ports;
    const latencyMs = (id: MemberId): number =>
      member.health.peers.get(id)?.report.syncMs ?? Infinity;
    const best = chooseSuccessor(member, peers, {
      accepts: (id) => member.health.isSynced(id) && latencyMs(id) < this.#thresholdMs / 2,
      latencyMs,
    });
    if (best === undefined)
      throw new RepairError(
        'no up-to-date voter reports an fsync latency below half of --slow-disk-threshold',
      );
    const fields = { to: nameOf(best), took, 'takes-there': goDurationText(latencyMs(best.id)) };
    logger.warn('transferring leadership, since WAL fsync is slow on this member', fields);
    this.#cooldownUntilMs = member.clock.monotonicMs() + COOLDOWN_MS;
    await transferLeadership(member, best.id);
    this.#transfers++;
  }
}
