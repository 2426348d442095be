/**
 * Holds the replicated state that a member has now. A snapshot of another member may take its place
 * in any turn, as a whole. So nobody keeps a store, lessor or cluster beyond a turn: they ask each
 * time.
 */

import type { LogIndex } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { SnapshotExchange, SnapshotFormat } from '../../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { WatchHub } from '../../../mvcc/index.ts';
import type { Entry, Message } from '../../../pb/index.ts';
import { ServerError } from '../../cluster/server-error.ts';
import { measuredExchange, measuredKeeps, measuredSyncs } from '../../meters/measured-snapshots.ts';
import type { MemberMeters } from '../../meters/member-meters.ts';
import { MemberSnapshotExchange } from '../../snapshot/member-snapshots.ts';
import type { StateSnapshot } from '../../snapshot/state-snapshot.ts';
import type { EtcdDbFiles } from '../../storage/etcd-db-files.ts';
import { closeStorage } from '../../storage/open-storage.ts';
import { isFatal } from '../fatal-errors.ts';
import type { Beginning, MemberOptions, SnapshotStorage } from '../member-options.ts';
import { DatabaseCopies, type DatabaseCopiesPorts } from './database-copies.ts';
import { defragmentServing } from './defragmentation.ts';
import {
  MemberSnapshotInstaller,
  type SnapshotInstallerPorts,
} from './member-snapshot-installer.ts';
import type { MemberState } from './member-state.ts';
import { StateMachine, type StateMachinePorts } from './state-machine.ts';
import { WatchCatchUp } from './watch-catch-up.ts';

export interface CurrentStatePorts
  extends Omit<StateMachinePorts, 'state'>,
    Pick<DatabaseCopiesPorts, 'databaseFile'> {
  readonly former: EtcdDbFiles | undefined;
  readonly clock: Clock;
  readonly snapshotStorage: SnapshotStorage;
  /**
   * Called when a snapshot of another member has taken the place of the state, in the same turn.
   */
  readonly onReplaced: () => void;
  /** Whether the state is known to be wrong: then no other member gets it. */
  readonly isWrong: () => boolean;
}

/** Brings the state to other members, and theirs to this one. */
export interface StateTransfer {
  /** Gives snapshots to members that lag behind, and saves those that come. */
  readonly exchange: SnapshotExchange<Message>;
  /** Replaces the state with a received snapshot. */
  readonly installer: MemberSnapshotInstaller;
  /** Resolves when no snapshot is being imported or installed any more. */
  stop(): Promise<unknown>;
}

/** How a member's state is closed. */
export interface Closing {
  /** Whether all that is applied is written before. */
  readonly flushes: boolean;
  /** Time to write `member/snap/db` for a real etcd; 0 for none. */
  readonly writeDbAtStopTimeoutMs: number;
}

export class CurrentState {
  readonly hub: WatchHub;
  readonly catchUp: WatchCatchUp;
  readonly snapshots: StateTransfer;
  readonly #copies: DatabaseCopies;
  readonly #options: MemberOptions;
  readonly #ports: CurrentStatePorts;
  readonly #meters: MemberMeters;
  #machine: StateMachine;
  #isHalted = false;

