/** Runs the chores that the flags ask for, and answers what those of other members ask. */
import { messageOf } from '../../base/error-text.ts';
import type { Timer } from '../../base/ports/scheduler.ts';
import type { CareConfig } from '../config/care-config.ts';
import { isFatal } from '../member/fatal-errors.ts';
import { AbsentMembers } from './absent-members.ts';
import { type BackupPorts, Backups } from './backup/backups.ts';
import type { CareQuestion, Chore } from './chore.ts';
import { checkLearnerState, LearnerPromotion } from './learner-promotion.ts';
import { readmit } from './readmit.ts';
import { SlowDisk, type SlowDiskPorts } from './slow-disk.ts';
import { SpaceReclaim } from './space-reclaim.ts';
import { StateRepair, type StateRepairPorts } from './state-repair.ts';

export type CarePorts = BackupPorts & SlowDiskPorts & StateRepairPorts;

/** A failure that goes on is logged again after this time. */
const REMINDER_MS = 60_000;

export class Care {
  readonly backups: Backups | undefined;
  readonly space: SpaceReclaim | undefined;
  readonly learners: LearnerPromotion | undefined;
  readonly absences: AbsentMembers | undefined;
  readonly repair: StateRepair | undefined;
  readonly disk: SlowDisk | undefined;
  readonly #ports: CarePorts;
  readonly #timers = new Map<Chore, Timer>();
  readonly #failures = new Map<Chore, { readonly text: string; readonly toldMs: number }>();
  #isStopped = false;

  /** To be made before the member applies its first entry. */
  constructor(config: CareConfig, ports: CarePorts) {
    const { backup, reclaimRetentionMs, absentMemberMs, repairIntervalMs, slowDiskMs } = config;
    this.#ports = ports;
    if (reclaimRetentionMs !== undefined) this.space = new SpaceReclaim(reclaimRetentionMs, ports);
    if (config.promotesLearners) this.learners = new LearnerPromotion(ports);
    if (absentMemberMs > 0) this.absences = new AbsentMembers(absentMemberMs, ports);
    if (repairIntervalMs > 0) this.repair = new StateRepair(repairIntervalMs, ports);
    if (backup !== undefined) this.backups = new Backups(backup, ports, this.repair);
    if (repairIntervalMs > 0)
      ports.member.reconfiguration.checkLearner = (id) => checkLearnerState(id, ports);
    if (slowDiskMs > 0) this.disk = new SlowDisk(slowDiskMs, ports);
  }

  /** To be called when the member is published. Resolves when its state has been compared, if it is to be. */
  async start(): Promise<void> {
    if (this.repair !== undefined) await this.#look(this.repair);
    for (const chore of [
      ...(this.backups?.chores ?? []),
      this.space,
      this.learners,
      this.absences,
      this.disk,
    ]) {
      if (chore !== undefined) void this.#look(chore);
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
    switch (question as CareQuestion) {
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

  async #look(chore: Chore): Promise<void> {
    const { member, scheduler } = this.#ports;
    const { store } = member;
    try {
      await chore.look();
      this.#failures.delete(chore);
    } catch (error) {
      // A state that was replaced meanwhile has been closed under the chore's hands.
      if (!this.#isStopped && store === member.store) this.#failed(chore, error);
    }
    if (!this.#isStopped)
      this.#timers.set(
        chore,
        scheduler.after(chore.pauseMs, () => void this.#look(chore)),
      );
  }

  #failed(chore: Chore, error: unknown): void {
    const { member, logger } = this.#ports;
    if (isFatal(error)) return member.fatal(error);
    const [text, nowMs, former] = [
      messageOf(error),
      member.clock.monotonicMs(),
      this.#failures.get(chore),
    ];
    if (former?.text === text && nowMs < former.toldMs + REMINDER_MS) return;
    this.#failures.set(chore, { text, toldMs: nowMs });
    logger.warn(`failed to ${chore.purpose}`, { error });
  }
}
