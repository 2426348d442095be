/** A running member's usage reports. Revisions carry no time, so it samples them for the write rates. */
import type { Revision } from '../../../base/ids.ts';
import {
  type Caller,
  MvccError,
  type OrMvccError,
  UsageReporter,
  usedBytes,
} from '../../../mvcc/index.ts';
import { AlarmType, type UsageReport } from '../../../pb/index.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTask } from '../periodic-tasks.ts';

/** With the interval, five minutes. */
const SAMPLES_MAX = 30;

interface Sample {
  readonly atMs: number;
  readonly revision: Revision;
}

export interface UsageScan {
  readonly progress: { readonly scannedKeys: number };
  /** MVCC_CLOSED if the store was closed or replaced, or the caller was cancelled. */
  readonly report: Promise<OrMvccError<UsageReport>>;
}

type Measured = Pick<MemberView, 'store' | 'size' | 'alarms' | 'clock'>;

export class UsageReports implements PeriodicTask {
  readonly purpose = 'sample the revision';
  readonly intervalMs = 10_000;
  readonly #name: string;
  readonly #member: Measured;
  #samples: Sample[] = [];
  /** The first sample during NOSPACE. The writes that filled the database came before it. */
  #atAlarm: Sample | undefined;
  #lastScan: Promise<unknown> = Promise.resolve();

  constructor(name: string, member: Measured) {
    this.#name = name;
    this.#member = member;
  }

  run(): void {
    const end = this.#periodEnd();
    if (this.#atAlarm === undefined) this.#samples = [...this.#samples, end].slice(-SAMPLES_MAX);
  }

  /** Scans run one at a time, so that many callers delay a put no more than one does. */
  scan(prefix: Uint8Array, caller: Caller): UsageScan {
    const reporter = new UsageReporter(prefix);
    const report = this.#lastScan.then(() => this.#scan(prefix, reporter, caller));
    this.#lastScan = Promise.allSettled([report]);
    return { progress: reporter, report };
  }

  async #scan(prefix: Uint8Array, reporter: UsageReporter, caller: Caller): UsageScan['report'] {
    const { store, size } = this.#member;
    const revision = store.currentRevision;
    const { totalBytes: dbBytes, inUseBytes } = size;
    const end = this.#periodEnd();
    // The index has lost the changes below the compact revision.
    const start = this.#samples.find((sample) => sample.revision >= store.compactRevision) ?? end;
    const facts = {
      member: this.#name,
      isCompacting: store.tasks.some(({ kind }) => kind === 'compaction'),
      recentMs: Math.round(end.atMs - start.atMs),
      isBeforeAlarm: end === this.#atAlarm,
    };
    const recent = { after: start.revision, last: end.revision };
    // During a compaction, `rowBytes` includes rows that have left the index, and so belong to no prefix.
    const countsAll = facts.isCompacting && prefix.length > 0;
    let rowBytes = countsAll ? 0 : store.rowBytes;
    const walks = [store.walkUsage(reporter.add, { prefix, recent }, caller)];
    if (countsAll)
      walks.push(store.walkUsage((_, usage) => (rowBytes += usedBytes(usage)), {}, caller));
    if ((await Promise.all(walks)).includes(false))
      return new MvccError('MVCC_CLOSED', 'the usage scan was aborted');
    const sizes = { revision, dbBytes, rowBytes, freeBytes: dbBytes - inUseBytes };
    return { ...reporter.finish(sizes), ...facts };
  }

  #periodEnd(): Sample {
    const { alarms, clock, store } = this.#member;
    const now = { atMs: clock.monotonicMs(), revision: store.currentRevision };
    if (alarms.isActive(AlarmType.NOSPACE)) return (this.#atAlarm ??= now);
    if (this.#atAlarm !== undefined) this.#samples = [];
    this.#atAlarm = undefined;
    return now;
  }
}
