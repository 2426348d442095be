/** Writes the beginning of a new member's log. */
import { utf8Bytes } from '../../base/utf8.ts';
import { type Entry, HardState } from '../../pb/index.ts';
import { bootstrapLog } from '../../raft/index.ts';
import { encodeBatch, type LogWriter } from '../../wal/index.ts';
import { type ClusterMember, hexId, memberJson } from '../cluster/member.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { BootstrapPlan } from './bootstrap-plan.ts';
import type { OpenedStorage } from './open-storage.ts';

/**
 * Resolves with the storage as it is when the beginning of the log is on disk: one entry for each
 * founder of a new cluster, none for a member that joins one. Rejects with SERVER_START_REFUSED
 * when the log was made for another member than planned, with WalError when it cannot be written.
 */
export function bootstrap(
  storage: OpenedStorage,
  plan: Pick<BootstrapPlan, 'member' | 'cluster' | 'founders'>,
  log: LogWriter,
): Promise<OpenedStorage> {
  const { member, cluster } = storage;
  if (plan.member !== member || plan.cluster !== cluster) {
    const text = `the WAL belongs to member ${hexId(member)} of cluster ${hexId(cluster)}, which does not match the --initial-cluster flags`;
    return Promise.reject(new ServerError('SERVER_START_REFUSED', text));
  }
  const { entries, hardState } = plan.founders === undefined ? JOINING : founding(plan.founders);
  return new Promise((resolve, reject) => {
    log.append(encodeBatch(entries, hardState), (error) => {
      if (error === undefined) resolve({ ...storage, entries, hardState });
      else reject(error);
    });
  });
}

interface LogBeginning {
  readonly entries: Entry[];
  readonly hardState: HardState;
}

/**
 * A member that joins writes its first hard state alone. With it the log is begun: later starts go
 * by the log, whatever the flags say of the initial cluster. Every cluster starts with term 1, in
 * which nobody has voted.
 */
const JOINING: LogBeginning = { entries: [], hardState: HardState.create({ term: 1 }) };

function founding(founders: readonly ClusterMember[]): LogBeginning {
  return bootstrapLog(
    founders.map((founder) => ({ id: founder.id, context: utf8Bytes(memberJson(founder)) })),
  );
}
