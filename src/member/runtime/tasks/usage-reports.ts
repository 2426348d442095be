/**
 * Reports what fills a running member's database. Revisions carry no timestamp, so the current
 * revision is sampled periodically, from which the reports compute write rates.
 */
import type { Revision } from '../../../base/ids.ts';
import { SerialQueue } from '../../../base/serial-queue.ts';
import {
  type Caller,
  MvccError,
  type OrMvccError,
  UsageReporter,
  usedBytes,
  type VisitUsage,
} from '../../../mvcc/index.ts';
import { AlarmType, type UsageReport } from '../../../pb/index.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTask } from '../periodic-tasks.ts';

/** At one sample every 10 s, the samples cover five minutes. */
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

type Measured = Pick<MemberView, 'store' | 'size' | 'quota' | 'alarms' | 'clock'>;

export class UsageReports implements PeriodicTask {
  readonly purpose = 'sample the revision';
  readonly intervalMs = 10_000;
  readonly #name: string;
  readonly #member: Measured;
  #samples: Sample[] = [];
  /**
   * The first sample during a NOSPACE alarm. Write rates are measured up to this sample, since the
   * writes that filled the database came before it.
   */
  #atAlarm: Sample | undefined;
  readonly #scans = new SerialQueue();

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
    const report = this.#scans.run(() => this.#scan(prefix, reporter, caller));
    return { progress: reporter, report };
  }

  async #scan(prefix: Uint8Array, reporter: UsageReporter, caller: Caller): UsageScan['report'] {
    const { store, size, quota } = this.#member;
    const { currentRevision: revision, compactRevision, rowBytes } = store;
    const { totalBytes: dbBytes, inUseBytes } = size;
    const wasCompacting = store.tasks.some(({ kind }) => kind === 'compaction');
    const end = this.#periodEnd();
    const isBeforeAlarm = end === this.#atAlarm;
    // The index has lost the changes below the compact revision.
    const start = this.#samples.find((sample) => sample.revision >= compactRevision) ?? end;
    const recent = { after: start.revision, last: end.revision };
    if (!(await store.walkUsage(reporter.add, { prefix, recent }, caller))) return abortError();
    const isCompacting = wasCompacting || store.compactRevision > compactRevision;
    // The rates would be too low if a compaction has removed changes of their period meanwhile.
    const recentMs = store.compactRevision > start.revision ? 0 : Math.round(end.atMs - start.atMs);
    const sizes = { revision, dbBytes, rowBytes, freeBytes: dbBytes - inUseBytes };
    if (isCompacting && prefix.length > 0) {
      // `rowBytes` includes rows that have left the index, and so belong to no prefix.
      const outsideBytes = await measureOutside(store, prefix, caller);
      if (outsideBytes === undefined) return abortError();
      sizes.rowBytes = reporter.scannedBytes + outsideBytes;
    }
    const facts = { member: this.#name, quotaBytes: Math.max(0, quota.bytes) };
    return { ...reporter.finish(sizes), ...facts, isCompacting, recentMs, isBeforeAlarm };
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

/** The bytes of the keys that do not begin with `prefix`; undefined if the walk is aborted. */
async function measureOutside(
  store: Measured['store'],
  prefix: Uint8Array,
  caller: Caller,
): Promise<number | undefined> {
  let bytes = 0;
  const visit: VisitUsage = (name, usage, isKey) => {
    // A truncated name can be shorter than the prefix that its key begins with.
    const start = isKey ? prefix : prefix.subarray(0, name.length);
    if (start.some((byte, at) => name[at] !== byte)) bytes += usedBytes(usage);
  };
  return (await store.walkUsage(visit, {}, caller)) ? bytes : undefined;
}

function abortError(): MvccError {
  return new MvccError('MVCC_CLOSED', 'the usage scan was aborted');
}
