/**
 * The leader's side of the peer request `rejoin`: it removes a member that has lost its data, and
 * adds a new member with the same peer URLs. `member/first-start/` is the requester's side.
 *
 * The URLs come from the membership, never from the request, so the request cannot direct data to a
 * new address. A voter is replaced by a voter, not by a learner: the old member was not voting
 * either, so the quorum ends up as it was.
 */

import { parseLike } from '../../base/parse-like.ts';
import { retry } from '../../base/retry.ts';
import { hexId } from '../../member/cluster/member.ts';
import { replacementBlocker } from '../../member/cluster/quorum-rules.ts';
import type { RejoinRequest } from '../../member/first-start/first-start.ts';
import type { Provenance } from '../../member/runtime/divergence/provenance.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { awaitReadIndex, reconfigure, sleep } from '../../member/runtime/tasks/async-calls.ts';
import { RepairError } from './repair-error.ts';

/**
 * Retries of the two configuration changes, {@link TRY_MS} apart: enough to outlast an election.
 */
const TRIES = 15;
const TRY_MS = 1000;

/**
 * Handles `rejoin`, and resolves to the hex ID that the requester is to start with.
 *
 * A member that has never started keeps its ID, which makes a repeated request harmless. Any other
 * member is removed only if all of these hold; otherwise this rejects with a RepairError:
 *
 * - this member has been the leader since the request arrived;
 * - a member has exactly the requested URLs, and the requested ID;
 * - that member is not connected to the leader;
 * - a quorum of voters is healthy without it.
 *
 * Also rejects if the ReadIndex fails, or a configuration change keeps failing. If the member was
 * removed by then, the operator has to run `etcdctl member add`.
 */
export async function readmit(
  text: string,
  { member, peers, provenance, scheduler, logger }: TaskPorts & { provenance: Provenance },
): Promise<string> {
  const { raft, reconfiguration, clock } = member;
  const request = parseLike<RejoinRequest>({ urls: '', id: '' }, text);
  if (request === undefined)
    throw new RepairError('the request names no member ID; upgrade the member that sent it');
  if (!raft.isLeader)
    throw new RepairError(raft.leader === 0n ? 'it has no leader' : 'it is not the leader');
  // Confirms the leadership, and that all committed membership changes are applied here.
  const { term } = raft;
  await awaitReadIndex(member);
  // The ReadIndex may have waited through a loss of quorum. The request is then stale: the
  // requester may have recovered its data since.
  if (raft.term !== term) throw new RepairError('it lost its leadership while the request waited');
  const old = member.cluster.members.find(({ peerURLs }) => peerURLs.join() === request.urls);
  if (old === undefined)
    throw new RepairError('no member has these peer URLs; run etcdctl member add');
  // An initial member has a name from the bootstrap on, so it always counts as started.
  const hasStarted =
    old.name !== '' ||
    (raft.matchOf(old.id) ?? 0) > 0 ||
    provenance.record.mountPoints[hexId(old.id)] !== undefined;
  if (!hasStarted) return hexId(old.id);
  // A delayed duplicate must not remove the replacement that an earlier `rejoin` added.
  if (request.id !== hexId(old.id))
    throw new RepairError(`member ${request.id} has already been replaced`);
  const blocker = replacementBlocker(old, {
    cluster: member.cluster,
    peers,
    keepsUp: (id) => member.health.keepsUp(id),
    nowMs: clock.monotonicMs(),
  });
  if (blocker !== undefined) throw new RepairError(blocker);
  const next = reconfiguration.newMember(old.peerURLs, old.isLearner);
  const finish = async (): Promise<void> => {
    while (member.cluster.member(next.id) === undefined) {
      await reconfigure((done) =>
        member.cluster.isRemoved(old.id)
          ? reconfiguration.add(next, done)
          : reconfiguration.remove(old.id, done),
      );
    }
  };
  // After the removal no membership lists the URLs, so no other member could finish the job. This
  // member keeps trying even if it loses the leadership: a follower forwards its proposals.
  await retry(finish, {
    pause: (ms) => sleep(scheduler, ms),
    delayMs: (_error, failures) => (failures <= TRIES ? TRY_MS : undefined),
  });
  const fields = {
    name: old.name,
    'former-member-id': hexId(old.id),
    'member-id': hexId(next.id),
  };
  logger.warn('replaced a member that lost its data', fields);
  return hexId(next.id);
}
