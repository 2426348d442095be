/**
 * The health condition `space`, and the largest key prefixes. Counting them walks all keys, so it is
 * a task of its own, for which neither `SpaceReclaim` nor the condition waits.
 */
import { humanBytes } from '../../base/human-bytes.ts';
import { CONDITIONS } from '../../member/runtime/health/conditions.ts';
import type { PeriodicTask } from '../../member/runtime/periodic-tasks.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { type PrefixShare, PrefixShares, prefixText } from '../../mvcc/index.ts';
import { AlarmType } from '../../pb/index.ts';

/** Interval between counts, when the database is near its quota and when it is not. */
const COUNT_MS = { near: 30_000, far: 600_000 };

export class SpaceReport implements PeriodicTask {
  readonly purpose = 'count the largest prefixes';
  readonly intervalMs = 500;
  /** The key prefixes with the most live data at the last count. */
  prefixes: readonly PrefixShare[] = [];
  readonly #isNearQuota: () => boolean;
  readonly #ports: TaskPorts;
  /** The active NOSPACE alarm. `largest` ends the condition's text, and is empty until a count. */
  #alarm: { largest: string } | undefined;
  /** The condition at the start of an alarm. The next count logs it, even if the alarm is over. */
  #unlogged: string | undefined;
  #countedMs = -Infinity;

  constructor(isNearQuota: () => boolean, ports: TaskPorts) {
    this.#isNearQuota = isNearQuota;
    this.#ports = ports;
  }

  /** Makes the condition follow the alarm. A change of the alarm also makes a count due. */
  updateCondition(): void {
    const { alarms, conditions, size, quota } = this.#ports.member;
    const isFull = alarms.isActive(AlarmType.NOSPACE);
    const text = `NOSPACE: ${humanBytes(size.totalBytes)} of ${humanBytes(Math.max(0, quota.bytes))} used`;
    if (isFull !== (this.#alarm !== undefined)) {
      this.#alarm = isFull ? { largest: '' } : undefined;
      this.#countedMs = -Infinity;
      if (isFull) this.#unlogged = text;
    }
    conditions.space = this.#alarm && text + this.#alarm.largest;
  }

  async run(): Promise<void> {
    const { clock, health } = this.#ports.member;
    if (health.stateCondition.rejectsClients) return;
    this.updateCondition();
    const intervalMs = COUNT_MS[this.#isNearQuota() ? 'near' : 'far'];
    if (clock.monotonicMs() - this.#countedMs >= intervalMs) await this.#count();
  }

  async #count(): Promise<void> {
    const { member, logger } = this.#ports;
    const [alarm, unlogged] = [this.#alarm, this.#unlogged];
    const [live, all] = [new PrefixShares(), new PrefixShares()];
    const isComplete = await member.store.walkUsage((key, usage) => {
      live.addLive(key, usage);
      if (alarm !== undefined || unlogged !== undefined) all.add(key, usage);
    });
    if (!isComplete) return;
    this.prefixes = live.finish().shares;
    const largest = largestText(all.finish().shares);
    if (alarm !== undefined) alarm.largest = largest;
    if (unlogged !== undefined) logger.warn(CONDITIONS.space.log, { reason: unlogged + largest });
    if (this.#unlogged === unlogged) this.#unlogged = undefined;
    // If the alarm has changed during the walk, the next count is due already.
    if (this.#alarm === alarm && this.#unlogged === undefined)
      this.#countedMs = member.clock.monotonicMs();
    this.updateCondition();
  }
}

function largestText(shares: readonly PrefixShare[]): string {
  const largest = shares.slice(0, 3).map((one) => `${prefixText(one)} ${humanBytes(one.bytes)}`);
  return `; largest prefixes: ${largest.join(', ') || 'none'}`;
}
