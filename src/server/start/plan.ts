/** Phase 3: decides who a member without data is, and whether it creates or joins a cluster. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { startingMemberHandler } from '../peer/serve/starting-member.ts';
import { DataVolumes } from '../platform/data-volumes.ts';
import { type BootstrapPlan, planBootstrap } from '../storage/bootstrap-plan.ts';
import type { StorageIdentity } from '../storage/open-storage.ts';
import { awaitPeers } from './await-peers.ts';
import type { Listening } from './listen.ts';
import { openRejoin } from './open-rejoin.ts';

export interface Planned extends Listening {
  /**
   * Resolves to the plan for a member whose WAL is missing, or has only the identity `wal` and no
   * entries. The first call decides; later calls return the same plan.
   */
  readonly bootstrapPlan: (wal?: StorageIdentity) => Promise<BootstrapPlan>;
}

/** `replacement` is the plan of a member whose corrupt data has just been moved aside. */
export async function plan(listening: Listening, replacement?: BootstrapPlan): Promise<Planned> {
  const { config, listeners, bootstrapPorts } = listening;
  const volumes = new DataVolumes(config);
  const isEmpty = (): boolean =>
    !existsSync(resolve(config.dataDir, 'member')) && !volumes.hasWal();
  const rejoin = config.selfHealing.autoRejoin ? openRejoin(listening, listening) : undefined;
  // Members that bootstrap together ask each other, and would each wait for the others' timeouts.
  // A member with data lets them wait: in a moment, it may know that one of them has run before.
  if (rejoin !== undefined || isEmpty())
    listeners.servePeersWhileStarting(startingMemberHandler('report', () => rejoin?.report()));

  // An empty member is planned before it writes anything, so that it leaves nothing behind if it
  // finds no cluster. If `member/` exists, the storage phase asks once it has found no data there.
  let decided = replacement;
  const bootstrapPlan: Planned['bootstrapPlan'] = async (wal) => {
    const deciding = async (): Promise<BootstrapPlan> =>
      (await (wal === undefined ? rejoin?.planEmptyStart() : rejoin?.planResumedStart(wal))) ??
      planBootstrap(config, bootstrapPorts);
    decided ??= await awaitPeers(listening, deciding());
    return decided;
  };
  if (rejoin !== undefined && isEmpty()) {
    // Undefined if a volume with a WAL is mounted while the member waits.
    decided ??= await awaitPeers(listening, rejoin.planEmptyStart());
  } else if (isEmpty()) await bootstrapPlan();
  return { ...listening, bootstrapPlan };
}
