/**
 * Holds the member's current state machine. Installing a snapshot can replace it in any event loop
 * turn, so callers must not keep its store, lessor or cluster across turns.
 */

import type { LogIndex } from '../../../base/ids.ts';
import type { GarbageScope } from '../../../base/ports/backend.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { SnapshotExchange } from '../../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { WatchHub } from '../../../mvcc/index.ts';
import { leavesStoreIntact } from '../../../mvcc/index.ts';
import type { Entry, Message } from '../../../pb/index.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { EtcdDbFiles } from '../../data-dir/etcd-db-files.ts';
import { closeStorage } from '../../data-dir/open-storage.ts';
import {
  measuredExchange,
  measuredStaging,
  measuredSyncs,
} from '../../meters/measured-snapshots.ts';
import type { MemberMeters } from '../../meters/member-meters.ts';
import {
  MemberSnapshotExchange,
  type SnapshotExchangePorts,
} from '../../state-transfer/member-snapshots.ts';
import type { StateSnapshot } from '../../state-transfer/state-snapshot.ts';
import type { MemberOptions, SnapshotStorage } from '../member-options.ts';
import { DatabaseCopies, type DatabaseCopiesPorts } from './database-copies.ts';
import { defragmentBackend } from './defragmentation.ts';
import {
  MemberSnapshotInstaller,
  type SnapshotInstallerPorts,
} from './member-snapshot-installer.ts';
import type { StateData } from './state-data.ts';
import { StateMachine, type StateMachinePorts } from './state-machine.ts';
import type { RestoredParts } from './state-restorer.ts';
import { WatchCatchUp } from './watch-catch-up.ts';

export interface StateMachineHolderPorts
  extends Omit<StateMachinePorts, 'state' | 'catchUp'>,
    Pick<SnapshotExchangePorts, 'beforeReceive'>,
    Pick<DatabaseCopiesPorts, 'databaseFile'> {
  readonly etcdDbFiles: EtcdDbFiles | undefined;
  readonly clock: Clock;
  readonly snapshotStorage: SnapshotStorage;
  /** Called synchronously after an installed snapshot has replaced the state. */
  readonly onReplaced: () => void;
  /** Whether the state has or may have diverged. No snapshot of it is sent to peers then. */
  readonly isDiverged: () => boolean;
}

/** Sends, receives and installs snapshots. */
export interface StateTransfer {
  /** Opens snapshots for lagging peers, and saves received snapshots. */
  readonly exchange: SnapshotExchange<Message>;
  /** Replaces the state with a received snapshot. */
  readonly installer: MemberSnapshotInstaller;
  /** Resolves when no snapshot is being imported or installed any more. */
  stop(): Promise<unknown>;
}

/** How a member's state is closed. */
export interface Closing {
  /** Whether to flush all applied entries to the backend first. */
  readonly flushes: boolean;
  /** Timeout for writing `member/snap/db` for etcd; 0 skips the file. */
  readonly writeDbAtStopTimeoutMs: number;
}

export class StateMachineHolder {
  readonly hub: WatchHub;
  readonly catchUp: WatchCatchUp;
  readonly snapshots: StateTransfer;
  readonly #copies: DatabaseCopies;
  readonly #options: MemberOptions;
  readonly #ports: StateMachineHolderPorts;
  readonly #meters: MemberMeters;
  #machine: StateMachine;
  #isHalted = false;

