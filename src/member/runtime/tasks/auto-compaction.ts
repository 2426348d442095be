/**
 * Auto-compaction (`--auto-compaction-mode`): the leader compacts when its {@link CompactionPolicy}
 * says so. Followers also sample their revisions, so that a new leader continues the schedule.
 */
import { assert } from '../../../base/assert.ts';
import { goDurationText } from '../../../base/go-duration.ts';
import type { Revision } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import { CompactionRequest } from '../../../pb/index.ts';
import type { CompactionRetention } from '../../config/compaction-retention.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTasks } from '../periodic-tasks.ts';

/** Says at which revision to compact, and when. */
export interface CompactionPolicy {
  readonly mode: CompactionRetention['mode'];
  /** Time between two calls of {@link due}, and between two attempts to compact. */
  readonly intervalMs: number;
  /** The retention setting, as log fields. */
  readonly fields: LogFields;
  /** Must be called at the start of each interval, with the store's current revision. */
  began(revision: Revision): void;
  /** To be called when an interval ends. Returns the revision to compact at, undefined for none. */
  due(nowMs: number, revision: Revision): Revision | undefined;
  /**
   * To be called when the store has been compacted at `revision`, by this member or by a client.
   */
  compacted(revision: Revision, nowMs: number): void;
}

export interface AutoCompactionPorts {
  readonly member: Pick<MemberView, 'raft' | 'propose'> & {
    readonly store: { readonly currentRevision: Revision };
  };
  readonly clock: Clock;
  readonly periodic: PeriodicTasks;
  readonly logger: Logger;
}

export class AutoCompaction {
  readonly #policy: CompactionPolicy;
  readonly #ports: AutoCompactionPorts;
  #hasBegun = false;

  constructor(retention: CompactionRetention, ports: AutoCompactionPorts) {
    this.#ports = ports;
    this.#policy = policyOf(retention, ports.clock.monotonicMs());
  }

  start(): void {
    void this.#ports.periodic.withFixedDelay({
      purpose: 'compact the history',
      intervalMs: this.#policy.intervalMs,
      run: () => this.#run(),
    });
  }

  /** Completes one interval of the policy and begins the next. The first run only begins one. */
  async #run(): Promise<void> {
    const { member, clock, periodic } = this.#ports;
    const revision =
      this.#hasBegun && member.raft.isLeader
        ? this.#policy.due(clock.monotonicMs(), member.store.currentRevision)
        : undefined;
    this.#hasBegun = true;
    if (revision !== undefined) await new Promise<void>((done) => this.#compact(revision, done));
    if (!periodic.isStopped) this.#policy.began(member.store.currentRevision);
  }

  #compact(revision: Revision, done: () => void): void {
    const { member, clock, logger } = this.#ports;
    const { mode, intervalMs } = this.#policy;
    const fields = { revision, ...this.#policy.fields };
    const startMs = clock.monotonicMs();
    logger.info(`starting auto ${mode} compaction`, fields);
    member.propose('compaction', CompactionRequest.create({ revision }), ({ error }) => {
      if (this.#ports.periodic.isStopped) return;
      const nowMs = clock.monotonicMs();
      if (error === undefined || error.code === 'MVCC_COMPACTED') {
        this.#policy.compacted(revision, nowMs);
        const took = goDurationText(nowMs - startMs);
        logger.info(`completed auto ${mode} compaction`, { ...fields, took });
      } else {
        const retry = { 'retry-interval': goDurationText(intervalMs), error };
        logger.warn(`failed auto ${mode} compaction`, { ...fields, ...retry });
      }
      done();
    });
  }
}

function policyOf(retention: CompactionRetention, nowMs: number): CompactionPolicy {
  return retention.mode === 'periodic'
    ? new PeriodicCompaction(retention.periodMs, nowMs)
    : new RevisionCompaction(retention.revisions);
}

/** Longest time between two compactions: with a longer period, there is one every hour. */
const COMPACTION_MS_MAX = 3_600_000;
/** Intervals per compaction. Each samples the revision, and retries a failed compaction. */
const SAMPLES = 10;
/** Tolerance for timers that fire early, summed over {@link SAMPLES} intervals. */
const EARLY_MS_MAX = 10;

/** Keeps the history of the last period, an hour for example. */
class PeriodicCompaction implements CompactionPolicy {
  readonly mode = 'periodic';
  readonly intervalMs: number;
  readonly fields: LogFields;
  readonly #compactionMs: number;
  /**
   * The revision at the start of each interval, oldest first, spanning one period. The store is
   * compacted to the oldest at the end of the interval, so history is kept for a period plus an
   * interval, as in etcd.
   */
  readonly #samples: Revision[] = [];
  readonly #samplesMax: number;
  /** Time between the last compaction and the next; before the first one, the whole period. */
  #waitMs: number;
  #compactedMs: number;
  #compactedAt: Revision = 0;

  constructor(periodMs: number, nowMs: number) {
    assert(periodMs > 0, 'the compaction period must be positive');
    this.#compactionMs = Math.min(periodMs, COMPACTION_MS_MAX);
    this.intervalMs = this.#compactionMs / SAMPLES;
    this.fields = { 'compact-period': goDurationText(periodMs) };
    const intervals =
      periodMs <= COMPACTION_MS_MAX ? SAMPLES : Math.floor(periodMs / this.intervalMs);
    this.#samplesMax = intervals + 1;
    this.#waitMs = periodMs;
    this.#compactedMs = nowMs;
  }

  began(revision: Revision): void {
    this.#samples.push(revision);
    if (this.#samples.length > this.#samplesMax) this.#samples.shift();
  }

  due(nowMs: number): Revision | undefined {
    const [revision] = this.#samples;
    const slackMs = Math.min(EARLY_MS_MAX, this.intervalMs / 2);
    if (revision === undefined || revision === this.#compactedAt) return undefined;
    if (nowMs - this.#compactedMs < this.#waitMs - slackMs) return undefined;
    this.#waitMs = this.#compactionMs;
    return revision;
  }

  compacted(revision: Revision, nowMs: number): void {
    this.#compactedAt = revision;
    this.#compactedMs = nowMs;
  }
}

/** The compaction interval in `revision` mode, as in etcd. */
const REVISION_INTERVAL_MS = 300_000;

/** Keeps the history of the last `retention` revisions. */
class RevisionCompaction implements CompactionPolicy {
  readonly mode = 'revision';
  readonly intervalMs: number = REVISION_INTERVAL_MS;
  readonly fields: LogFields;
  readonly #retention: number;
  #compactedAt: Revision = 0;

  constructor(retention: number) {
    this.#retention = retention;
    this.fields = { 'revision-compaction-retention': retention };
  }

  began(): void {
    // This policy needs no samples.
  }

  due(_nowMs: number, current: Revision): Revision | undefined {
    const revision = current - this.#retention;
    return revision > 0 && revision !== this.#compactedAt ? revision : undefined;
  }

  compacted(revision: Revision): void {
    this.#compactedAt = revision;
  }
}
