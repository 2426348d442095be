/** Creates self-healing and continuous backup. `serve.ts` starts them. */
import { Backups } from '../backup/backups.ts';
import { openStore } from '../backup-stores/open-store.ts';
import { readRestoredFrom } from '../backup-stores/restored-from.ts';
import type { Config } from '../config/config.ts';
import { quarantineState } from '../platform/quarantine.ts';
import { realRandom, realScheduler } from '../platform/real-ports.ts';
import { SelfHealing } from '../self-healing/self-healing.ts';
import type { ServingParts } from './serving-parts.ts';

export function openSelfHealing(config: Config, parts: ServingParts): SelfHealing {
  const { member, transport, extensionRpc, askPeers, logger } = parts;
  return new SelfHealing(config.selfHealing, {
    provenance: parts.provenance,
    mountPoints: parts.mountPoints,
    hasSnapshot: parts.hasSnapshot,
    member,
    askPeers,
    peers: transport,
    callPeer: extensionRpc.callText,
    scheduler: realScheduler,
    logger: logger.named('care'),
    putAside: (state) => quarantineState(config, state),
  });
}

export function openBackups(
  config: Config,
  parts: ServingParts,
  selfHealing: SelfHealing,
): Backups | undefined {
  const { backup, dataDir } = config;
  const { member, extensionRpc, logger } = parts;
  // Read at startup, where the main thread may wait for the disk.
  const restoredFrom = backup && readRestoredFrom(dataDir);
  const ports = {
    member,
    openStore,
    random: realRandom,
    restoredFrom: () => restoredFrom,
    peers: parts.transport,
    callPeer: extensionRpc.callText,
    scheduler: realScheduler,
    logger: logger.named('care'),
  };
  return backup && new Backups(backup, ports, selfHealing.repair);
}
