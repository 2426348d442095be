/**
 * `--slow-disk-threshold`: a leader whose WAL fsyncs are slow transfers leadership to the voter with
 * the lowest fsync latency. Without the flag, only a stalled leader does (`member/stall`).
 *
 * Every member samples its own latency. The leader collects the others' with the peer request
 * `sync-ms`.
 */
import { goDurationText } from '../../base/go-duration.ts';
import type { MemberId } from '../../base/ids.ts';
import { nameOf } from '../cluster/member.ts';
import { chooseSuccessor, connectedVoters } from '../member/peers/successor.ts';
import type { TaskPorts } from '../member/task-ports.ts';
import { transferLeadership } from '../member/tasks/async-calls.ts';
import type { PeriodicTask } from '../member/tasks/periodic-tasks.ts';
import { RepairError } from './repair-error.ts';

/** Consecutive samples at or above the threshold that make a disk slow: two seconds of writing. */
const SLOW_SAMPLES = 4;
/**
 * The number of latency samples kept: ten seconds of writing. Candidates for a leadership transfer
 * are ranked by their worst sample.
 */
const KEPT_SAMPLES = 20;
/**
 * Minimum time between two transfers by one member. If the leader's load is what slows a disk,
 * leadership would otherwise circle through the cluster.
 */
const COOLDOWN_MS = 60_000;

/** Running totals of completed WAL fsyncs: their number, and their duration in seconds. */
export interface SyncTotals {
  readonly count: number;
  readonly sum: number;
}

export interface SlowDiskPorts extends TaskPorts {
  readonly syncs: SyncTotals;
}

/** Samples WAL fsync latency, keeps the health condition `disk`, and transfers leadership. */
export class SlowDisk implements PeriodicTask {
  readonly purpose = 'transfer leadership away from a slow disk';
  readonly intervalMs = 500;
  #transfers = 0;
  readonly #thresholdMs: number;
  readonly #ports: SlowDiskPorts;
  /** The latest results of `#measure`, in ms, oldest first. An idle disk adds none. */
  #samples: number[] = [];
  #seen: SyncTotals = { count: 0, sum: 0 };
  /** Since when entries have been waiting for the WAL without any fsync completing. */
  #waitingSinceMs: number | undefined;
  #cooldownUntilMs = -Infinity;

  constructor(thresholdMs: number, ports: SlowDiskPorts) {
    this.#thresholdMs = thresholdMs;
    this.#ports = ports;
  }

  /**
   * The response to `sync-ms`: the highest recent fsync latency, or 0 without samples. Infinity
   * while this member has an unresolved KV hash mismatch, so that it is not chosen as leader.
   */
  get worstMs(): number {
    return this.#ports.member.conditions.state === undefined
      ? Math.max(0, ...this.#samples)
      : Infinity;
  }

  /** Completed leadership transfers, including those by `stalledLeader`, which reacts sooner. */
  get handOvers(): number {
    return this.#transfers + this.#ports.member.stalledLeader.transfers;
  }

  get isSlow(): boolean {
    return (
      this.#samples.slice(-SLOW_SAMPLES).filter((ms) => ms >= this.#thresholdMs).length ===
      SLOW_SAMPLES
    );
  }

  async run(): Promise<void> {
    const { member, logger } = this.#ports;
    const nowMs = member.clock.monotonicMs();
    const wasSlow = this.isSlow;
    const sample = this.#measure(nowMs);
    if (sample === undefined) return;
    this.#samples = [...this.#samples, sample].slice(-KEPT_SAMPLES);
    const took = goDurationText(Math.round(sample));
    member.conditions.disk = this.isSlow ? `WAL fsync takes ${took}` : undefined;
    if (this.isSlow && !wasSlow)
      logger.warn('WAL fsync latency is above --slow-disk-threshold', { took });
    if (wasSlow && !this.isSlow)
      logger.info('WAL fsync latency is back below --slow-disk-threshold', { took });
    if (this.isSlow && member.raft.isLeader && nowMs >= this.#cooldownUntilMs)
      await this.#moveLeader(took);
  }

  /**
   * The mean fsync latency since the previous run. If no fsync has completed although entries are
   * waiting, the time that they have waited: a hung fsync never shows in the totals. Undefined if
   * the disk was idle.
   */
  #measure(nowMs: number): number | undefined {
    const { count, sum } = this.#ports.syncs;
    const { raft } = this.#ports.member;
    const seen = this.#seen;
    const sinceMs = count === seen.count ? this.#waitingSinceMs : undefined;
    this.#seen = { count, sum };
    this.#waitingSinceMs =
      raft.status.persistedIndex < raft.lastIndex ? (sinceMs ?? nowMs) : undefined;
    if (count > seen.count) return (1000 * (sum - seen.sum)) / (count - seen.count);
    return sinceMs === undefined ? undefined : nowMs - sinceMs;
  }

  /**
   * Transfers leadership to the best connected voter that has all committed entries and reports
   * less than half the threshold; the margin avoids trading one marginal disk for another. Rejects
   * with a RepairError if there is none. A voter that does not serve `sync-ms` is never chosen.
   */
  async #moveLeader(took: string): Promise<void> {
    const { member, peers, callPeer, logger } = this.#ports;
    const committed = member.raft.committedIndex;
    const reported = new Map<MemberId, number>();
    await Promise.all(
      connectedVoters(member, peers).map(async (voter) =>
        reported.set(voter.id, await callPeer(voter, 'sync-ms', '').then(Number, () => Infinity)),
      ),
    );
    const latencyMs = (id: MemberId): number => reported.get(id) ?? Infinity;
    const best = chooseSuccessor(member, peers, {
      accepts: (id, match) => match >= committed && latencyMs(id) < this.#thresholdMs / 2,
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
