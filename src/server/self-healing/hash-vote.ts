/** Collects the hashes and reports of all members at this member's revision. */
import { CodedError } from '../../base/coded-error.ts';
import type { LogIndex, MemberId, Revision } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { MvccError, type Store } from '../../mvcc/index.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { hexId } from '../cluster/member.ts';
import type { AskPeers, PeerReply } from '../member/corruption/peer-hashes.ts';
import { sleep } from '../member/tasks/async-calls.ts';
import type { CallPeer } from '../member/tasks/task-ports.ts';
import { type ReportOutcome, requestReport } from './member-report.ts';
import type { Provenance } from './provenance.ts';
import { type Ballot, countBallots, type Verdict } from './repair-decision.ts';

/** Followers apply an entry shortly after the leader: so often, and so long, they are waited for. */
const CATCH_UP_TRIES = 3;
const CATCH_UP_MS = 100;

export interface HashVotePorts {
  readonly askPeers: AskPeers;
  readonly callPeer: CallPeer;
  readonly provenance: Provenance;
  /** Mount points of this member's data. */
  readonly mountPoints: readonly string[];
  readonly scheduler: Scheduler;
}

export interface ComparedState {
  readonly store: Store;
  readonly cluster: Cluster;
  readonly appliedIndex: LogIndex;
  readonly clock: Clock;
}

export interface HashVote extends Verdict {
  readonly revision: Revision;
  readonly appliedIndex: LogIndex;
  /** Of the members, this one too, that have hashed the same revisions. */
  readonly hashes: ReadonlyMap<MemberId, number>;
}

/** Undefined when the states cannot be compared just now, as during a compaction. */
export async function holdHashVote(
  { store, cluster, appliedIndex, clock }: ComparedState,
  ports: HashVotePorts,
): Promise<HashVote | undefined> {
  const { askPeers, provenance, scheduler } = ports;
  const sinceMs = clock.monotonicMs();
  const revision = store.currentRevision;
  const hashed = await store.hashKv(revision);
  if (hashed instanceof MvccError || !hashed.isComparable) return undefined;
  // A large state takes long, and the requests of all members may queue up.
  const moreMs = 2 * cluster.members.length * (clock.monotonicMs() - sinceMs);
  let replies = await askPeers(cluster, revision, { moreMs });
  for (let tries = 0; tries < CATCH_UP_TRIES && replies.some(isBehind); tries++) {
    await sleep(scheduler, CATCH_UP_MS);
    const { id, localId } = cluster;
    const members = replies.filter(isBehind).flatMap((reply) => cluster.member(reply.id) ?? []);
    const again = await askPeers({ id, localId, members }, revision, { moreMs });
    replies = replies.map((reply) => again.find((one) => one.id === reply.id) ?? reply);
  }
  const ballots = await Promise.all(
    replies.map(async (reply): Promise<Ballot> => {
      const { id, hash } = reply;
      const report = await fetchReport(reply, cluster, ports);
      if (hash?.compactRevision === hashed.compactRevision) return { id, hash: hash.hash, report };
      // A lagging member in a dispute gets no snapshot, so it may never reach this revision.
      const isDisputed =
        typeof report === 'object' &&
        (!report.isTrusted || provenance.record.dissenters.includes(hexId(id)));
      const isPrefix =
        isDisputed && isBehind(reply)
          ? await compareAt(report.revision, id, { store, cluster, askPeers, moreMs })
          : undefined;
      return { id, hash: undefined, report, isPrefix };
    }),
  );
  const { history, copyIndex } = provenance.record;
  const { localId: id, members } = cluster;
  const own = { id, hash: hashed.hash, history, isCopy: copyIndex > 0, appliedIndex, revision };
  const voters = members.filter(({ isLearner }) => !isLearner).map((voter) => voter.id);
  const hashes = new Map<MemberId, number>();
  for (const one of [own, ...ballots]) if (one.hash !== undefined) hashes.set(one.id, one.hash);
  return { ...countBallots(own, ballots, voters), revision, appliedIndex, hashes };
}

/** Whether a peer has this member's hash at a revision; undefined if they cannot be compared. */
async function compareAt(
  revision: Revision,
  peer: MemberId,
  ports: Pick<ComparedState, 'store' | 'cluster'> & { askPeers: AskPeers; moreMs: number },
): Promise<boolean | undefined> {
  const { store, cluster, askPeers, moreMs } = ports;
  const members = cluster.members.filter(({ id }) => id === peer);
  const [own, [reply]] = await Promise.all([
    store.hashKv(revision),
    askPeers({ id: cluster.id, localId: cluster.localId, members }, revision, { moreMs }),
  ]);
  if (own instanceof MvccError || !own.isComparable) return undefined;
  return reply?.hash?.compactRevision === own.compactRevision
    ? reply.hash.hash === own.hash
    : undefined;
}

/** Asked after the hash, so that a state that became a copy meanwhile is reported as one. */
async function fetchReport(
  reply: PeerReply,
  cluster: Cluster,
  { callPeer, provenance, mountPoints }: HashVotePorts,
): Promise<ReportOutcome> {
  const peer = cluster.member(reply.id);
  if (peer === undefined || (reply.hash === undefined && !isBehind(reply))) return 'silent';
  const report = await requestReport(callPeer, peer, { id: hexId(cluster.localId), mountPoints });
  const theirs = typeof report === 'object' ? report.mountPoints[hexId(peer.id)] : undefined;
  if (theirs !== undefined) provenance.noteStarted(hexId(peer.id), theirs);
  return report;
}

function isBehind({ error }: PeerReply): boolean {
  if (!(error instanceof CodedError)) return false;
  return error.code === 'CORRUPTION_PEER_BEHIND' || error.code === 'MVCC_FUTURE_REVISION';
}

export function voteFields({ revision, hashes }: HashVote) {
  return {
    revision,
    hashes: Object.fromEntries([...hashes].map(([id, hash]) => [hexId(id), hash])),
  };
}
