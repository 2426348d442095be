/** After each new snapshot, the leader deletes what the retention no longer needs. */
import { latin1 } from '../../../base/bytes.ts';
import { isEncrypted, recordName, type SnapshotFile } from './catalog.ts';
import { loadCatalog } from './manifest.ts';
import { supersededFiles } from './retention.ts';
import type { SnapshotArchivePorts } from './snapshot-archive.ts';
import { type BackupStore, verifyChecksum, readWhole, verify } from './store.ts';

export class Pruning {
  readonly #backupRetentionMs: number;
  readonly #ports: SnapshotArchivePorts;
  /** The newest snapshot at the last complete run. */
  #prunedFor: string | undefined;
  #isClosing = false;

  constructor(backupRetentionMs: number, ports: SnapshotArchivePorts) {
    this.#backupRetentionMs = backupRetentionMs;
    this.#ports = ports;
  }

  async run(): Promise<void> {
    const { store, log, witness, logger } = this.#ports;
    const { series } = log;
    const newest = series?.base?.name;
    if (series === undefined || newest === undefined || newest === this.#prunedFor) return;
    const all = await loadCatalog(store);
    const own = all.find(({ name }) => name === series.name);
    const rule = {
      sinceUptimeMs: series.uptimeMs - this.#backupRetentionMs,
      needsConfirmation: witness !== undefined,
    };
    const superseded = own && supersededFiles(own, all, rule);
    if (superseded !== undefined) {
      await verifyAgain(store, superseded.by);
      for (const name of superseded.names) {
        if (this.#isClosing) return;
        await store.remove(name);
      }
      logger.info('removed files of the backup that are beyond the retention', {
        files: superseded.names.length,
        'superseded-by': superseded.by.name,
      });
    }
    this.#prunedFor = newest;
  }

  close(): void {
    this.#isClosing = true;
  }
}

/** Days may have passed since the snapshot was written. Rejects with BACKUP_DAMAGED and BACKUP_MISSING. */
async function verifyAgain(store: BackupStore, file: SnapshotFile): Promise<void> {
  if (isEncrypted(file)) {
    const [sha256 = ''] = latin1(await readWhole(store, recordName(file))).split(' ');
    return verify(store, file.name, sha256);
  }
  for await (const _ of verifyChecksum(store.read(file.name), file.name));
}
