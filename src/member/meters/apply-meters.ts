/** Measures the duration of applies and range reads. */
import { exponentialBounds, Histogram } from '../../base/histogram.ts';
import type { LoggedRequest, Outcome, RequestKind } from '../apply/requests.ts';
import { Durations } from './durations.ts';
import type { LabelledHistogram } from './labelled-histogram.ts';

/** Buckets for the durations of requests: 0.1 ms to 52 s. */
export const REQUEST_BOUNDS_S: readonly number[] = exponentialBounds(0.0001, 2, 20);

/** Label `op` in etcd's metrics for each kind of request. */
const OPERATIONS: Readonly<Record<RequestKind, string>> = {
  put: 'Put',
  txn: 'Txn',
  deleteRange: 'DeleteRange',
  leaseGrant: 'LeaseGrant',
  leaseRevoke: 'LeaseRevoke',
  leaseCheckpoint: 'LeaseCheckpoint',
  compaction: 'Compaction',
  alarm: 'Alarm',
  clusterVersionSet: 'ClusterVersionSet',
  clusterMemberAttrSet: 'ClusterMemberAttrSet',
  downgradeInfoSet: 'DowngradeInfoSet',
  authEnable: 'AuthEnable',
  authDisable: 'AuthDisable',
  authenticate: 'Authenticate',
  authUserAdd: 'AuthUserAdd',
  authUserDelete: 'AuthUserDelete',
  authUserGet: 'AuthUserGet',
  authUserChangePassword: 'AuthUserChangePassword',
  authUserGrantRole: 'AuthUserGrantRole',
  authUserRevokeRole: 'AuthUserRevokeRole',
  authUserList: 'AuthUserList',
  authRoleAdd: 'AuthRoleAdd',
  authRoleDelete: 'AuthRoleDelete',
  authRoleGet: 'AuthRoleGet',
  authRoleGrantPermission: 'AuthRoleGrantPermission',
  authRoleRevokePermission: 'AuthRoleRevokePermission',
  authRoleList: 'AuthRoleList',
  authStatus: 'unknown',
  downgradeVersionTest: 'unknown',
};

/** Called for each entry that took longer than `--warning-apply-duration` to apply. */
export type OnSlowApply = (request: LoggedRequest, outcome: Outcome, tookMs: number) => void;

export class ApplyMeters {
  /** The number of entries that took longer than `--warning-apply-duration` to apply. */
  slow = 0;
  readonly #warningApplyDurationMs: number;
  readonly #onSlow: OnSlowApply;
  readonly #durations = new Durations(REQUEST_BOUNDS_S);
  /** When the previous apply finished, which is the earliest that the next can have started. */
  endedMs = 0;

  constructor(warningApplyDurationMs: number, onSlow: OnSlowApply) {
    this.#warningApplyDurationMs = warningApplyDurationMs;
    this.#onSlow = onSlow;
  }

  /** Records an apply that finished at `nowMs`, timed from the later of `sinceMs` and `endedMs`. */
  ended(
    request: LoggedRequest,
    outcome: Outcome,
    { sinceMs, nowMs }: { readonly sinceMs: number; readonly nowMs: number },
  ): void {
    const tookMs = nowMs - Math.max(sinceMs, this.endedMs);
    this.endedMs = nowMs;
    this.#durations.observe(OPERATIONS[request.kind], isSuccess(outcome), tookMs);
    if (tookMs <= this.#warningApplyDurationMs) return;
    this.slow++;
    this.#onSlow(request, outcome, tookMs);
  }

  /** The non-empty histograms, by operation and success. */
  durations(): LabelledHistogram[] {
    return this.#durations.histograms((op, success) => ({ op, success, version: 'v3' }));
  }
}

/** A compaction to an already compacted revision is counted as a success. */
function isSuccess({ error }: Outcome): boolean {
  return error === undefined || error.code === 'MVCC_COMPACTED';
}

export type RangeCounts = readonly [slow: number, succeeded: Float64Array, failed: Float64Array];

/** Measures range reads, excluding the wait for the ReadIndex. */
export class RangeMeters {
  /** The number of slow client reads, timed including waits. Incremented where they are logged. */
  slow = 0;
  readonly #succeeded = new Histogram(REQUEST_BOUNDS_S);
  readonly #failed = new Histogram(REQUEST_BOUNDS_S);

  ended(isSuccess: boolean, durationMs: number): void {
    (isSuccess ? this.#succeeded : this.#failed).observe(durationMs / 1000);
  }

  /** Returns and resets the counts, so that another thread can merge them with {@link add}. */
  take(): RangeCounts {
    const { slow } = this;
    this.slow = 0;
    return [slow, this.#succeeded.take(), this.#failed.take()];
  }

  add([slow, succeeded, failed]: RangeCounts): void {
    this.slow += slow;
    this.#succeeded.add(succeeded);
    this.#failed.add(failed);
  }

  /** The histograms that are not empty. */
  durations(): LabelledHistogram[] {
    return [
      { labels: { success: 'false' }, histogram: this.#failed },
      { labels: { success: 'true' }, histogram: this.#succeeded },
    ].filter(({ histogram }) => histogram.count > 0);
  }
}
