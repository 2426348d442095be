/** Near the quota: compacts, defragments, names the largest prefixes, and clears NOSPACE when there is room. */
import { goDurationText } from '../../base/go-duration.ts';
import { humanBytes } from '../../base/human-bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { isNoSpace } from '../../base/ports/backend.ts';
import { MvccError } from '../../mvcc/index.ts';
import { AlarmType, CompactionRequest } from '../../pb/index.ts';
import { hexId } from '../cluster/member.ts';
import { sizeFields } from '../member/state/state-size.ts';
import { disarmAlarm, propose } from '../member/tasks/async-calls.ts';
import { LargestPrefixes, type PrefixShare, prefixText } from '../member/tasks/largest-prefixes.ts';
import type { PeriodicTask } from '../member/tasks/periodic-tasks.ts';
import type { TaskPorts } from '../member/tasks/task-ports.ts';

/** Shares of the quota: from which on space is reclaimed, below which there is room, and worth a defragmentation. */
const NEAR = 0.8;
const ROOMY = 0.9;
const WORTH = 0.02;
/** Revisions that are noted within the retention; so there are no more compactions than these. */
const SAMPLES = 10;
/** Time between two counts of the prefixes, which walk all keys. */
const COUNT_MS = { near: 30_000, far: 600_000 };

export class SpaceReclaim implements PeriodicTask {
  readonly purpose = 'reclaim space';
  readonly intervalMs = 500;
  readonly actions = { compact: 0, defragment: 0, disarm: 0 };
  prefixes: readonly PrefixShare[] = [];
  readonly #autoReclaimRetentionMs: number;
  readonly #ports: TaskPorts;
  readonly #samples: { readonly atMs: number; readonly revision: Revision }[] = [];
  /** The newest revision that is older than the retention. */
  #expired: Revision = 0;
  #countedMs = -Infinity;

  constructor(autoReclaimRetentionMs: number, ports: TaskPorts) {
    this.#autoReclaimRetentionMs = autoReclaimRetentionMs;
    this.#ports = ports;
  }

  async run(): Promise<void> {
    const { member } = this.#ports;
    // The revisions of a wrong state say nothing about the cluster's.
    if (member.conditions.state !== undefined) return void this.#samples.splice(0);
    this.#sample(member.clock.monotonicMs());
    await this.#explain();
    if (this.#share >= NEAR) await this.#reclaim();
    if (this.#share < ROOMY) await this.#disarm();
    await this.#explain();
  }

  get #share(): number {
    const { size, quota } = this.#ports.member;
    return size.totalBytes / quota.bytes;
  }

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

  async #reclaim(): Promise<void> {
    const { member, logger } = this.#ports;
    const revision = this.#expired;
    if (revision > Math.max(1, member.store.compactRevision)) {
      const retention = goDurationText(this.#autoReclaimRetentionMs);
      logger.warn('compacting, since the quota is near', {
        revision,
        retention,
        ...sizeFields(member.size),
      });
      await propose(member, 'compaction', CompactionRequest.create({ revision })).catch(
        (error: unknown) => {
          if (!(error instanceof MvccError && error.code === 'MVCC_COMPACTED')) throw error;
        },
      );
      this.actions.compact++;
    }
    await member.store.compactionsSettled().catch((error: unknown) => {
      // A defragmentation frees the space that a paused compaction is waiting for.
      if (!isNoSpace(error)) throw error;
    });
    if (member.size.totalBytes - member.size.inUseBytes < WORTH * member.quota.bytes) return;
    logger.warn('defragmenting, since the quota is near', sizeFields(member.size));
    await member.defragment();
    this.actions.defragment++;
  }

  /** Clears this member's alarm; as leader, also those of members that are not there to do it. */
  async #disarm(): Promise<void> {
    const { member, peers, logger } = this.#ports;
    for (const { memberID: id } of member.alarms.list(AlarmType.NOSPACE)) {
      if (id !== member.raft.id && (!member.raft.isLeader || peers.activeSince(id) !== undefined))
        continue;
      await disarmAlarm(member, id, AlarmType.NOSPACE);
      this.actions.disarm++;
      logger.info('cleared NOSPACE, since there is room again', {
        'member-id': hexId(id),
        ...sizeFields(member.size),
      });
    }
  }

  async #explain(): Promise<void> {
    const { alarms, conditions, clock, store, size, quota } = this.#ports.member;
    const isFull = alarms.isActive(AlarmType.NOSPACE);
    const isDue =
      clock.monotonicMs() - this.#countedMs >= COUNT_MS[this.#share >= NEAR ? 'near' : 'far'];
    if (isDue || isFull !== (conditions.space !== undefined)) {
      const counted = new LargestPrefixes();
      await store.walkKeySizes((key, bytes) => counted.add(key, bytes));
      this.prefixes = counted.largest();
      this.#countedMs = clock.monotonicMs();
    }
    const largest = this.prefixes
      .slice(0, 3)
      .map((one) => `${prefixText(one)} ${humanBytes(one.bytes)}`);
    const used = `${humanBytes(size.totalBytes)} of ${humanBytes(Math.max(0, quota.bytes))}`;
    conditions.space = isFull
      ? `NOSPACE: ${used} are taken; largest prefixes: ${largest.join(', ') || 'none'}`
      : undefined;
  }
}
