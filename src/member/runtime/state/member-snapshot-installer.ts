/**
 * Replaces this member's state with a received snapshot. Only apply pauses meanwhile.
 * `src/member/state-transfer/README.md` has the crash-safe order of the steps.
 */
import type { LogIndex } from '../../../base/ids.ts';
import { FileError } from '../../../base/ports/file-system.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { Snapshot } from '../../../pb/index.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { MemberMeters } from '../../meters/member-meters.ts';
import type { StageState } from '../../state-transfer/ports.ts';
import type { ReceivedSnapshots } from '../../state-transfer/received-snapshots.ts';
import { type StagedSnapshot, stageSnapshot } from '../../state-transfer/stage-snapshot.ts';
import type { SnapshotInstaller } from '../node/ports.ts';
import type { StateData } from './state-data.ts';
import type { StateMachine } from './state-machine.ts';

export interface SnapshotInstallerPorts {
  readonly received: ReceivedSnapshots;
  readonly stage: StageState;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  readonly meters: Pick<MemberMeters, 'isInstalling'>;
  /** Loads the in-memory state from the snapshot's staged backend. */
  readonly restore: (staged: StagedSnapshot) => Promise<StateData>;
  /** Swaps in `state` synchronously. Returns the previous state machine, halted. */
  readonly replace: (state: StateData, index: LogIndex) => StateMachine;
  /**
   * Called when a snapshot cannot be installed; never after {@link MemberSnapshotInstaller.stop}.
   */
  readonly fatal: (error: unknown) => void;
}

export class MemberSnapshotInstaller implements SnapshotInstaller {
  readonly #ports: SnapshotInstallerPorts;
  /** The install in progress. The next one waits until it has removed the previous backend. */
  #running: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(ports: SnapshotInstallerPorts) {
    this.#ports = ports;
  }

  has(index: LogIndex): boolean {
    return this.#ports.received.has(index);
  }

  install(snapshot: Snapshot, done: () => void): void {
    this.#running = this.#running
      .then(() => this.#install(snapshot, done))
      .catch((error: unknown) => {
        if (!this.#isStopped) this.#ports.fatal(error);
      });
  }

  /** Aborts installing, and resolves when the install in progress has closed its files. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#running;
  }

  async #install(snapshot: Snapshot, done: () => void): Promise<void> {
    const { received, stage, logger, meters } = this.#ports;
    const { index, term } = snapshot.metadata;
    const fields = { 'snapshot-index': index, 'snapshot-term': term };
    logger.info('applying snapshot', fields);
    meters.isInstalling = true;
    const yieldTurn = (): Promise<void> => this.#yieldTurn();
    const staged = await stageSnapshot(snapshot, { received, stage, yieldTurn });
    const previous = await this.#swapIn(staged, done);
    meters.isInstalling = false;
    logger.info('applied snapshot', fields);
    await previous.end({ flushes: false });
    await previous.state.backend.close();
    try {
      await staged.removePrevious(yieldTurn);
      await received.removeThrough(index);
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      logger.warn('failed to remove the previous backend; the next start removes it', { error });
    }
  }

  async #swapIn(staged: StagedSnapshot, done: () => void): Promise<StateMachine> {
    const { restore, replace } = this.#ports;
    let state: StateData | undefined;
    try {
      state = await restore(staged);
      this.#throwIfStopped();
      await staged.adopt();
    } catch (error) {
      await state?.store.close();
      await staged.backend.close();
      throw error;
    }
    // Both in one turn: `done` lets raft deliver the entries after the snapshot to the new state.
    const previous = replace(state, staged.place.index);
    if (!this.#isStopped) done();
    return previous;
  }

  async #yieldTurn(): Promise<void> {
    await new Promise<void>((resolve) => this.#ports.scheduler.defer(resolve));
    this.#throwIfStopped();
  }

  #throwIfStopped(): void {
    if (this.#isStopped) throw new ServerError('SERVER_STOPPED', 'server stopped');
  }
}
