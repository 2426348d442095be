/** Wires up the v2 store and its HTTP handlers for a member. */
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { rpcFailure } from '../../../member/api/rpc-errors.ts';
import type { Passwords } from '../../../member/authn/passwords.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import type { WatchHub } from '../../../mvcc/index.ts';
import { Replica, type Row } from '../../../v2/index.ts';
import { checkAuthNode } from '../auth-records.ts';
import { AuthHandler } from '../http/auth-handler.ts';
import { V2Callers } from '../http/caller.ts';
import { KeysHandler } from '../http/keys-handler.ts';
import { KEYS_DIRECTORY } from '../http/keys-json.ts';
import { MembersHandler } from '../http/members-handler.ts';
import { StatsHandler, type StatsPorts } from '../http/stats-handler.ts';
import { V2Api } from '../http/v2-api.ts';
import { ReplicatedTree } from '../replicated-tree.ts';
import { TreeAuth } from '../tree-auth.ts';
import { TreeImport } from '../tree-import.ts';

export interface V2Options {
  readonly member: MemberView &
    StatsPorts['member'] & {
      readonly hub: WatchHub;
      removeImportedV2Rows(rows: readonly Row[]): void;
    };
  readonly logger: Logger;
  /** v2 data that etcd left in this data directory. It is imported before requests are served. */
  readonly pendingV2Rows: readonly Row[];
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly peers: StatsPorts['peers'];
  readonly passwords: Passwords;
  /** Whether the common name of a client certificate authenticates a user. */
  readonly trustsCommonNames: boolean;
}

export interface OpenedV2 {
  readonly api: V2Api;
  readonly tree: Pick<ReplicatedTree, 'replica'>;
  stop(): void;
}

export function openV2(options: V2Options): OpenedV2 {
  const { member, clock, scheduler, logger, peers, passwords, pendingV2Rows } = options;
  const empty = (): Replica => new Replica([KEYS_DIRECTORY], checkAuthNode);
  const reportBug = (error: unknown): void => member.requestFailed(error);
  const settled = (): void => member.removeImportedV2Rows(pendingV2Rows);
  const pendingImport =
    pendingV2Rows.length === 0
      ? undefined
      : new TreeImport(pendingV2Rows, { member, scheduler, logger, settled });
  const tree = new ReplicatedTree({ member, clock, scheduler, logger, empty, pendingImport });
  tree.start();
  const failureText = (error: Error): string => rpcFailure(error).message;
  const auth = new TreeAuth({ tree, passwords });
  const callers = new V2Callers(auth, options);
  const stats = new StatsHandler({ member, peers, tree, clock, scheduler });
  const api = new V2Api({
    reportBug,
    keys: new KeysHandler({ tree, member, failureText, callers, reportBug }),
    members: new MembersHandler(member, callers, reportBug),
    auth: new AuthHandler({ auth, callers, reportBug, clusterId: member.cluster.id }),
    stats,
  });
  const stop = (): void => {
    stats.stop();
    tree.stop();
  };
  return { api, tree, stop };
}
