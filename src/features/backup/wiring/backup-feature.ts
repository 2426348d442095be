/** Creates the continuous backup. `serve.ts` starts it. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Config } from '../../../member/config/config.ts';
import type { Member } from '../../../member/runtime/member.ts';
import type { HttpPeerTransport } from '../../../server/peer/http-peer-transport.ts';
import type { ExtensionRpcClient } from '../../../server/peer/rpc/extension-rpc-client.ts';
import type { NamedLogger } from '../../../server/platform/logging/logger.ts';
import { realRandom, realScheduler } from '../../../server/platform/real-ports.ts';
import type { SelfHealing } from '../../self-healing/self-healing.ts';
import { Backups } from '../backups.ts';
import { decodeManifest, type Manifest, RESTORED_FROM } from '../manifest.ts';
import { openStore } from '../stores/open-store.ts';

interface BackupParts {
  readonly member: Member;
  readonly transport: HttpPeerTransport;
  readonly extensionRpc: ExtensionRpcClient;
  readonly logger: NamedLogger;
}

export function openBackups(
  config: Config,
  parts: BackupParts,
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
