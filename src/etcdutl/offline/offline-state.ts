/** A state machine that applies entries offline, with a running member's code and batch format. */

import { NO_TOKENS } from '../../auth/index.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { runSteps } from '../../base/steps.ts';
import { Applier, type ApplyEvents } from '../../member/apply/applier.ts';
import type { ConfChangeTarget } from '../../member/apply/conf-changes.ts';
import type { OpenedStorage } from '../../member/data-dir/open-storage.ts';
import { hashLoggedPassword } from '../../member/runtime/state/logged-password.ts';
import { restoreStateData, type StateData } from '../../member/runtime/state/state-data.ts';
import type { ChangeSink } from '../../mvcc/index.ts';
import { STORE_OPTIONS_DEFAULT } from '../../mvcc/index.ts';
import type { ConfState, Entry } from '../../pb/index.ts';
import { configurationOf, confStateOf, withChange } from '../../raft/index.ts';

export interface OfflineStatePorts {
  readonly logger: Logger;
  readonly yieldTurn: () => Promise<void>;
}

type StoredState = Pick<OpenedStorage, 'backend' | 'meta' | 'member' | 'cluster' | 'confState'>;

/**
 * etcd's minimum lease TTL with the default election timeout. The member may have run with another
 * minimum, but that is not persisted.
 */
const LEASE_TTL_S_MIN = 2;
/** Entries applied in one turn of the event loop. */
const SLICE_ENTRIES = 100;

const noop = (): void => undefined;

const NO_WATCHERS: ChangeSink = {
  interest: () => 'none',
  stage: noop,
  committed: noop,
  compacted: noop,
};

/** Ignores the outcomes of entries: no client waits for them here. */
const IGNORED_EVENTS: ApplyEvents = {
  isAwaited: () => false,
  hiddenFrom: () => undefined,
  applied: noop,
  settled: noop,
  settledDurably: noop,
  quotaExceeded: noop,
  termStarted: noop,
  reconfigured: noop,
  versionSet: noop,
  removed: noop,
};

export class OfflineState implements ConfChangeTarget {
  readonly state: StateData;
  /** The raft configuration as of the last applied entry. */
  confState: ConfState;
  readonly #ports: OfflineStatePorts;
  readonly #failures: readonly unknown[];

  /** Rejects with the same errors as member startup. */
  static async open(stored: StoredState, ports: OfflineStatePorts): Promise<OfflineState> {
    const { backend, meta, member: local, cluster, confState } = stored;
    const { logger, yieldTurn } = ports;
    const failures: unknown[] = [];
    const options = {
      ...STORE_OPTIONS_DEFAULT,
      // The leader has checked the number of learners before these entries were committed.
      cluster: { cluster, local, maxLearners: Infinity },
      leaseTtlSMin: LEASE_TTL_S_MIN,
      backendBatchLimit: 10_000,
    };
    const state = await restoreStateData(options, meta, {
      backend,
      logger,
      yieldTurn,
      hub: NO_WATCHERS,
      tokens: NO_TOKENS,
      compactionPause: yieldTurn,
      compactions: { began: noop, slice: (_part, work) => work(), ended: noop },
      fatal: (error) => failures.push(error),
    });
    return new OfflineState(state, confState, failures, ports);
  }

  private constructor(
    state: StateData,
    confState: ConfState,
    failures: unknown[],
    ports: OfflineStatePorts,
  ) {
    this.state = state;
    this.confState = confState;
    this.#failures = failures;
    this.#ports = ports;
  }

  async apply(entries: Iterable<Entry> | AsyncIterable<Entry>): Promise<void> {
    const { state } = this;
    const { buffer } = state;
    const { logger, yieldTurn } = this.#ports;
    const quota = { hasRoomFor: (): boolean => true };
    const applier = new Applier({
      state,
      buffer,
      raft: this,
      quota,
      events: IGNORED_EVENTS,
      hashPassword: hashLoggedPassword,
      logger,
    });
    let count = 0;
    for await (const entry of entries) {
      const steps = applier.apply(entry, 0);
      if (steps !== undefined) runSteps(steps);
      if (buffer.isFull) await buffer.flush();
      if (++count % SLICE_ENTRIES === 0) await yieldTurn();
    }
  }

  applyConfChange(change: Parameters<ConfChangeTarget['applyConfChange']>[0]): ConfState {
    this.confState = confStateOf(withChange(configurationOf(this.confState), change));
    return this.confState;
  }

  /** Writes all that was applied to the backend, which stays open. */
  async close(): Promise<void> {
    await this.state.store.close();
    await this.state.buffer.flush();
    if (this.#failures.length > 0) throw this.#failures[0];
  }
}
