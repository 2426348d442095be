/** Runs the chores that the flags ask for, and answers what those of other members ask. */
import { messageOf } from '../../base/error-text.ts';
import type { Timer } from '../../base/ports/scheduler.ts';
import { type BackupPorts, Backups } from '../backup/archive/backups.ts';
import type { SelfHealingConfig } from '../config/self-healing-config.ts';
import { isFatal } from '../member/fatal-errors.ts';
import type { PeriodicTask } from '../member/tasks/periodic-tasks.ts';
import type { ExtensionRpc } from '../member/tasks/task-ports.ts';
import { AbsentMembers } from './absent-members.ts';
import { checkLearnerState, LearnerPromotion } from './learner-promotion.ts';
import { readmit } from './readmit.ts';
import { SlowDisk, type SlowDiskPorts } from './slow-disk.ts';
import { SpaceReclaim } from './space-reclaim.ts';
import { StateRepair, type StateRepairPorts } from './state-repair.ts';

export type SelfHealingPorts = BackupPorts & SlowDiskPorts & StateRepairPorts;

/** A failure that goes on is logged again after this time. */
const REMINDER_MS = 60_000;

export class SelfHealing {
  readonly backups: Backups | undefined;
  readonly space: SpaceReclaim | undefined;
  readonly learners: LearnerPromotion | undefined;
  readonly absences: AbsentMembers | undefined;
  readonly repair: StateRepair | undefined;
  readonly disk: SlowDisk | undefined;
  readonly #ports: SelfHealingPorts;
  readonly #timers = new Map<PeriodicTask, Timer>();
  readonly #failures = new Map<PeriodicTask, { readonly text: string; readonly toldMs: number }>();
  #isStopped = false;

  /** To be made before the member applies its first entry. */
  constructor(config: SelfHealingConfig, ports: SelfHealingPorts) {
    const {
      backup,
      autoReclaimRetentionMs,
      absentMemberTimeMs,
      autoRepairIntervalMs,
      slowDiskThresholdMs,
    } = config;
    this.#ports = ports;
    if (autoReclaimRetentionMs !== undefined)
      this.space = new SpaceReclaim(autoReclaimRetentionMs, ports);
    if (config.autoPromoteLearners) this.learners = new LearnerPromotion(ports);
    if (absentMemberTimeMs > 0) this.absences = new AbsentMembers(absentMemberTimeMs, ports);
    if (autoRepairIntervalMs > 0) this.repair = new StateRepair(autoRepairIntervalMs, ports);
    if (backup !== undefined) this.backups = new Backups(backup, ports, this.repair);
    if (autoRepairIntervalMs > 0)
      ports.member.reconfiguration.checkLearner = (id) => checkLearnerState(id, ports);
    if (slowDiskThresholdMs > 0) this.disk = new SlowDisk(slowDiskThresholdMs, ports);
  }

  /** To be called when the member is published. Resolves when its state has been compared, if it is to be. */
  async start(): Promise<void> {
    if (this.repair !== undefined) await this.#run(this.repair);
    for (const task of [
      ...(this.backups?.tasks ?? []),
      this.space,
      this.learners,
      this.absences,
      this.disk,
    ]) {
      if (task !== undefined) void this.#run(task);
    }
  }

  /** Resolves when the last writes are in the backup, or that takes too long. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const timer of this.#timers.values()) timer.cancel();
    await this.backups?.close();
  }

  /** Undefined for a question that no chore of this member answers. */
  async answer(question: string, text: string): Promise<string | undefined> {
    switch (question as ExtensionRpc) {
      case 'sync-ms':
        return this.disk?.worstMs.toString();
      case 'archived':
        return this.backups?.log.describe(text);
      case 'send-state':
        return this.repair?.sendState(text);
      case 'report':
        return this.repair?.report(text);
      case 'rejoin':
        return this.repair && readmit(text, this.#ports);
      default:
        return undefined;
    }
  }

  async #run(task: PeriodicTask): Promise<void> {
    const { member, scheduler } = this.#ports;
    const { store } = member;
    try {
      await task.run();
      this.#failures.delete(task);
    } catch (error) {
      // A state that was replaced meanwhile has been closed under the chore's hands.
      if (!this.#isStopped && store === member.store) this.#failed(task, error);
    }
    if (!this.#isStopped)
      this.#timers.set(
        task,
        scheduler.after(task.intervalMs, () => void this.#run(task)),
      );
  }

  #failed(task: PeriodicTask, error: unknown): void {
    const { member, logger } = this.#ports;
    if (isFatal(error)) return member.fatal(error);
    const [text, nowMs, former] = [
      messageOf(error),
      member.clock.monotonicMs(),
      this.#failures.get(task),
    ];
    if (former?.text === text && nowMs < former.toldMs + REMINDER_MS) return;
    this.#failures.set(task, { text, toldMs: nowMs });
    logger.warn(`failed to ${task.purpose}`, { error });
  }
}
