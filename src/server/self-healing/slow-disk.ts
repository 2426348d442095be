/** A leader whose syncs of the log are slow, or hang, hands over to the voter with the best disk. */
import { goDurationText } from '../../base/go-duration.ts';
import { nameOf } from '../cluster/member.ts';
import { transferLeadership } from '../member/tasks/async-calls.ts';
import type { PeriodicTask } from '../member/tasks/periodic-tasks.ts';
import type { TaskPorts } from '../member/tasks/task-ports.ts';
import { RepairError } from './repair-error.ts';
import { otherVoters } from './voters.ts';

/** Figures in a row that make a disk slow, and that it takes to count as good again. */
const SLOW_FIGURES = 4;
const GOOD_FIGURES = 20;
/** A member hands over once within this time, in case that it is leading itself which slows a disk. */
const REST_MS = 60_000;

/** The syncs of the log that have ended, with the sum of their seconds. */
export interface SyncTotals {
  readonly count: number;
  readonly sum: number;
}

export interface SlowDiskPorts extends TaskPorts {
  readonly syncs: SyncTotals;
}

export class SlowDisk implements PeriodicTask {
  readonly purpose = 'hand over from a slow disk';
  readonly intervalMs = 500;
  handOvers = 0;
  readonly #thresholdMs: number;
  readonly #ports: SlowDiskPorts;
  /** The mean time of a sync at each of the last looks at which the disk had work, in ms. */
  #figures: number[] = [];
  #seen: SyncTotals = { count: 0, sum: 0 };
  #waitingSinceMs: number | undefined;
  #restsUntilMs = -Infinity;

  constructor(thresholdMs: number, ports: SlowDiskPorts) {
    this.#thresholdMs = thresholdMs;
    this.#ports = ports;
  }

  /** The figure by which a leader judges this member. */
  get worstMs(): number {
    return this.#ports.member.conditions.state === undefined
      ? Math.max(0, ...this.#figures)
      : Infinity;
  }

  get isSlow(): boolean {
    return (
      this.#figures.slice(-SLOW_FIGURES).filter((ms) => ms >= this.#thresholdMs).length ===
      SLOW_FIGURES
    );
  }

  async run(): Promise<void> {
    const { member, logger } = this.#ports;
    const nowMs = member.clock.monotonicMs();
    const wasSlow = this.isSlow;
    const figure = this.#measure(nowMs);
    if (figure === undefined) return;
    this.#figures = [...this.#figures, figure].slice(-GOOD_FIGURES);
    const took = goDurationText(Math.round(figure));
    member.conditions.disk = this.isSlow ? `a sync of the log takes ${took}` : undefined;
    if (this.isSlow && !wasSlow) logger.warn('the disk of the log is slow', { took });
    if (wasSlow && !this.isSlow) logger.info('the disk of the log is quick again', { took });
    if (this.isSlow && member.raft.isLeader && nowMs >= this.#restsUntilMs)
      await this.#handOver(took);
  }

  /** The mean of the syncs since the last look, or the time for which one has been hanging. */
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

  async #handOver(took: string): Promise<void> {
    const { member, peers, callPeer, logger } = this.#ports;
    const committed = member.raft.committedIndex;
    const asked = otherVoters(member)
      .filter(({ id }) => peers.activeSince(id) !== undefined)
      .map(async (voter) => ({
        voter,
        ms: await callPeer(voter, 'sync-ms', '').then(Number, () => Infinity),
      }));
    const [best] = (await Promise.all(asked))
      .filter(
        ({ voter, ms }) =>
          ms < this.#thresholdMs / 2 && (member.raft.matchOf(voter.id) ?? 0) >= committed,
      )
      .sort((a, b) => a.ms - b.ms);
    if (best === undefined)
      throw new RepairError('REPAIR_REJECTED', 'no member in sync tells of a better disk');
    const fields = { to: nameOf(best.voter), took, 'takes-there': goDurationText(best.ms) };
    logger.warn('handing leadership over, since the disk is slow', fields);
    this.#restsUntilMs = member.clock.monotonicMs() + REST_MS;
    await transferLeadership(member, best.voter.id);
    this.handOvers++;
  }
}
