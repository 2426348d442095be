/**
 * The three backup tasks of a member: log archiving, snapshots and retention. Each backs off after
 * a failure, and reports it as the health condition `backup`.
 */
import { messageOf } from '../../base/error-text.ts';
import type { Timer } from '../../base/ports/scheduler.ts';
import type { BackupConfig } from '../../member/config/backup-config.ts';
import type { BackupLocation } from '../../member/config/backup-url.ts';
import { withoutUrlPasswords } from '../../member/config/secrets.ts';
import { CONDITIONS } from '../../member/runtime/health/conditions.ts';
import type { TextRequests } from '../../member/runtime/peers/call-peer.ts';
import { type PeriodicTask, PeriodicTasks } from '../../member/runtime/periodic-tasks.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { LogArchive } from './log-archive.ts';
import type { OpenSeriesPorts } from './open-series.ts';
import { Pruning } from './pruning.ts';
import { type RepairPort, SnapshotArchive } from './snapshot-archive.ts';
import type { BackupStore } from './store.ts';

const CHECK_INTERVAL_MS = 100;
/** Upper bounds of the backoff. Retention waits longest, since each attempt reads a whole snapshot. */
const RETRY_MS = { log: 5000, snapshot: 60_000, retention: 3_600_000 };
/** How long a stopping member waits for the upload of its last segment, and for files to close. */
const CLOSING_MS = 3000;

type Part = keyof typeof RETRY_MS;

export interface BackupPorts extends Omit<OpenSeriesPorts, 'store' | 'recipients'> {
  readonly openStore: (place: BackupLocation) => BackupStore;
}

export class Backups {
  readonly log: LogArchive;
  /** Separate tasks, so that a slow snapshot does not delay the log, nor a deletion a snapshot. */
  readonly tasks: readonly PeriodicTask[];
  readonly failures = { log: 0, snapshot: 0, retention: 0 };
  readonly peerRequests: TextRequests = { archived: () => this.log.describe() };
  readonly #snapshots: SnapshotArchive;
  readonly #pruning: Pruning;
  readonly #store: BackupStore;
  readonly #ports: TaskPorts;
  readonly #periodic: PeriodicTasks;
  readonly #errors = new Map<Part, string>();

  /**
   * Must be created before the member applies its first entry. `repair` is given when auto-repair
   * is on.
   */
  constructor(config: BackupConfig, ports: BackupPorts, repair?: RepairPort) {
    const store = ports.openStore(config.place);
    const log = new LogArchive(config.backupLogIntervalMs, {
      random: ports.random,
      restoredFrom: ports.restoredFrom,
      member: ports.member,
      peers: ports.peers,
      callPeer: ports.callPeer,
      scheduler: ports.scheduler,
      logger: ports.logger,
      store,
      recipients: config.recipients,
    });
    this.#ports = ports;
    this.#periodic = new PeriodicTasks({
      member: ports.member,
      scheduler: ports.scheduler,
      logger: ports.logger,
      clock: ports.member.clock,
      currentStore: () => ports.member.store,
    });
    this.#store = store;
    this.log = log;
    this.#snapshots = new SnapshotArchive(config, {
      member: ports.member,
      peers: ports.peers,
      callPeer: ports.callPeer,
      scheduler: ports.scheduler,
      logger: ports.logger,
      store,
      log,
      repair,
    });
    this.#pruning = new Pruning(config.backupRetentionMs, {
      member: ports.member,
      peers: ports.peers,
      callPeer: ports.callPeer,
      scheduler: ports.scheduler,
      logger: ports.logger,
      store,
      log,
      repair,
    });
    this.tasks = [
      this.#task('log', log),
      this.#task('snapshot', this.#snapshots),
      ...(config.backupRetentionMs > 0 ? [this.#task('retention', this.#pruning)] : []),
    ];
  }

  /** Call once the member is published, and self-healing has started. */
  start(): void {
    for (const task of this.tasks) void this.#periodic.withFixedDelay(task);
  }

  /**
   * Resolves when the last writes are in the backup and no file of it is open, or after a timeout.
   * A simulated crash uploads nothing.
   */
  async close(isCrash = false): Promise<void> {
    const { scheduler, logger } = this.#ports;
    this.#periodic.stop();
    this.#snapshots.close();
    this.#pruning.close();
    let timer: Timer | undefined;
    const timeout = new Promise<'timeout'>((resolve) => {
      timer = scheduler.after(CLOSING_MS, () => resolve('timeout'));
    });
    if (!isCrash && (await Promise.race([this.#uploadLastWrites(), timeout])) === 'timeout') {
      logger.warn('timed out uploading the last writes to the backup; stopping without them', {
        'waited-ms': CLOSING_MS,
      });
    }
    await Promise.race([this.#store.close(), timeout]);
    timer?.cancel();
  }

  async #uploadLastWrites(): Promise<void> {
    await this.log.close().catch((error: unknown) => {
      this.#ports.logger.warn('failed to back up the raft log', { error });
    });
  }

  #task(part: Part, work: { run(): Promise<void> }): PeriodicTask {
    const isRetention = part === 'retention';
    const subject = isRetention
      ? 'the removal of expired backup files'
      : `the backup of the ${part}`;
    const task = {
      purpose: isRetention ? 'remove expired backup files' : `back up the ${part}`,
      intervalMs: CHECK_INTERVAL_MS,
      run: async (): Promise<void> => {
        try {
          await work.run();
          this.#errors.delete(part);
          task.intervalMs = CHECK_INTERVAL_MS;
        } catch (error) {
          this.failures[part]++;
          if (this.#errors.size === 0) this.#ports.logger.warn(CONDITIONS.backup.log, { error });
          this.#errors.set(part, `${subject} is failing: ${withoutUrlPasswords(messageOf(error))}`);
          task.intervalMs = Math.min((isRetention ? 8 : 2) * task.intervalMs, RETRY_MS[part]);
          throw error;
        } finally {
          this.#ports.member.conditions.backup = [...this.#errors.values()][0];
        }
      },
    };
    return task;
  }
}
