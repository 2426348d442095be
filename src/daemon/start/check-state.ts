/** Compares a member's state with its peers' before it joins raft, if the flags ask for that. */

import { MAINTENANCE_LOGGER } from '../../features/feature.ts';
import { checkStart } from '../../features/self-healing/start-check.ts';
import { requestTimeoutMs } from '../../member/config/config.ts';
import { CorruptionError } from '../../member/runtime/corruption/corruption-error.ts';
import { initialCheck } from '../../member/runtime/corruption/initial-check.ts';
import { askPeersOver } from '../../member/runtime/corruption/peer-hashes.ts';
import type { Provenance } from '../../member/runtime/divergence/provenance.ts';
import type { StartFinding } from '../../member/runtime/divergence/verdict.ts';
import type { StateData } from '../../member/runtime/state/state-data.ts';
import { DataVolumes } from '../../server/platform/files/data-volumes.ts';
import { realClock, realScheduler } from '../../server/platform/real-ports.ts';
import type { PeerClients } from './peer-clients.ts';
import type { Stored } from './storage.ts';

/** Rejects if the member must not join raft with this state. */
export async function checkState(
  { config, storage, others, logger: serverLogger }: Stored,
  state: StateData,
  {
    remoteHashes,
    extensionRpc,
    provenance,
  }: Pick<PeerClients, 'remoteHashes' | 'extensionRpc'> & { readonly provenance: Provenance },
): Promise<StartFinding | undefined> {
  const { store, cluster } = state;
  const logger = serverLogger.named('member');
  const askPeers = askPeersOver(remoteHashes, logger);
  const checked = config.selfHealing.autoRejoin
    ? await checkStart(
        { store, cluster, appliedIndex: storage.meta.consistentIndex, clock: realClock },
        {
          askPeers,
          provenance,
          others,
          entries: storage.entries,
          callPeer: extensionRpc.callText,
          mountPoints: new DataVolumes(config).mountPoints,
          comparesHashes: config.selfHealing.autoRepairIntervalMs > 0,
          scheduler: realScheduler,
          logger: serverLogger.named(MAINTENANCE_LOGGER),
        },
      )
    : undefined;
  if (storage.isNew || !config.initialCorruptCheck) return checked?.finding;
  try {
    await initialCheck(state, requestTimeoutMs(config), { askPeers, logger });
  } catch (error) {
    // Not fatal: a majority has already decided which member has diverged, and auto-repair will
    // replace that member's state.
    if (checked?.isDecided === true && error instanceof CorruptionError) return checked.finding;
    logger.error('checkInitialHashKV failed', { error });
    throw error;
  }
  return checked?.finding;
}
