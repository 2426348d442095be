/** Creates self-healing. `serve.ts` starts it. */
import type { Config } from '../config/config.ts';
import { quarantineState } from '../platform/quarantine.ts';
import { realScheduler } from '../platform/real-ports.ts';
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
