/** Phase 3: decides the identity of an empty member, and whether it creates or joins a cluster. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { type BootstrapPlan, planBootstrap } from '../../member/data-dir/bootstrap-plan.ts';
import type { StorageIdentity } from '../../member/data-dir/open-storage.ts';
import { startingMemberHandler } from '../../server/peer/serve/starting-member.ts';
import { DataVolumes } from '../../server/platform/files/data-volumes.ts';
import { awaitPeers } from './await-peers.ts';
import type { Listening } from './listen.ts';
import { openRejoin } from './open-rejoin.ts';

export interface Planned extends Listening {
  /**
   * Resolves to the bootstrap plan of a member that has no WAL, or whose WAL holds only its member
   * and cluster IDs (`wal`) and no entries. The first call decides; later calls return that plan.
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
  // Members that bootstrap together query each other, so an empty member must respond already, or
  // its peers time out. A member with data responds only once that data is loaded, since the data
  // may show that the requesting peer has run before.
  if (rejoin !== undefined || isEmpty())
    listeners.servePeersWhileStarting(startingMemberHandler('report', () => rejoin?.report()));

  // An empty member plans before it writes, so that it leaves no files if it finds no cluster. If
  // `member/` exists, the storage phase calls `bootstrapPlan` once it has found no data there.
  let decided = replacement;
  const bootstrapPlan: Planned['bootstrapPlan'] = async (wal) => {
    const deciding = async (): Promise<BootstrapPlan> =>
      (await (wal === undefined ? rejoin?.planEmptyStart() : rejoin?.planResumedStart(wal))) ??
      planBootstrap(config, bootstrapPorts);
    decided ??= await awaitPeers(listening, deciding());
    return decided;
  };
  if (rejoin !== undefined && isEmpty()) {
    // `planEmptyStart` resolves to undefined if a volume with a WAL is mounted during the wait.
    decided ??= await awaitPeers(listening, rejoin.planEmptyStart());
  } else if (isEmpty()) await bootstrapPlan();
  return { ...listening, bootstrapPlan };
}
