/**
 * The leader's part in a rejoin: it removes a member that has lost its data, and adds a new one at the
 * same URLs, so no data goes anywhere where it did not go before.
 */
import { hexId } from '../cluster/member.ts';
import { replacementRefusal } from '../cluster/quorum-rules.ts';
import { awaitReadIndex, reconfigure, sleep } from '../member/tasks/async-calls.ts';
import type { TaskPorts } from '../member/tasks/task-ports.ts';
import { type Provenance, parseLike } from './provenance.ts';
import { RepairError } from './repair-error.ts';

/** Enough for an election between the two changes. */
const TRIES = 15;
const TRY_MS = 1000;

/** The peer request `rejoin`. Earlier versions send and accept only the URLs, as plain text. */
export interface RejoinRequest {
  readonly urls: string;
  /** Hex ID of the member that has lost its data. */
  readonly id: string;
}

/** Resolves to the ID that the member at the URLs of the request is to start with. */
export async function readmit(
  text: string,
  { member, peers, provenance, scheduler, logger }: TaskPorts & { provenance: Provenance },
): Promise<string> {
  const { raft, reconfiguration, clock } = member;
  const request = parseLike<RejoinRequest>({ urls: '', id: '' }, text);
  const urls = request?.urls ?? text;
  if (!raft.isLeader) throw refused(raft.leader === 0n ? 'it knows no leader' : 'it does not lead');
  await awaitReadIndex(member);
  const former = member.cluster.members.find(({ peerURLs }) => peerURLs.join() === urls);
  if (former === undefined) throw refused('no member has these URLs; run etcdctl member add');
  const hasStarted =
    former.name !== '' ||
    (raft.matchOf(former.id) ?? 0) > 0 ||
    provenance.record.mountPoints[hexId(former.id)] !== undefined;
  if (!hasStarted) return hexId(former.id);
  // A delayed request must not remove the member that an earlier one added.
  if (request !== undefined && request.id !== hexId(former.id))
    throw refused(`member ${request.id} has already been replaced`);
  const refusal = replacementRefusal(former, {
    cluster: member.cluster,
    peers,
    nowMs: clock.monotonicMs(),
  });
  if (refusal !== undefined) throw refused(refusal);
  const next = reconfiguration.newMember(former.peerURLs, former.isLearner);
  const step = (): Promise<void> =>
    reconfigure((done) =>
      member.cluster.isRemoved(former.id)
        ? reconfiguration.add(next, done)
        : reconfiguration.remove(former.id, done),
    );
  // Nobody else knows the URLs once they are removed, so this member keeps at it, as a follower too.
  for (let triesLeft = TRIES; member.cluster.member(next.id) === undefined; triesLeft--) {
    await step().catch((error: unknown) => {
      if (triesLeft <= 0) throw error;
      return sleep(scheduler, TRY_MS);
    });
  }
  const fields = {
    name: former.name,
    'former-member-id': hexId(former.id),
    'member-id': hexId(next.id),
  };
  logger.warn('replaced a member, since it has lost its data', fields);
  return hexId(next.id);
}

function refused(reason: string): RepairError {
  return new RepairError('REPAIR_REJECTED', reason);
}
