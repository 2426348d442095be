/** Loads a member's state into memory: at startup, and for each installed snapshot. */
import { SimpleTokens } from '../../../auth/index.ts';
import type { BoundedLog } from '../../../base/bounded-log.ts';
import type { ClusterId, MemberId, Term } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { type UntilSynced, WatchHub, type WatchHubOptions } from '../../../mvcc/index.ts';
import type { OpenedStorage } from '../../data-dir/open-storage.ts';
import type { OpenState } from '../../data-dir/recover-state.ts';
import type { MemberMeters } from '../../meters/member-meters.ts';
import { leaseTtlSMin, type MemberOptions } from '../member-options.ts';
import {
  restoreStateData,
  type StateData,
  type StateDataOptions,
  type StateDataPorts,
} from './state-data.ts';

/** etcd's gRPC overhead. Watch responses above `--max-request-bytes` plus this are fragmented. */
const REQUEST_OVERHEAD_BYTES = 512 * 1024;

/** The IDs that are stored in the data directory. */
export interface MemberIdentity {
  readonly cluster: ClusterId;
  readonly member: MemberId;
}

export interface StateRestorerPorts {
  readonly logger: Logger;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly compactions: StateDataPorts['compactions'];
  /** Is notified of every key change, and outlives snapshot installs. */
  readonly hub: WatchHub;
  readonly responses?: StateDataPorts['responses'];
  readonly untilSynced: UntilSynced;
  readonly fatal: (error: unknown) => void;
}

/** Loads an opened backend into memory. `previous` is the state that it will replace, if any. */
export type RestoreState = (opened: OpenState, previous?: StateData) => Promise<StateData>;

/** The components that `Member.start` creates before it constructs the member. */
export interface RestoredParts {
  /** Logs the warnings about slow applies. */
  readonly slowApplies: BoundedLog;
  readonly storage: OpenedStorage;
  readonly state: StateData;
  readonly hub: WatchHub;
  readonly meters: MemberMeters;
  readonly restore: RestoreState;
}

/** All states that the returned function loads share one set of simple auth tokens. */
export function stateRestorer(
  options: MemberOptions,
  { cluster, member }: MemberIdentity,
  ports: StateRestorerPorts,
): RestoreState {
  const { scheduler } = ports;
  const tokens = new SimpleTokens({ ttlMs: options.authTokenTtlMs }, ports.clock);
  const stateOptions: StateDataOptions = {
    ...options,
    cluster: { cluster, local: member, maxLearners: options.maxLearners },
    leaseTtlSMin: leaseTtlSMin(options),
  };
  return ({ backend, meta }, previous) =>
    restoreStateData(stateOptions, meta, {
      logger: ports.logger,
      hub: ports.hub,
      responses: ports.responses,
      untilSynced: ports.untilSynced,
      compactions: ports.compactions,
      fatal: ports.fatal,
      backend,
      previous,
      tokens,
      yieldTurn: () => new Promise((resolve) => scheduler.defer(resolve)),
      compactionPause: () =>
        new Promise((resolve) => scheduler.after(options.compactionSleepIntervalMs, resolve)),
    });
}

/** Creates the member's watch hub. `term` is called for each response header. */
export function watchHubOf(
  { maxRequestBytes }: MemberOptions,
  { cluster, member }: MemberIdentity,
  {
    term,
    observer,
    responses,
  }: { readonly term: () => Term } & Pick<WatchHubOptions, 'observer' | 'responses'>,
): WatchHub {
  return new WatchHub({
    // No object spread: it would cost a microsecond for each response.
    header: () => ({ clusterId: cluster, memberId: member, raftTerm: term() }),
    fragmentBytesMin: maxRequestBytes + REQUEST_OVERHEAD_BYTES,
    observer,
    responses,
  });
}
