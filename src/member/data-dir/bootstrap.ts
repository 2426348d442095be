/** Writes the initial entries and hard state of a new member's WAL. */
import { utf8Bytes } from '../../base/utf8.ts';
import { type Entry, HardState } from '../../pb/index.ts';
import { bootstrapLog } from '../../raft/index.ts';
import { encodeBatch, type LogWriter } from '../../wal/index.ts';
import { type ClusterMember, hexId, memberJson } from '../cluster/member.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { OpenedStorage, StorageIdentity } from './open-storage.ts';

/** The identity of a member without data, and how its raft log starts. */
export interface BootstrapPlan extends StorageIdentity {
  /** The initial members of a new cluster; undefined for an empty log, which the leader fills. */
  readonly initialMembers: readonly ClusterMember[] | undefined;
  /** The other members, to connect to before the raft log lists any. */
  readonly others: readonly ClusterMember[];
}

/**
 * Writes one entry per initial member of a new cluster, or none when joining, and resolves with the
 * updated storage once they are synced. Rejects with SERVER_START_REFUSED if the WAL belongs to
 * another member than planned, or with WalError if the write fails.
 */
export function bootstrap(
  storage: OpenedStorage,
  plan: Pick<BootstrapPlan, 'member' | 'cluster' | 'initialMembers'>,
  log: LogWriter,
): Promise<OpenedStorage> {
  const { member, cluster } = storage;
  if (plan.member !== member || plan.cluster !== cluster) {
    const text = `the WAL belongs to member ${hexId(member)} of cluster ${hexId(cluster)}, which does not match the --initial-cluster flags`;
    return Promise.reject(new ServerError('SERVER_START_REFUSED', text));
  }
  const { entries, hardState } =
    plan.initialMembers === undefined ? JOINING : newClusterLog(plan.initialMembers);
  return new Promise((resolve, reject) => {
    log.append(encodeBatch(entries, hardState), (error) => {
      if (error === undefined) resolve({ ...storage, entries, hardState });
      else reject(error);
    });
  });
}

interface InitialLog {
  readonly entries: Entry[];
  readonly hardState: HardState;
}

/**
 * A joining member writes only a hard state. That marks the WAL as bootstrapped, so later starts
 * ignore the --initial-cluster flags. Every cluster starts at term 1, in which no member votes.
 */
const JOINING: InitialLog = { entries: [], hardState: HardState.create({ term: 1 }) };

function newClusterLog(initialMembers: readonly ClusterMember[]): InitialLog {
  return bootstrapLog(
    initialMembers.map((initialMember) => ({
      id: initialMember.id,
      context: utf8Bytes(memberJson(initialMember)),
    })),
  );
}
