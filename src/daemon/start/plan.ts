/** Phase 3: decides the identity of an empty member, and whether it creates or joins a cluster. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { startRefused } from '../../member/cluster/server-error.ts';
import { checkIgnoredPassword } from '../../member/config/ignored/protections.ts';
import type { BootstrapPlan } from '../../member/data-dir/bootstrap.ts';
import type { StorageIdentity } from '../../member/data-dir/open-storage.ts';
import { checkNotRebuilding } from '../../member/data-dir/unfinished-directory.ts';
import { FirstStart } from '../../member/first-start/first-start.ts';
import { RaftSenders } from '../../member/first-start/raft-senders.ts';
import { DataVolumes } from '../../server/platform/files/data-volumes.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';
import { realClock } from '../../server/platform/real-ports.ts';
import { awaitPeers } from './await-peers.ts';
import type { Listening } from './listen.ts';
import { firstStartPorts, startingPeerHandler, warnOfDataBeside } from './open-first-start.ts';
import { BackupCheck, bootstrapHandler } from './permit-bootstrap.ts';
import { checkSidecar } from './sidecar.ts';

export interface Planned extends Listening {
  /**
   * Resolves to the bootstrap plan of a member that has no WAL, or whose WAL holds only its member
   * and cluster IDs (`wal`) and no entries. The first call decides; later calls return that plan.
   */
  readonly bootstrapPlan: (wal?: StorageIdentity) => Promise<BootstrapPlan>;
}

export interface PlanOptions {
  /** The plan of a member whose corrupt data has just been moved aside. */
  readonly replacement?: BootstrapPlan | undefined;
  /** The caller has just created the data directory, so it cannot stand for other data. */
  readonly isTemporary: boolean;
  /** The caller has just chosen the peer port, so no cluster can expect a member there. */
  readonly hasUnusedPeerPort: boolean;
}

export async function plan(listening: Listening, options: PlanOptions): Promise<Planned> {
  const { config } = listening;
  checkSidecar(config);
  checkNotRebuilding(config.dataDir, new NodeFileSystem());
  const isEmpty =
    !existsSync(resolve(config.dataDir, 'member')) && !new DataVolumes(config).hasWal();
  if (isEmpty) checkIgnoredPassword(config.ignored, false);
  const planner = new Planner(listening, options);
  // Members that bootstrap together query each other, so an empty member must respond already, or
  // its peers time out. A member with data responds only once that data is loaded, since the data
  // may show that the requesting peer has run before.
  if (config.selfHealing.autoRejoin || isEmpty) planner.servePeers();

  // An empty member plans before it writes, so that it leaves no files if it finds no cluster. If
  // `member/` exists, the storage phase calls `bootstrapPlan` once it has found no data there.
  let decided = options.replacement;
  // Undefined if a volume with a WAL is mounted during the wait.
  if (isEmpty) decided ??= await awaitPeers(listening, planner.plan('none'));
  const bootstrapPlan: Planned['bootstrapPlan'] = async (wal) => {
    decided ??= await awaitPeers(listening, planner.plan(wal ?? 'none'));
    if (decided !== undefined) return decided;
    throw startRefused(
      'a WAL has appeared while the data directory was open',
      'Start the member again',
    );
  };
  return { ...listening, bootstrapPlan };
}

/** Connects `FirstStart` to the member's ports. */
class Planner {
  readonly #listening: Listening;
  readonly #options: PlanOptions;
  #firstStart: FirstStart | undefined;
  /** Set once the peer port is served. */
  #senders: RaftSenders | undefined;

  constructor(listening: Listening, options: PlanOptions) {
    this.#listening = listening;
    this.#options = options;
  }

  servePeers(): RaftSenders {
    if (this.#senders !== undefined) return this.#senders;
    const { config, listeners } = this.#listening;
    this.#senders = new RaftSenders(config, realClock);
    listeners.servePeersWhileStarting(
      startingPeerHandler(this.#senders, () => this.#firstStart?.report()),
    );
    return this.#senders;
  }

  async plan(data: 'none' | StorageIdentity): Promise<BootstrapPlan | undefined> {
    const { config, attempt, listeners, logger } = this.#listening;
    const { isTemporary, hasUnusedPeerPort } = this.#options;
    using ports = firstStartPorts(this.#listening);
    attempt.stack.push(() => ports[Symbol.dispose]());
    const senders = this.servePeers();
    const permit = () => this.#firstStart?.permitBootstrap();
    this.#firstStart = await FirstStart.open(config, data, {
      ...ports,
      disks: isTemporary ? { ...ports.disks, findMisplaced: () => undefined } : ports.disks,
      senders: hasUnusedPeerPort ? undefined : senders,
      // The operator's `bootstrap` request goes to the client port, because the peer port accepts a
      // certificate only from the hosts in its SANs.
      onBootstrapNeeded: () => {
        const check = new BackupCheck(this.#listening);
        attempt.stack.push(() => check[Symbol.dispose]());
        listeners.serveClientsWhileStarting(bootstrapHandler(check, permit, logger));
      },
    });
    attempt.throwIfFailed();
    const planned = await this.#firstStart.plan();
    if (planned?.initialMembers !== undefined && !isTemporary) warnOfDataBeside(this.#listening);
    return planned;
  }
}
