/**
 * During a trial period (`--max-cluster-version`), estimates the size of this member's database on
 * etcd, after a defragmentation. etcd pads rows to whole pages, so it can need twice as much as
 * etcd-ts.
 *
 * The padding depends on the sizes of adjacent rows. A slow background pass measures it, and the
 * estimate applies that ratio to the current rows, so it follows writes and compactions at once.
 */
import { BackendError } from '../../../base/ports/backend.ts';
import { EtcdLayout } from '../../../bbolt/index.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTask, PeriodicTasks } from '../periodic-tasks.ts';

/** A pass reads 16 MB/s, and is followed by a pause four times as long: 3.2 MB/s on average. */
const BYTES_PER_MS = 16_000;
const PAUSE_FACTOR = 4;
const PAUSE_MS_MIN = 1000;
const SAMPLE_BYTES_MIN = 100_000;
/**
 * A key below every row of bucket `key`. From the empty key, `verifyRows` would also read the other
 * buckets.
 */
const FIRST_ROW = Uint8Array.of(0);
/** The size of one lease in etcd's database, including its share of the page overhead. */
const LEASE_BYTES = 42;

export interface RollbackSizePorts {
  readonly member: {
    readonly store: Pick<MemberView['store'], 'verifyRows' | 'currentRevision' | 'rowBytes'>;
    readonly lessor: Pick<MemberView['lessor'], 'size'>;
  };
  readonly periodic: PeriodicTasks;
}

interface Pass {
  readonly layout: EtcdLayout;
  /** The store's revision and size when the pass began. It ends at that revision. */
  readonly revision: number;
  readonly storeBytes: number;
  from: Uint8Array;
  readBytes: number;
}

export class RollbackSize implements PeriodicTask {
  readonly purpose = 'estimate the database size on etcd';
  /** The pause until the next step. */
  intervalMs: number = PAUSE_MS_MIN;
  readonly #ports: RollbackSizePorts;
  #current: Pass | undefined;
  #finished: Pass | undefined;

  constructor(ports: RollbackSizePorts) {
    this.#ports = ports;
  }

  start(): void {
    void this.#ports.periodic.withFixedDelay(this);
  }

  get bytes(): number {
    const { store, lessor } = this.#ports.member;
    // Use the pass in progress once it has read more than the finished one, or if there is none.
    const readBytes = this.#finished?.readBytes ?? 0;
    const pass = (this.#current?.readBytes ?? 0) > readBytes ? this.#current : this.#finished;
    const ratio = pass === undefined ? 1 : ratioOf(pass, store.rowBytes);
    return Math.round(store.rowBytes * ratio) + lessor.size * LEASE_BYTES;
  }

  async run(): Promise<void> {
    const { store } = this.#ports.member;
    const { currentRevision: revision, rowBytes: storeBytes } = store;
    this.intervalMs = PAUSE_MS_MIN;
    if (this.#current === undefined) {
      if (this.#finished?.revision === revision && this.#finished.storeBytes === storeBytes) return;
      const layout = new EtcdLayout();
      this.#current = { layout, revision, storeBytes, from: FIRST_ROW, readBytes: 0 };
    }
    const pass = this.#current;
    try {
      const step = await store.verifyRows(pass.from, pass.revision, ({ key, value }) => {
        pass.layout.add(key.length, value.length);
      });
      if (step === undefined) return this.#finish(pass);
      pass.from = step.next;
      pass.readBytes += step.bytes;
      this.intervalMs = Math.ceil(step.bytes / BYTES_PER_MS);
    } catch (error) {
      // No request has needed the row, so this must not be fatal. The scrub reports such errors.
      if (!(error instanceof BackendError)) throw error;
      this.#finish(pass);
    }
  }

  #finish(pass: Pass): void {
    this.#finished = pass;
    this.#current = undefined;
    this.intervalMs = Math.max(
      PAUSE_MS_MIN,
      Math.ceil((PAUSE_FACTOR * pass.readBytes) / BYTES_PER_MS),
    );
  }
}

/** etcd's bytes for each byte of rows, in a store of `storeBytes`. */
function ratioOf({ layout, readBytes }: Pass, storeBytes: number): number {
  // The padding of a few rows is mostly one unfinished page, and says nothing about later rows.
  const isSample = readBytes >= SAMPLE_BYTES_MIN;
  return (
    1 + (layout.bytes - readBytes) / (isSample ? readBytes : Math.max(1, readBytes, storeBytes))
  );
}
