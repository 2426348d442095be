/**
 * Puts a snapshot of another member in the place of this one's state. Meanwhile everything goes on
 * but applying entries. `src/server/snapshot/README.md` has the order of steps that survives any
 * crash.
 */
import type { LogIndex } from '../../../base/ids.ts';
import { FileError } from '../../../base/ports/file-system.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { SnapshotMetadata } from '../../../pb/index.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { MemberMeters } from '../../meters/member-meters.ts';
import type { StageState } from '../../snapshot/ports.ts';
import type { ReceivedSnapshots } from '../../snapshot/received-snapshots.ts';
import { type StagedSnapshot, stageSnapshot } from '../../snapshot/stage-snapshot.ts';
import type { SnapshotInstaller } from '../node/ports.ts';
import type { MemberState } from './member-state.ts';
import type { StateMachine } from './state-machine.ts';

export interface SnapshotInstallerPorts {
  readonly received: ReceivedSnapshots;
  readonly stage: StageState;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  readonly meters: Pick<MemberMeters, 'isInstalling'>;
  /** Reads the state that a snapshot has become on disk into memory. */
  readonly restore: (staged: StagedSnapshot) => Promise<MemberState>;
  /** Makes `state` the member's, within this turn. Returns the former one, halted. */
  readonly replace: (state: MemberState, index: LogIndex) => StateMachine;
  /**
   * Called when a snapshot cannot be installed; never after {@link MemberSnapshotInstaller.stop}.
   */
  readonly fatal: (error: unknown) => void;
}

export class MemberSnapshotInstaller implements SnapshotInstaller {
  readonly #ports: SnapshotInstallerPorts;
  /**
   * The installation under way. The next one waits for it, as it still removes the former state.
   */
  #running: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(ports: SnapshotInstallerPorts) {
    this.#ports = ports;
  }

  has(index: LogIndex): boolean {
    return this.#ports.received.has(index);
  }

  install(metadata: SnapshotMetadata, done: () => void): void {
    this.#running = this.#running
      .then(() => this.#install(metadata, done))
      .catch((error: unknown) => {
        if (!this.#isStopped) this.#ports.fatal(error);
      });
  }

  /** Begins no more installations; resolves when the one under way has closed its files. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#running;
  }

  async #install(metadata: SnapshotMetadata, done: () => void): Promise<void> {
    const { received, stage, logger, meters } = this.#ports;
    const { index, term } = metadata;
    const fields = { 'snapshot-index': index, 'snapshot-term': term };
    logger.info('applying snapshot', fields);
    meters.isInstalling = true;
    const yieldTurn = (): Promise<void> => this.#yieldTurn();
    const staged = await stageSnapshot(metadata, { received, stage, yieldTurn });
    const former = await this.#putInPlace(staged, done);
    meters.isInstalling = false;
    logger.info('applied snapshot', fields);
    await former.end({ flushes: false });
    await former.state.backend.close();
    try {
      await staged.removeFormer(yieldTurn);
      await received.removeThrough(index);
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      logger.warn('failed to remove the previous backend; the next start removes it', { error });
    }
  }

  async #putInPlace(staged: StagedSnapshot, done: () => void): Promise<StateMachine> {
    const { restore, replace } = this.#ports;
    let state: MemberState | undefined;
    try {
      state = await restore(staged);
      this.#assertRuns();
      await staged.adopt();
    } catch (error) {
      await state?.store.close();
      await staged.backend.close();
      throw error;
    }
    // Both in one turn: raft hands out entries behind the snapshot only when its state is in place.
    const former = replace(state, staged.place.index);
    if (!this.#isStopped) done();
    return former;
  }

  async #yieldTurn(): Promise<void> {
    await new Promise<void>((resolve) => this.#ports.scheduler.defer(resolve));
    this.#assertRuns();
  }

  #assertRuns(): void {
    if (this.#isStopped) throw new ServerError('SERVER_STOPPED', 'server stopped');
  }
}
