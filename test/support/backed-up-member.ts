/** A simulated member whose backup runs when a test says so. */
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { Backups } from '../../src/features/backup/backups.ts';
import type { Manifest } from '../../src/features/backup/manifest.ts';
import type { RepairPort } from '../../src/features/backup/snapshot-archive.ts';
import type { BackupStore } from '../../src/features/backup/store.ts';
import { entriesBeforeSnapshot } from '../../src/features/backup/stored-entries.ts';
import type { BackupConfig } from '../../src/member/config/backup-config.ts';
import type { BeginLog } from '../sim/member-process.ts';
import { memoryStore } from '../sim/memory-store.ts';
import { SimMember } from '../sim/sim-member.ts';
import { RecordingLogger } from './fakes/recording-logger.ts';
import { written } from './server/requests.ts';

export type Files = Map<string, Uint8Array>;

export interface BackupSettings extends Partial<BackupConfig> {
  readonly store?: BackupStore;
  readonly repair?: RepairPort;
  readonly restoredFrom?: Manifest | undefined;
  readonly begin?: BeginLog;
}

export class BackedUpMember {
  readonly sim: SimMember;
  readonly backups: Backups;
  readonly #isEncrypted: boolean;

  /** By default a snapshot is due at every third {@link step}. */
  static async start(sim: SimMember, files: Files, settings: BackupSettings = {}) {
    const opened = await sim.open();
    const older = entriesBeforeSnapshot(opened, {
      files: sim.files,
      logger: new RecordingLogger(),
    });
    const member = await sim.run(opened, settings.begin);
    const config = {
      place: { folder: '' },
      recipients: [],
      backupLogIntervalMs: 100,
      backupIntervalMs: 2900,
      backupRetentionMs: 0,
    };
    const ports = {
      member,
      peers: { activeSince: () => undefined, activePeers: 0 },
      callPeer: () => assert.fail(),
      scheduler: sim.scheduler,
      logger: new RecordingLogger(),
      random: sim.random,
      restoredFrom: () => settings.restoredFrom,
      openStore: () => settings.store ?? memoryStore(files),
    };
    const backups = new Backups({ ...config, ...settings }, ports, settings.repair);
    backups.log.remember([...older, ...opened.entries]);
    await sim.settled(member.published);
    return new BackedUpMember(sim, backups, settings.recipients !== undefined);
  }

  private constructor(sim: SimMember, backups: Backups, isEncrypted: boolean) {
    this.#isEncrypted = isEncrypted;
    this.sim = sim;
    this.backups = backups;
  }

  get wallMs(): number {
    return this.sim.scheduler.wallMs();
  }

  stepClock(ms: number): void {
    this.sim.scheduler.skew.wallOffsetMs += ms;
  }

  /** Another machine with a copy of the disks, and the same wall time. */
  clone(seed: number): SimMember {
    const sim = new SimMember(seed, {}, this.sim.disks.afterProcessDeath());
    sim.scheduler.skew.wallOffsetMs = this.wallMs - sim.scheduler.wallMs() + seed;
    return sim;
  }

  /** Puts each value into `k`, with a second and a run of the backup after it. */
  async step(...values: (string | number)[]): Promise<void> {
    for (const value of values) {
      await written(this.sim, 'k', String(value));
      assert.deepEqual(await this.idle(), []);
    }
  }

  /** Lets a second pass and the backup run; resolves to its failures. */
  async idle(): Promise<string[]> {
    const failures: string[] = [];
    await this.sim.pass(1000);
    for (const task of this.backups.tasks) {
      let isRunning = true;
      void Promise.resolve(task.run())
        .catch((error) => failures.push(String(error)))
        .finally(() => (isRunning = false));
      while (isRunning) {
        await this.sim.step();
        // Encryption waits for WebCrypto, which needs turns of the real event loop.
        if (this.#isEncrypted) await setImmediate();
      }
    }
    return failures;
  }
}
