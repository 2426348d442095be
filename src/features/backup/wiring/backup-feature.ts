/** Connects the continuous backup to a member and its location. Loaded only with `--backup-url`. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { defined } from '../../../base/assert.ts';
import type { Entry } from '../../../pb/index.ts';
import { realRandom, realScheduler } from '../../../server/platform/real-ports.ts';
import {
  type Feature,
  type FeatureHost,
  MAINTENANCE_LOGGER,
  withTextBodies,
} from '../../feature.ts';
import { Backups } from '../backups.ts';
import { decodeManifest, type Manifest, RESTORED_FROM } from '../manifest.ts';
import type { RepairPort } from '../snapshot-archive.ts';
import { openStore } from '../stores/open-store.ts';
import { backupSeries } from './backup-series.ts';
import { RestoreWindow } from './restore-window.ts';

export { checkBootstrap, unlisted } from '../bootstrap-check.ts';
export { openStore };

interface Dependencies {
  /** The entries that the WAL held at the start. */
  readonly walEntries: readonly Entry[];
  /** Undefined without auto-repair. */
  readonly repair: RepairPort | undefined;
}

export function openBackup(
  { config, member, transport, extensionRpc, logger }: FeatureHost,
  { walEntries, repair }: Dependencies,
): Feature & { readonly restoreWindow: RestoreWindow } {
  const backupConfig = defined(config.backup, 'a backup must be configured');
  // Read at startup, where the main thread may wait for the disk.
  const restoredFrom = readRestoredFrom(config.dataDir);
  const ports = {
    member,
    openStore,
    random: realRandom,
    restoredFrom: () => restoredFrom,
    peers: transport,
    callPeer: extensionRpc.callText,
    scheduler: realScheduler,
    logger: logger.named(MAINTENANCE_LOGGER),
  };
  const backups = new Backups(backupConfig, ports, repair);
  backups.log.remember(walEntries);
  return {
    restoreWindow: new RestoreWindow(backupConfig.place, member, backups.log),
    peerRequests: withTextBodies(backups.peerRequests),
    metrics: backupSeries(backups),
    start: () => backups.start(),
    close: (isCrash) => backups.close(isCrash),
  };
}

/**
 * The manifest that a point-in-time restore left in `member/restored-from.json`. Undefined if the
 * file is missing or invalid: the first series then has no ancestor.
 */
function readRestoredFrom(dataDir: string): Manifest | undefined {
  try {
    return decodeManifest(readFileSync(resolve(dataDir, 'member', RESTORED_FROM)));
  } catch {
    return undefined;
  }
}
