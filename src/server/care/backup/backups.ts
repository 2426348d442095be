/** The backups of a member: the log, snapshots beside it when they are due, and the removal of old files. */
import { messageOf } from '../../../base/error-text.ts';
import { humanBytes } from '../../../base/human-bytes.ts';
import type { BackupPlace } from '../../config/backup-url.ts';
import type { BackupSchedule } from '../../config/care-config.ts';
import { CareError, type Chore, type ChorePorts } from '../chore.ts';
import { fileName, outdated } from './catalog.ts';
import { LogArchive, type OpenSeries } from './log-archive.ts';
import { type BackupStore, type Chunks, writeVerified } from './store.ts';

const LOOK_MS = 100;
/** The pause after a failure doubles up to this. */
const RETRY_MS = { log: 5000, snapshot: 60_000 };
/** Time that a member which stops gives its last piece. */
const CLOSING_MS = 1500;

type Part = keyof typeof RETRY_MS;

export interface BackupPorts extends ChorePorts {
  readonly openStore: (place: BackupPlace) => BackupStore;
}

export class Backups {
  readonly log: LogArchive;
  /** Two, so that the log does not wait for a snapshot. */
  readonly chores: readonly Chore[];
  readonly failures = { log: 0, snapshot: 0 };
  readonly #schedule: BackupSchedule;
  readonly #store: BackupStore;
  readonly #ports: ChorePorts;
  readonly #trouble = new Map<Part, string>();
  #isClosing = false;

  constructor(config: BackupSchedule & { readonly place: BackupPlace }, ports: BackupPorts) {
    this.#schedule = config;
    this.#ports = ports;
    this.#store = ports.openStore(config.place);
    this.log = new LogArchive(config.logMs, this.#store, ports);
    this.chores = [
      this.#chore('log', () => this.log.look()),
      this.#chore('snapshot', () => this.#snapshot()),
    ];
  }

  async close(): Promise<void> {
    const { scheduler, logger } = this.#ports;
    this.#isClosing = true;
    if (this.log.series !== undefined) {
      await new Promise<void>((resolve, reject) => {
        const timer = scheduler.after(CLOSING_MS, resolve);
        this.log
          .flush()
          .finally(() => timer.cancel())
          .then(resolve, reject);
      }).catch((error: unknown) => logger.warn('failed to back up the log', { error }));
    }
    this.#store.close();
  }

  #chore(part: Part, work: () => Promise<void>): Chore {
    const chore = {
      purpose: `back up the ${part}`,
      pauseMs: LOOK_MS,
      look: async (): Promise<void> => {
        try {
          await work();
          this.#trouble.delete(part);
          chore.pauseMs = LOOK_MS;
        } catch (error) {
          this.failures[part]++;
          this.#trouble.set(part, `the backup of the ${part} fails: ${messageOf(error)}`);
          chore.pauseMs = Math.min(2 * chore.pauseMs, RETRY_MS[part]);
          throw error;
        } finally {
          this.#ports.member.concerns.backup = [...this.#trouble.values()][0];
        }
      },
    };
    return chore;
  }

  async #snapshot(): Promise<void> {
    const { member, logger } = this.#ports;
    const { series } = this.log;
    if (series === undefined) return;
    if (member.clock.wallMs() < (series.snapshotMs ?? -Infinity) + this.#schedule.snapshotMs)
      return;
    const state = await member.stateSnapshot();
    try {
      const { index } = state.facts;
      // A later revision or time than the true one only keeps a restore from beginning here.
      const revision = this.log.recent.at(index)?.revision ?? member.store.currentRevision;
      const atMs = member.clock.wallMs();
      const name = fileName(series.name, { index, revision, atMs }, 'db');
      await writeVerified(this.#store, name, this.#whileOpen(series, state.chunks()));
      series.snapshotMs = atMs;
      this.log.saved();
      logger.info('saved and verified a snapshot in the backup', {
        name,
        size: humanBytes(state.sizeBytes),
      });
    } finally {
      await state.close();
    }
    if (this.#schedule.retentionMs > 0) await this.#removeOld();
  }

  /** The next leader takes a snapshot of its own, and a member that stops must not wait for this one. */
  async *#whileOpen(series: OpenSeries, chunks: Chunks): AsyncIterable<Uint8Array> {
    for await (const chunk of chunks) {
      if (this.#isClosing || this.log.series !== series)
        throw new CareError('CARE_REFUSED', 'this member no longer writes that series');
      yield chunk;
    }
  }

  async #removeOld(): Promise<void> {
    const { member, logger } = this.#ports;
    const files = outdated(
      await this.log.catalog(),
      member.clock.wallMs() - this.#schedule.retentionMs,
    );
    for (const { name } of files) await this.#store.remove(name);
    if (files.length > 0)
      logger.info('removed files of the backup that are beyond the retention', {
        files: files.length,
      });
  }
}
