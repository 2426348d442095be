/** The leader's regular check that its series is still there, and that no other cluster passes for its successor. */
import type { TaskPorts } from '../../member/tasks/task-ports.ts';
import { catalogOf, intactBase, isSeriesName } from './catalog.ts';
import type { SeriesWriter } from './series-writer.ts';
import type { BackupStore } from './store.ts';

/** Listing all segments takes many requests, so only every so many checks do it. */
const CHECKS_PER_LISTING = 30;
/** A last file that is so far in the future was named by a clock that has been corrected since. */
const CLOCK_STEP_MS = 10_000;

export class SeriesCheck {
  readonly #writer: SeriesWriter;
  readonly #ports: Pick<TaskPorts, 'member' | 'logger'> & { readonly store: BackupStore };
  #others = new Set<string>();
  #hasListed = false;
  #checks = 0;

  constructor(writer: SeriesWriter, ports: TaskPorts & { readonly store: BackupStore }) {
    this.#writer = writer;
    this.#ports = ports;
  }

  /** Whether the newest snapshot, and now and then each segment after it, still exists. */
  async isIntact(): Promise<boolean> {
    const { store } = this.#ports;
    const { name, base, index } = this.#writer;
    if (base === undefined) return true;
    if (++this.#checks % CHECKS_PER_LISTING !== 0)
      return (await store.list(base.name)).includes(base.name);
    const [series] = catalogOf(await store.list(`${name}/`));
    return series !== undefined && intactBase(series, index) !== undefined;
  }

  /**
   * An idle cluster writes nothing, so a series that a drill or a clone begins would look like its successor. A mark
   * shows that the two ran at the same time. It also gives the last writes a true time after a clock was set back.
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
