/**
 * `--auto-reclaim-space`: automates etcd's NOSPACE recovery procedure (compact, defragment, disarm
 * the alarm), and starts it before the quota is reached. It never deletes a live key; if those fill
 * the quota, `SpaceReport` names the largest prefixes for the operator.
 */
import { goDurationText } from '../../base/go-duration.ts';
import type { Revision } from '../../base/ids.ts';
import { type GarbageScope, isNoSpace } from '../../base/ports/backend.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { PeriodicTask } from '../../member/runtime/periodic-tasks.ts';
import { sizeFields } from '../../member/runtime/state/state-size.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { disarmAlarm, propose } from '../../member/runtime/tasks/async-calls.ts';
import { MvccError } from '../../mvcc/index.ts';
import { AlarmType, CompactionRequest } from '../../pb/index.ts';
import { SpaceReport } from './space-report.ts';

/** Fraction of the quota at which reclaiming starts. */
const RECLAIM_FROM = 0.8;
/** Fraction of the quota below which NOSPACE is cleared. The margin keeps it from flapping. */
const DISARM_BELOW = 0.9;
/** Fraction of the quota that a defragmentation must be able to free to be worth running. */
const DEFRAGMENT_GAIN_MIN = 0.02;
/** Revision samples per retention period, which also bounds the rate of compactions. */
const SAMPLES = 10;

/**
 * Runs on every member, since database size and defragmentation are local. Compactions and alarm
 * changes go through raft as ordinary requests.
 */
export class SpaceReclaim implements PeriodicTask {
  readonly purpose = 'reclaim space';
  readonly intervalMs = 500;
  readonly actions = { compact: 0, defragment: 0, disarm: 0 };
  readonly report: SpaceReport;
  readonly #autoReclaimRetentionMs: number;
  readonly #ports: TaskPorts;
  readonly #samples: { readonly atMs: number; readonly revision: Revision }[] = [];
  /** The newest sampled revision that is older than the retention; 0 until there is one. */
  #expired: Revision = 0;
  /** The garbage that the last defragmentation of each scope has left. Another would leave it too. */
  readonly #leftBytes: Record<GarbageScope, number> = { worthwhile: 0, all: 0 };

  constructor(autoReclaimRetentionMs: number, ports: TaskPorts) {
    this.#autoReclaimRetentionMs = autoReclaimRetentionMs;
    this.#ports = ports;
    this.report = new SpaceReport(ports);
  }

  async run(): Promise<void> {
    const { member } = this.#ports;
    // A diverged member's revisions may differ from the cluster's, so it must not propose
    // compactions.
    if (member.health.stateCondition.rejectsClients) return void this.#samples.splice(0);
    this.#sample(member.clock.monotonicMs());
    for (const scope of ['worthwhile', 'all'] as const)
      this.#leftBytes[scope] = Math.min(this.#leftBytes[scope], this.#garbageBytes);
    this.report.updateCondition();
    if (this.#share >= RECLAIM_FROM) await this.#reclaim();
    if (this.#share < DISARM_BELOW) await this.#disarm();
    this.report.updateCondition();
  }

  /** The database size as a fraction of the quota. */
  get #share(): number {
    const { size, quota } = this.#ports.member;
    return size.totalBytes / quota.bytes;
  }

  get #garbageBytes(): number {
    const { size } = this.#ports.member;
    return size.totalBytes - size.inUseBytes;
  }

  /**
   * Advances `#expired`. Revisions carry no time, so their age is known only from samples, and the
   * retention counts from the start of this process.
   */
  #sample(atMs: number): void {
    const samples = this.#samples;
    if (atMs - (samples.at(-1)?.atMs ?? -Infinity) >= this.#autoReclaimRetentionMs / SAMPLES) {
      samples.push({ atMs, revision: this.#ports.member.store.currentRevision });
    }
    const old = samples.findLastIndex(
      (sample) => sample.atMs <= atMs - this.#autoReclaimRetentionMs,
    );
    this.#expired = samples.splice(0, old + 1).at(-1)?.revision ?? this.#expired;
  }

  /** Compacts history older than the retention, then defragments if that frees enough. */
  async #reclaim(): Promise<void> {
    const { member, logger } = this.#ports;
    const revision = this.#expired;
    // A learner raises no NOSPACE, so its quota is no reason to discard the cluster's history.
    if (revision > Math.max(1, member.store.compactRevision) && !member.cluster.isLearner) {
      const retention = goDurationText(this.#autoReclaimRetentionMs);
      logger.warn('compacting, since the database is near its quota', {
        revision,
        retention,
        ...sizeFields(member.size),
      });
      await propose(member, 'compaction', CompactionRequest.create({ revision })).catch(
        (error: unknown) => {
          // Another member, or a client, has compacted first.
          if (!(error instanceof MvccError && error.code === 'MVCC_COMPACTED')) throw error;
        },
      );
      this.actions.compact++;
    }
    await member.store.compactionsSettled().catch((error: unknown) => {
      // A defragmentation frees the space that a paused compaction is waiting for.
      if (!isNoSpace(error)) throw error;
    });
    await this.#defragment('worthwhile');
    // Thinly spread garbage is worth rewriting every file only if that ends the alarm.
    const isBlocked = member.alarms.isActive(AlarmType.NOSPACE) && this.#share >= DISARM_BELOW;
    if (isBlocked && member.size.inUseBytes < DISARM_BELOW * member.quota.bytes)
      await this.#defragment('all');
  }

  async #defragment(scope: GarbageScope): Promise<void> {
    const { member, logger } = this.#ports;
    const gainBytes = this.#garbageBytes - this.#leftBytes[scope];
    if (gainBytes < DEFRAGMENT_GAIN_MIN * member.quota.bytes) return;
    logger.warn('defragmenting, since the database is near its quota', sizeFields(member.size));
    const { inUseBytes } = member.size;
    await member.defragment(scope);
    // What a compaction has removed meanwhile is new garbage.
    const removedBytes = Math.max(0, inUseBytes - member.size.inUseBytes);
    this.#leftBytes[scope] = Math.max(0, this.#garbageBytes - removedBytes);
    this.actions.defragment++;
  }

  /**
   * Clears this member's NOSPACE alarm. The leader also clears those of disconnected members, which
   * cannot do it themselves and would block writes on the whole cluster.
   */
  async #disarm(): Promise<void> {
    const { member, peers, logger } = this.#ports;
    for (const { memberID: id } of member.alarms.list(AlarmType.NOSPACE)) {
      if (id !== member.raft.id && (!member.raft.isLeader || peers.activeSince(id) !== undefined))
        continue;
      await disarmAlarm(member, id, AlarmType.NOSPACE);
      this.actions.disarm++;
      logger.info('cleared the NOSPACE alarm, since the database is below its quota again', {
        'member-id': hexId(id),
        ...sizeFields(member.size),
      });
    }
  }
}
