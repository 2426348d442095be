/** Enforces the retention: deletes the files that `retention.ts` finds superseded. */
import { latin1 } from '../../base/bytes.ts';
import { isEncrypted, recordName, type SnapshotFile } from './catalog.ts';
import { loadCatalog } from './manifest.ts';
import { supersededFiles } from './retention.ts';
import type { SnapshotArchivePorts } from './snapshot-archive.ts';
import { type BackupStore, readWhole, verify, verifyChecksum } from './store.ts';

/**
 * A periodic task that acts only on the leader, once for each new base snapshot. After a failure or
 * an interruption, the next run recomputes what to delete from a fresh listing.
 */
export class Pruning {
  readonly #backupRetentionMs: number;
  readonly #ports: SnapshotArchivePorts;
  /** Name of the base snapshot at the last complete run. */
  #prunedFor: string | undefined;
  #isClosing = false;

  constructor(backupRetentionMs: number, ports: SnapshotArchivePorts) {
    this.#backupRetentionMs = backupRetentionMs;
    this.#ports = ports;
  }

  /** Deletes nothing, and rejects, if the superseding snapshot fails verification (BACKUP-I2). */
  async run(): Promise<void> {
    const { store, log, repair, logger } = this.#ports;
    const { series } = log;
    const newest = series?.base?.name;
    if (series === undefined || newest === undefined || newest === this.#prunedFor) return;
    // Right after its start, a clone cannot know yet that its ancestor's cluster still runs.
    if (series.hasInheritedBase) return;
    const all = await loadCatalog(store);
    const own = all.find(({ name }) => name === series.name);
    const rule = {
      sinceUptimeMs: series.uptimeMs - this.#backupRetentionMs,
      needsConfirmation: repair !== undefined,
    };
    const superseded = own && supersededFiles(own, all, rule);
    if (superseded !== undefined) {
      await verifyAgain(store, superseded.by);
      for (const name of superseded.names) {
        if (this.#isClosing) return;
        await store.remove(name);
      }
      logger.info('removed backup files older than --backup-retention', {
        files: superseded.names.length,
        'superseded-by': superseded.by.name,
      });
    }
    this.#prunedFor = newest;
  }

  /** Makes a run in progress stop before its next deletion. */
  close(): void {
    this.#isClosing = true;
  }
}

/**
 * Reads the whole snapshot: it may be days old, and is about to become the oldest restorable state.
 * Rejects with BACKUP_DAMAGED, BACKUP_MISSING and BACKUP_STORE.
 */
async function verifyAgain(store: BackupStore, file: SnapshotFile): Promise<void> {
  // The trailing checksum is inside the encryption, so use the one in the verification record.
  if (isEncrypted(file)) {
    const [sha256 = ''] = latin1(await readWhole(store, recordName(file))).split(' ');
    return verify(store, file.name, sha256);
  }
  for await (const _ of verifyChecksum(store.read(file.name), file.name));
}
