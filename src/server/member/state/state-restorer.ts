/**
 * Prepares reading a member's states into memory: the one that it starts with, and later snapshots.
 */
import { SimpleTokens } from '../../../auth/index.ts';
import type { ClusterId, MemberId, Term } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { WatchHub, type WatchHubOptions } from '../../../mvcc/index.ts';
import type { OpenState } from '../../storage/recover-state.ts';
import { leaseTtlSMin, type MemberOptions } from '../member-options.ts';
import {
  type MemberState,
  type MemberStateOptions,
  type MemberStatePorts,
  restoreMemberState,
} from './member-state.ts';

/**
 * Room for gRPC that etcd adds to `--max-request-bytes`; it splits larger responses to watchers.
 */
const REQUEST_OVERHEAD_BYTES = 512 * 1024;

/** The cluster and the member whose state is on disk. */
export interface MemberIdentity {
  readonly cluster: ClusterId;
  readonly member: MemberId;
}

export interface StateRestorerPorts {
  readonly logger: Logger;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly compactions: MemberStatePorts['compactions'];
  /** Hears of every change of a key, in whichever state is the member's. */
  readonly hub: WatchHub;
  readonly responses?: MemberStatePorts['responses'];
  readonly fatal: (error: unknown) => void;
}

/** Reads an opened state into memory; `former` is the state whose place it will take, if any. */
export type RestoreState = (opened: OpenState, former?: MemberState) => Promise<MemberState>;

/** Gives the function that reads states of this member into memory, as its options say. */
export function stateRestorer(
  options: MemberOptions,
  { cluster, member }: MemberIdentity,
  ports: StateRestorerPorts,
): RestoreState {
  const { scheduler } = ports;
  const tokens = new SimpleTokens({ ttlMs: options.authTokenTtlMs }, ports.clock);
  const stateOptions: MemberStateOptions = {
    ...options,
    cluster: { cluster, local: member, maxLearners: options.maxLearners },
    leaseTtlSMin: leaseTtlSMin(options),
  };
  return ({ backend, meta }, former) =>
    restoreMemberState(stateOptions, meta, {
      ...ports,
      backend,
      former,
      tokens,
      yieldTurn: () => new Promise((resolve) => scheduler.defer(resolve)),
      compactionPause: () =>
        new Promise((resolve) => scheduler.after(options.compactionSleepIntervalMs, resolve)),
    });
}

/** The watch hub of a member. It asks for the `term` with each response. */
export function watchHubOf(
  { maxRequestBytes }: MemberOptions,
  { cluster, member }: MemberIdentity,
  {
    term,
    ...ports
  }: { readonly term: () => Term } & Pick<WatchHubOptions, 'observer' | 'responses'>,
): WatchHub {
  return new WatchHub({
    // Without a spread: that takes V8 a microsecond, and there is a header for each response.
    header: () => ({ clusterId: cluster, memberId: member, raftTerm: term() }),
    fragmentBytesMin: maxRequestBytes + REQUEST_OVERHEAD_BYTES,
    ...ports,
  });
}