  constructor(
    options: MemberOptions,
    restoredParts: RestoredParts,
    ports: StateMachineHolderPorts,
  ) {
    const { state, storage, hub, meters, restore } = restoredParts;
    this.hub = hub;
    this.#options = options;
    this.#ports = ports;
    this.#meters = meters;
    this.catchUp = new WatchCatchUp({
      hub,
      raft: ports.raft,
      scheduler: ports.scheduler,
      resumeApply: ports.resumeApply,
      fatal: ports.fatal,
      written: () => {
        const { store, buffer } = this.#machine.state;
        return { revisions: store.currentRevision, bytes: buffer.rowBytesWritten };
      },
    });
    this.#machine = this.#newMachine(state, storage.snapshot.index);
    this.#copies = new DatabaseCopies({
      databaseFile: ports.databaseFile,
      scheduler: ports.scheduler,
      clock: ports.clock,
      logger: ports.logger,
      onCorruption: ports.onCorruption,
      state: () => this.#machine.state,
    });
    this.snapshots = stateTransfer(ports.snapshotStorage, {
      scheduler: ports.scheduler,
      logger: ports.logger,
      fatal: ports.fatal,
      beforeReceive: ports.beforeReceive,
      meters,
      stateSnapshot: (format) =>
        ports.isDiverged() ? rejectSnapshot() : this.#machine.snapshot(format),
      appliedIndex: () => ports.raft.appliedIndex,
      restore: async (staged) => {
        // Wait for a partly applied entry, which `#replace` would finish with blocking reads.
        await this.#machine.untilEntryFinished();
        // Its values are about to be replaced, and the second key index needs memory.
        this.#machine.state.store.cache.clear();
        return restore(staged, this.#machine.state);
      },
      replace: (next, index) => this.#replace(next, index),
    });
  }

  get machine(): StateMachine {
    return this.#machine;
  }

  get lessor(): StateData['lessor'] {
    return this.#machine.state.lessor;
  }

  get cluster(): StateData['cluster'] {
    return this.#machine.state.cluster;
  }

  get alarms(): StateData['alarms'] {
    return this.#machine.state.alarms;
  }

  get auth(): StateData['auth'] {
    return this.#machine.state.auth;
  }

  get size(): StateData['size'] {
    return this.#machine.state.size;
  }

  /** A snapshot that includes all entries applied so far. The caller must close it. */
  snapshot(): Promise<StateSnapshot> {
    return this.#machine.snapshot('bbolt');
  }

  /** Reclaims the disk space of removed rows. */
  defragment(scope?: GarbageScope): Promise<void> {
    return this.#meters.defragmentations.measured(() => this.#defragmentNewest(scope));
  }

  /** Starts again if a snapshot replaces the state meanwhile, which closes the old backend. */
  async #defragmentNewest(scope?: GarbageScope): Promise<void> {
    for (;;) {
      const { store, size } = this.#machine.state;
      try {
        return await defragmentBackend(
          {
            clock: this.#ports.clock,
            logger: this.#ports.logger,
            store,
            size,
          },
          scope,
        );
      } catch (error) {
        if (!leavesStoreIntact(error) || this.#machine.state.store === store) throw error;
      }
    }
  }

  /** Starts rewriting `member/snap/db` periodically, if `writeDbIntervalMs` is set. */
  startCopies(): void {
    this.#copies.start(this.#options.writeDbIntervalMs);
  }

  /** Stops the background work: backend flushes and watcher catch-up. */
  halt(): void {
    this.#isHalted = true;
    this.catchUp.stop();
    this.#machine.halt();
  }

  /** Closes the backend and the WAL. Rejects if their last writes fail. */
  async close({ flushes, writeDbAtStopTimeoutMs }: Closing): Promise<void> {
    await this.snapshots.stop();
    await this.#copies.halt();
    // A removal of etcd's old files that is still running would delete the new `member/snap/db`.
    await this.#ports.etcdDbFiles?.settled();
    const [written] = await Promise.allSettled([this.#machine.end({ flushes })]);
    const isFlushed = flushes && written.status === 'fulfilled';
    const writeAtStop = isFlushed
      ? () => this.#copies.writeAtStop(writeDbAtStopTimeoutMs)
      : undefined;
    const closeError = await closeStorage(
      this.#ports.log,
      this.#machine.state.backend,
      writeAtStop,
    );
    if (written.status === 'rejected') throw written.reason;
    if (closeError !== undefined && flushes) throw closeError;
  }

  #newMachine(state: StateData, snapshotIndex: LogIndex): StateMachine {
    const { backendBatchIntervalMs, snapshots } = this.#options;
    const onApplied = (entry: Entry): void => {
      this.catchUp.kick();
      this.#ports.onApplied(entry);
    };
    return new StateMachine(
      { backendBatchIntervalMs, snapshots, snapshotIndex },
      {
        raft: this.#ports.raft,
        log: this.#ports.log,
        scheduler: this.#ports.scheduler,
        logger: this.#ports.logger,
        quota: this.#ports.quota,
        events: this.#ports.events,
        responses: this.#ports.responses,
        resumeApply: this.#ports.resumeApply,
        takeSnapshot: this.#ports.takeSnapshot,
        onCorruption: this.#ports.onCorruption,
        fatal: this.#ports.fatal,
        catchUp: this.catchUp,
        state,
        onApplied,
      },
    );
  }

  /**
   * Swaps in `state` synchronously, so that no reader sees parts of two states. Returns the
   * previous state machine, halted.
   */
  #replace(state: StateData, snapshotIndex: LogIndex): StateMachine {
    const previous = this.#machine;
    previous.halt();
    this.#machine = this.#newMachine(state, snapshotIndex);
    // The member was halted while the backend was being switched on disk. The new state is kept all
    // the same, because it is the one that `close` must export and close.
    if (this.#isHalted) {
      this.#machine.halt();
      return previous;
    }
    this.hub.restored(state.store);
    this.catchUp.kick();
    this.#ports.onReplaced();
    return previous;
  }
}

interface StateTransferPorts
  extends Pick<SnapshotInstallerPorts, 'restore' | 'replace' | 'fatal'>,
    Pick<SnapshotExchangePorts, 'stateSnapshot' | 'appliedIndex' | 'beforeReceive'> {
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  readonly meters: MemberMeters;
}

function stateTransfer(snapshotStorage: SnapshotStorage, ports: StateTransferPorts): StateTransfer {
  const { scheduler, meters } = ports;
  const { received, stage, checkSpace } = snapshotStorage;
  const yieldTurn = (): Promise<void> => new Promise((resolve) => scheduler.defer(resolve));
  const createFile = measuredSyncs(snapshotStorage.createFile, meters.receivedSnapshotSyncs);
  const exchange = new MemberSnapshotExchange({
    stateSnapshot: ports.stateSnapshot,
    appliedIndex: ports.appliedIndex,
    beforeReceive: ports.beforeReceive,
    received,
    checkSpace,
    createFile,
    stage: measuredStaging(stage, meters.receivedSnapshotSyncs),
    yieldTurn,
  });
  const installer = new MemberSnapshotInstaller({
    scheduler,
    logger: ports.logger,
    meters,
    restore: ports.restore,
    replace: ports.replace,
    fatal: ports.fatal,
    received,
    stage,
  });
  return {
    exchange: measuredExchange(exchange, meters),
    installer,
    stop: () => Promise.all([exchange.stop(), installer.stop()]),
  };
}

function rejectSnapshot(): Promise<never> {
  return Promise.reject(
    new ServerError('SERVER_UNHEALTHY', 'this member cannot send or receive snapshots'),
  );
}
