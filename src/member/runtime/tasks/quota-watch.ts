/**
 * Logs a warning when the backend approaches its quota, with the largest key prefixes and a
 * suggested remedy.
 */
import { humanBytes } from '../../../base/human-bytes.ts';
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import { type PrefixShare, PrefixShares, prefixText, type Usage } from '../../../mvcc/index.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTasks } from '../periodic-tasks.ts';

/** The warning thresholds, in percent of the quota. */
export const WARNING_PERCENTS = [80, 95] as const;
/** A warning repeats only after the size has dropped this many points below its threshold. */
const HYSTERESIS_PERCENT = 5;
/** Interval between checks of the size, which is measured equally often. */
const CHECK_INTERVAL_MS = 5000;
/** When removed rows take more than this share of the files, the warning advises to defragment. */
const FREE_SHARE = 0.2;
/** When history takes more than this share of the rows, the warning advises to compact. */
const HISTORY_SHARE = 0.2;

type Sizes = Pick<MemberView['size'], 'totalBytes' | 'inUseBytes'>;

type QuotaWatched = Pick<MemberView, 'size' | 'quota'> & {
  readonly store: Pick<MemberView['store'], 'walkUsage'>;
};

export interface QuotaWatchPorts {
  readonly member: QuotaWatched;
  /** The database size on etcd; undefined outside a trial period. */
  readonly rollbackSize?: { readonly bytes: number } | undefined;
  readonly periodic: PeriodicTasks;
  readonly logger: Logger;
}

/** Remembers which thresholds have been reported for one size. */
class Thresholds {
  readonly #warned = new Set<number>();

  /** The highest threshold that `bytes` has newly reached, if any. */
  crossed(bytes: number, quotaBytes: number): number | undefined {
    if (quotaBytes < 0) return undefined;
    const percent = (bytes / quotaBytes) * 100;
    let crossed: number | undefined;
    for (const threshold of WARNING_PERCENTS) {
      if (percent < threshold - HYSTERESIS_PERCENT) this.#warned.delete(threshold);
      if (percent < threshold || this.#warned.has(threshold)) continue;
      this.#warned.add(threshold);
      crossed = threshold;
    }
    return crossed;
  }
}

export class QuotaWatch {
  readonly #ports: QuotaWatchPorts;
  readonly #own = new Thresholds();
  readonly #onEtcd = new Thresholds();

  constructor(ports: QuotaWatchPorts) {
    this.#ports = ports;
  }

  start(): void {
    const task = {
      purpose: 'check the quota',
      intervalMs: CHECK_INTERVAL_MS,
      run: () => this.#run(),
    };
    this.#ports.periodic.atFixedRate(task, { runsNow: true });
  }

  /** During a trial period, warns if the database would approach the quota on etcd. */
  checkRollback(): void {
    const { member, rollbackSize, logger } = this.#ports;
    if (rollbackSize === undefined) return;
    const { bytes } = rollbackSize;
    const crossed = this.#onEtcd.crossed(bytes, member.quota.bytes);
    if (crossed === undefined) return;
    logger.warn(
      `after a rollback to etcd, the database size would reach ${crossed} % of the quota`,
      {
        'rollback-db-size-bytes': bytes,
        'rollback-db-size': humanBytes(bytes),
        ...sizeFields(member.size, member.quota.bytes),
        hint: 'before a rollback, compact, delete keys, or raise --quota-backend-bytes on all members',
      },
    );
  }

  #run(): Promise<void> | void {
    this.checkRollback();
    const { quota, size } = this.#ports.member;
    const crossed = this.#own.crossed(size.totalBytes, quota.bytes);
    if (crossed !== undefined) return this.#warn(crossed);
  }

  async #warn(threshold: number): Promise<void> {
    const { member, logger } = this.#ports;
    const { store, quota } = member;
    // A compaction and a defragmentation may finish before the walk does.
    const size = { totalBytes: member.size.totalBytes, inUseBytes: member.size.inUseBytes };
    const prefixes = new PrefixShares();
    await store.walkUsage((key, usage) => prefixes.add(key, usage));
    const { shares, total } = prefixes.finish();
    if (this.#ports.periodic.isStopped) return;
    logger.warn(`database size has reached ${threshold} % of the quota`, {
      ...sizeFields(size, quota.bytes),
      'largest-prefixes': shares.map(prefixFields),
      hint: hint(size, total),
    });
  }
}

function sizeFields({ totalBytes, inUseBytes }: Sizes, quotaBackendBytes: number): LogFields {
  return {
    'current-db-size-bytes': totalBytes,
    'current-db-size': humanBytes(totalBytes),
    'current-db-size-in-use-bytes': inUseBytes,
    'current-db-size-in-use': humanBytes(inUseBytes),
    'quota-size-bytes': quotaBackendBytes,
    'quota-size': humanBytes(quotaBackendBytes),
  };
}

function prefixFields(share: PrefixShare): LogFields {
  const { keys, bytes, historyBytes } = share;
  return {
    prefix: prefixText(share),
    keys,
    bytes,
    size: humanBytes(bytes),
    'history-bytes': historyBytes,
  };
}

function hint({ totalBytes, inUseBytes }: Sizes, { liveBytes, historyBytes }: Usage): string {
  const freeBytes = totalBytes - inUseBytes;
  if (freeBytes > FREE_SHARE * totalBytes) {
    return `defragment this member: that frees about ${humanBytes(freeBytes)}`;
  }
  const rowBytes = liveBytes + historyBytes;
  if (historyBytes > HISTORY_SHARE * rowBytes) {
    const part = Math.round((historyBytes / rowBytes) * 100);
    return `compact, then defragment: ${part} % of the data is history (see --auto-compaction-retention)`;
  }
  return 'delete keys, then compact and defragment; or raise --quota-backend-bytes on all members';
}
