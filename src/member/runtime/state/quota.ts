/**
 * The backend quota (`--quota-backend-bytes`). A member that reaches it raises the NOSPACE alarm.
 * All members then reject writes that add data, until the alarm is disarmed.
 */
import { humanBytes } from '../../../base/human-bytes.ts';
import type { MemberId } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { AlarmAction, AlarmRequest, AlarmType } from '../../../pb/index.ts';
import type { SpaceCheck } from '../../apply/space-cost.ts';
import type { Alarms } from '../../cluster/alarms.ts';
import type { Writes } from '../writes/writes.ts';

/** A larger quota logs a warning, as in etcd: restarts and snapshots slow down with the size. */
const QUOTA_BYTES_RECOMMENDED = 8 * 1024 ** 3;
/**
 * Removed rows do not count against the quota, up to this share of it: etcd reuses their pages at
 * once, whereas the backend frees their space during later commits. The limit protects the disk.
 */
const GARBAGE_QUOTA_SHARE = 1 / 4;
/** Writes that outrun a compaction may take the files to this multiple of the quota. */
const COMPACTING_QUOTA_FACTOR = 2;

export interface QuotaPorts {
  readonly state: () => {
    readonly cluster: { readonly localId: MemberId; readonly isLearner: boolean };
    readonly size: { readonly totalBytes: number; readonly inUseBytes: number };
    readonly alarms: Pick<Alarms, 'has'>;
  };
  /** See `Compactor.bytesAfterCompaction`. */
  readonly bytesAfterCompaction: () => number | undefined;
  readonly writes: Pick<Writes, 'propose'>;
  readonly logger: Logger;
}

export class Quota implements SpaceCheck {
  /** Negative for no quota. A reload may change it. */
  bytes: number;
  readonly #ports: QuotaPorts;
  /**
   * Set by a write during a compaction, and cleared once the removed rows are back within
   * {@link GARBAGE_QUOTA_SHARE}. Meanwhile {@link COMPACTING_QUOTA_FACTOR} applies.
   */
  #isReclaiming = false;

  /** Also logs the quota, or that there is none. */
  constructor(bytes: number, ports: QuotaPorts) {
    this.bytes = bytes;
    this.#ports = ports;
    logQuota(bytes, ports.logger);
  }

  /**
   * Whether a request that adds `cost` bytes fits within the quota. Rows that a committed
   * compaction is about to remove do not count: removing them takes a while, whereas a follower
   * that is catching up applies the following writes at once.
   */
  hasRoomFor(cost: number): boolean {
    if (cost === 0) return true;
    const { totalBytes, inUseBytes } = this.#ports.state().size;
    const remainingBytes = this.#ports.bytesAfterCompaction();
    this.#isReclaiming =
      remainingBytes !== undefined ||
      (this.#isReclaiming && totalBytes - inUseBytes > GARBAGE_QUOTA_SHARE * this.bytes);
    if (cost < this.freeBytes) return true;
    return (
      this.#isReclaiming &&
      totalBytes + cost < COMPACTING_QUOTA_FACTOR * this.bytes &&
      Math.min(inUseBytes, remainingBytes ?? Infinity) + cost < this.bytes
    );
  }

  /** What is left of the quota. Negative beyond it, and Infinity without one. */
  get freeBytes(): number {
    if (this.bytes < 0) return Infinity;
    const { totalBytes, inUseBytes } = this.#ports.state().size;
    return this.bytes - Math.max(inUseBytes, totalBytes - GARBAGE_QUOTA_SHARE * this.bytes);
  }

  /**
   * Raises this member's NOSPACE alarm; `done` is called when that is applied, or has failed.
   * Unlike in etcd, a learner raises none: the cluster does not depend on it, and must not stop for
   * it.
   */
  raiseAlarm(done: () => void): void {
    const { alarms, cluster } = this.#ports.state();
    if (cluster.isLearner || alarms.has(cluster.localId, AlarmType.NOSPACE)) {
      done();
      return;
    }
    const request = AlarmRequest.create({
      action: AlarmAction.ACTIVATE,
      memberID: cluster.localId,
      alarm: AlarmType.NOSPACE,
    });
    this.#ports.writes.propose('alarm', request, () => done());
  }

  /**
   * Raises the alarm for a request that was beyond the quota when it was applied, and took effect.
   */
  raiseAlarmAfterApply(done: () => void): void {
    if (this.#ports.state().cluster.isLearner) return done();
    this.#ports.logger.warn('message exceeded backend quota; raising alarm', {
      'quota-size-bytes': this.bytes,
      'quota-size': humanBytes(this.bytes),
    });
    this.raiseAlarm(done);
  }
}

function logQuota(bytes: number, logger: Logger): void {
  if (bytes < 0) {
    logger.info('disabled backend quota', { 'quota-size-bytes': bytes });
    return;
  }
  const fields = { 'quota-size-bytes': bytes, 'quota-size': humanBytes(bytes) };
  if (bytes > QUOTA_BYTES_RECOMMENDED) {
    logger.warn('quota exceeds the maximum value', {
      ...fields,
      'quota-maximum-size-bytes': QUOTA_BYTES_RECOMMENDED,
      'quota-maximum-size': humanBytes(QUOTA_BYTES_RECOMMENDED),
    });
  }
  logger.info('enabled backend quota', fields);
}
