/**
 * The leader's checks at each log interval: that its series can still be restored, and whether
 * another cluster has started a series at the same location.
 */
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { catalogOf, intactBase, isSeriesName } from './catalog.ts';
import { baseOf } from './history.ts';
import { loadCatalog } from './manifest.ts';
import type { SeriesWriter } from './series-writer.ts';
import type { BackupStore } from './store.ts';

/** Listing a whole series can take many requests, so only one check in this many does it. */
const CHECKS_PER_LISTING = 30;
/** After a start, this many checks in a row look for a cluster that still writes the ancestor. */
const CHECKS_AFTER_START = 3;
/** If the last file's time is this far in the future, the wall clock has been set back. */
const CLOCK_STEP_MS = 10_000;

/** One instance per leader session. Its methods reject with BACKUP_STORE. */
export class SeriesCheck {
  readonly #writer: SeriesWriter;
  readonly #ports: Pick<TaskPorts, 'member' | 'logger'> & { readonly store: BackupStore };
  /** Names of the other series at the previous listing. */
  #others = new Set<string>();
  #hasListed = false;
  #checks = 0;

  constructor(writer: SeriesWriter, ports: TaskPorts & { readonly store: BackupStore }) {
    this.#writer = writer;
    this.#ports = ports;
  }

  /**
   * Whether the base snapshot still exists or, at a full listing, whether a verified snapshot and
   * all segments after it do. Contents are not read. True while there is no base snapshot to lose.
   */
  async isIntact(): Promise<boolean> {
    const { store } = this.#ports;
    const { name, base, index, hasInheritedBase } = this.#writer;
    if (base === undefined) return true;
    const isFull = ++this.#checks % CHECKS_PER_LISTING === 0;
    if (hasInheritedBase && (isFull || this.#checks <= CHECKS_AFTER_START)) {
      await this.#dropBaseIfUnusable();
      return true;
    }
    if (!isFull) return (await store.list(base.name)).includes(base.name);
    const [series] = catalogOf(await store.list(`${name}/`));
    return series !== undefined && intactBase(series, index) !== undefined;
  }

  /**
   * An inherited base leaves this history if its cluster turns out to have kept running, as the
   * original of a clone does. That is no failure, but this series then needs a snapshot of its own.
   */
  async #dropBaseIfUnusable(): Promise<void> {
    const writer = this.#writer;
    const { name, base, index } = writer;
    const all = await loadCatalog(this.#ports.store);
    const series = all.find((one) => one.name === name);
    if (writer.base !== base || (series && baseOf(series, all, index)) !== undefined) return;
    writer.base = undefined;
    this.#ports.logger.warn(
      'the snapshot from before the restart is incomplete or belongs to another cluster; taking a new one',
      { name: base?.name },
    );
  }

  /**
   * Writes a mark in two cases:
   *
   * - Another series has appeared (at the first call, any other series counts). An idle cluster
   *   writes no segments, so the series of a clone or a restore drill would look like its
   *   successor. The mark proves that this cluster was still running (BACKUP-I4).
   * - The wall clock was set back. The last writes then have times in the future, and a restore to
   *   the present time would omit them. The mark gives their index a correct time.
   */
  async markIfNeeded(): Promise<void> {
    const { store, member, logger } = this.#ports;
    const writer = this.#writer;
    const others = (await store.directories()).filter(
      (name) => name !== writer.name && isSeriesName(name),
    );
    const added = others.filter((name) => !this.#others.has(name));
    if (added.length > 0 || writer.stampedMs > member.clock.wallMs() + CLOCK_STEP_MS)
      await writer.mark();
    if (added.length > 0 && this.#hasListed)
      logger.warn('another cluster is writing to the backup location', { series: added });
    this.#others = new Set(others);
    this.#hasListed = true;
  }
}
