/** Starts the self-healing tasks that the flags enable, and serves their peer requests. */
import type { SelfHealingConfig } from '../../member/config/self-healing-config.ts';
import type { TextRequests } from '../../member/runtime/peers/call-peer.ts';
import { PeriodicTasks } from '../../member/runtime/periodic-tasks.ts';
import { AbsentMembers } from './absent-members.ts';
import { addLearner } from './auto-join.ts';
import { Introductions, type IntroductionsPorts } from './introductions.ts';
import { checkLearnerState, LearnerPromotion } from './learner-promotion.ts';
import { readmit } from './readmit.ts';
import { SlowDisk } from './slow-disk.ts';
import { SpaceReclaim } from './space-reclaim.ts';
import { StateRepair, type StateRepairPorts } from './state-repair.ts';

export type SelfHealingPorts = IntroductionsPorts & StateRepairPorts;

export class SelfHealing {
  readonly space: SpaceReclaim | undefined;
  readonly learners: LearnerPromotion | undefined;
  readonly absences: AbsentMembers | undefined;
  readonly repair: StateRepair | undefined;
  readonly disk: SlowDisk | undefined;
  readonly #introductions: Introductions | undefined;
  readonly #autoJoinUrls: readonly string[];
  readonly #ports: SelfHealingPorts;
  readonly #periodic: PeriodicTasks;

  constructor(config: SelfHealingConfig, ports: SelfHealingPorts) {
    const {
      autoReclaimRetentionMs,
      absentMemberTimeMs,
      autoRepairIntervalMs,
      slowDiskThresholdMs,
    } = config;
    this.#autoJoinUrls = config.autoJoinUrls;
    this.#ports = ports;
    this.#periodic = new PeriodicTasks({
      member: ports.member,
      scheduler: ports.scheduler,
      logger: ports.logger,
      clock: ports.member.clock,
      currentStore: () => ports.member.store,
    });
    if (autoReclaimRetentionMs !== undefined)
      this.space = new SpaceReclaim(autoReclaimRetentionMs, ports);
    if (config.autoPromoteLearners) this.learners = new LearnerPromotion(ports);
    if (absentMemberTimeMs > 0) this.absences = new AbsentMembers(absentMemberTimeMs, ports);
    if (config.autoRejoin) this.#introductions = new Introductions(ports);
    if (autoRepairIntervalMs > 0) {
      this.repair = new StateRepair(autoRepairIntervalMs, ports);
      ports.member.reconfiguration.checkLearner = (id) => checkLearnerState(id, ports);
    }
    if (slowDiskThresholdMs > 0) this.disk = new SlowDisk(slowDiskThresholdMs, ports);
  }

  /**
   * Call once the member has published its attributes. With auto-repair, this resolves after the
   * first KV hash comparison, so that no other task acts on data that has not been compared.
   */
  async start(): Promise<void> {
    if (this.#introductions !== undefined) void this.#periodic.withFixedDelay(this.#introductions);
    if (this.repair !== undefined) await this.#periodic.withFixedDelay(this.repair);
    for (const task of [this.space, this.space?.report, this.learners, this.absences, this.disk]) {
      if (task !== undefined) void this.#periodic.withFixedDelay(task);
    }
  }

  stop(): void {
    this.#periodic.stop();
  }

  readonly peerRequests: TextRequests = {
    'send-state': (text) => this.repair?.sendState(text),
    report: (text) => this.#introductions?.report(text, this.repair?.isTrusted ?? true),
    join: (text) => this.#introductions && addLearner(text, this.#autoJoinUrls, this.#ports),
    rejoin: (text) => this.#introductions && readmit(text, this.#ports),
  };
}