  constructor(options: MemberOptions, beginning: Beginning, ports: CurrentStatePorts) {
    const { state, storage, hub, meters, restore } = beginning;
    this.hub = hub;
    this.#options = options;
    this.#ports = ports;
    this.#meters = meters;
    this.catchUp = new WatchCatchUp(hub, ports.fatal);
    this.#machine = this.#newMachine(state, storage.snapshot.index);
    this.#copies = new DatabaseCopies({ ...ports, state: () => this.#machine.state });
    this.snapshots = stateTransfer(ports.snapshotStorage, {
      ...ports,
      meters,
      stateSnapshot: (format) => (ports.isWrong() ? refuse() : this.#machine.snapshot(format)),
      appliedIndex: () => ports.raft.appliedIndex,
      restore: (staged) => restore(staged, this.#machine.state),
      replace: (next, index) => this.#replace(next, index),
    });
  }

  get machine(): StateMachine {
    return this.#machine;
  }

  /** A snapshot with everything that is applied by now. The caller must close it. */
  snapshot(): Promise<StateSnapshot> {
    return this.#machine.snapshot('bbolt');
  }

  /** Gives the space of removed rows back to the disk; resolves when that is done. */
  defragment(): Promise<void> {
    return this.#meters.defragmentations.measured(() => this.#defragmentNewest());
  }

  /** Starts again if a snapshot replaces the state meanwhile, which closes the old backend. */
  async #defragmentNewest(): Promise<void> {
    for (;;) {
      const { store, size } = this.#machine.state;
      try {
        return await defragmentServing({ ...this.#ports, store, size });
      } catch (error) {
        if (isFatal(error) || this.#machine.state.store === store) throw error;
      }
    }
  }

  /** Keeps `member/snap/db` fresh from now on, if the member is to. */
  startCopies(): void {
    this.#copies.start(this.#options.writeDbIntervalMs);
  }

  /** Stops everything that the state does by itself: flushes, and reading history for watchers. */
  halt(): void {
    this.#isHalted = true;
    this.catchUp.stop();
    this.#machine.halt();
  }

  /** Closes the files of the state and of the log; rejects when they could not be written. */
  async close({ flushes, writeDbAtStopTimeoutMs }: Closing): Promise<void> {
    await this.snapshots.stop();
    await this.#copies.halt();
    // A removal in progress would take the new `member/snap/db` with it.
    await this.#ports.former?.settled();
    const [written] = await Promise.allSettled([this.#machine.end({ flushes })]);
    const isWhole = flushes && written.status === 'fulfilled';
    const leave = isWhole ? () => this.#copies.leave(writeDbAtStopTimeoutMs) : undefined;
    const unwritten = await closeStorage(this.#ports.log, this.#machine.state.backend, leave);
    if (written.status === 'rejected') throw written.reason;
    if (unwritten !== undefined && flushes) throw unwritten;
  }

  #newMachine(state: MemberState, snapshotIndex: LogIndex): StateMachine {
    const { backendBatchIntervalMs, snapshots } = this.#options;
    const onApplied = (entry: Entry): void => {
      this.catchUp.kick();
      this.#ports.onApplied(entry);
    };
    return new StateMachine(
      { backendBatchIntervalMs, snapshots, snapshotIndex },
      { ...this.#ports, state, onApplied },
    );
  }

  /**
   * Makes `state` the member's, all in one turn, so that nobody sees parts of two states. Returns
   * the former one, halted.
   */
  #replace(state: MemberState, snapshotIndex: LogIndex): StateMachine {
    const former = this.#machine;
    former.halt();
    this.#machine = this.#newMachine(state, snapshotIndex);
    // Stopped while the state was adopted on disk: it is now the one to export and to close.
    if (this.#isHalted) {
      this.#machine.halt();
      return former;
    }
    this.hub.restored(state.store);
    this.catchUp.kick();
    this.#ports.onReplaced();
    return former;
  }
}

interface StateTransferPorts extends Pick<SnapshotInstallerPorts, 'restore' | 'replace' | 'fatal'> {
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  readonly stateSnapshot: (format: SnapshotFormat) => Promise<StateSnapshot>;
  readonly appliedIndex: () => LogIndex;
  readonly meters: MemberMeters;
}

function stateTransfer(snapshotStorage: SnapshotStorage, ports: StateTransferPorts): StateTransfer {
  const { scheduler, meters } = ports;
  const yieldTurn = (): Promise<void> => new Promise((resolve) => scheduler.defer(resolve));
  const createFile = measuredSyncs(snapshotStorage.createFile, meters.receivedSnapshotSyncs);
  const exchange = new MemberSnapshotExchange({
    ...ports,
    ...snapshotStorage,
    createFile,
    stage: measuredKeeps(snapshotStorage.stage, meters.receivedSnapshotSyncs),
    yieldTurn,
  });
  const installer = new MemberSnapshotInstaller({ ...ports, ...snapshotStorage });
  return {
    exchange: measuredExchange(exchange, meters),
    installer,
    stop: () => Promise.all([exchange.stop(), installer.stop()]),
  };
}

function refuse(): Promise<never> {
  return Promise.reject(
    new ServerError('SERVER_UNHEALTHY', 'this member cannot send or receive snapshots'),
  );
}
