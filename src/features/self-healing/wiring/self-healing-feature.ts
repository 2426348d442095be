/** Creates self-healing. `serve.ts` starts it. */

import type { ServingParts } from '../../../daemon/start/service-dependencies.ts';
import type { Config } from '../../../member/config/config.ts';
import { quarantineState } from '../../../server/platform/files/quarantine.ts';
import { realScheduler } from '../../../server/platform/real-ports.ts';
import { SelfHealing } from '../self-healing.ts';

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
