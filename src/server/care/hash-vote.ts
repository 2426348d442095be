/** Compares the states of all members at one revision, and finds the one that most voters have. */
import type { MemberId, Revision } from '../../base/ids.ts';
import { MvccError } from '../../mvcc/index.ts';
import type { AskPeers, PeerReply } from '../member/corruption/peer-hashes.ts';
import type { Member } from '../member/member.ts';

export interface HashVote {
  readonly revision: Revision;
  /** Of the members, this one too, that have hashed the same revisions. */
  readonly hashes: ReadonlyMap<MemberId, number>;
  /** Voters that have the same hash, if they are more than half of all voters; else nobody. */
  readonly majority: readonly MemberId[];
  /** All who have answered with another hash than a majority's. */
  readonly wrong: readonly MemberId[];
}

/** Undefined when the states cannot be compared just now, as during a compaction. */
export async function hashVote(member: Member, askPeers: AskPeers): Promise<HashVote | undefined> {
  const { store, cluster, clock } = member;
  const sinceMs = clock.monotonicMs();
  let own = await store.hashKv(0);
  if (own instanceof MvccError) return undefined;
  // A large state takes long, and the questions of all members may stand in line.
  const moreMs = 2 * cluster.members.length * (clock.monotonicMs() - sinceMs);
  const ask = (revision: Revision) => askPeers(cluster, revision, { moreMs });
  let replies = await ask(own.revision);
  if (replies.every(({ hash }) => hash === undefined)) {
    // A wrong state may have revisions that nobody else has.
    const reached = (await ask(0)).map(({ hash }) => hash?.currentRevision ?? Infinity);
    const revision = Math.min(own.revision, ...reached);
    [own, replies] = await Promise.all([store.hashKv(revision), ask(revision)]);
  }
  if (own instanceof MvccError || !own.isComparable || store !== member.store) return undefined;
  const hashes = new Map([
    [cluster.localId, own.hash],
    ...hashesFrom(own.compactRevision, replies),
  ]);
  const voters = cluster.members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  const having = (hash: number): MemberId[] => voters.filter((id) => hashes.get(id) === hash);
  const right = [...hashes.values()].find((hash) => having(hash).length > voters.length / 2);
  return {
    revision: own.revision,
    hashes,
    majority: right === undefined ? [] : having(right),
    wrong: right === undefined ? [] : [...hashes.keys()].filter((id) => hashes.get(id) !== right),
  };
}

function hashesFrom(compactRevision: number, replies: readonly PeerReply[]): [MemberId, number][] {
  return replies.flatMap(({ id, hash }) =>
    hash?.compactRevision === compactRevision ? [[id, hash.hash]] : [],
  );
}
