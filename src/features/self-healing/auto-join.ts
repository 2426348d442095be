/**
 * `--auto-join-urls`: a member without data, which the running cluster does not list, has the leader
 * add it as a learner. This is the leader's side of the peer request `join`; `member/first-start/` sends it.
 *
 * Adding a learner changes no quorum and removes nothing. It does send all data to a new address,
 * so the leader accepts only URLs that its own flag lists.
 */
import { hexId } from '../../member/cluster/member.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { awaitReadIndex, reconfigure } from '../../member/runtime/tasks/async-calls.ts';
import { RepairError } from './repair-error.ts';

/**
 * Handles `join`, whose body is the requester's peer URLs, joined by commas. Resolves to the hex ID
 * of the new learner. Members join one at a time. Rejects with a RepairError, or as `member add`
 * does if a member has one of the URLs, or too few voters are connected.
 */
export async function addLearner(
  text: string,
  autoJoinUrls: readonly string[],
  { member, logger }: Pick<TaskPorts, 'member' | 'logger'>,
): Promise<string> {
  const { raft, reconfiguration } = member;
  const urls = [...new Set(text.split(','))];
  if (!raft.isLeader) throw new RepairError('it is not the leader');
  if (!urls.every((url) => autoJoinUrls.includes(url))) {
    throw new RepairError('its --auto-join-urls does not list these URLs');
  }
  await awaitReadIndex(member);
  // Reject before proposing: `--max-learners` is checked only at apply, so each retry of a waiting
  // member would add an entry to the raft log.
  if (member.cluster.members.some(({ isLearner }) => isLearner)) {
    throw new RepairError('another learner has not been promoted yet');
  }
  const learner = reconfiguration.newMember(urls, true);
  await reconfigure((done) => reconfiguration.add(learner, done));
  logger.info('added a learner that asked to join', {
    'member-id': hexId(learner.id),
    'peer-urls': urls,
  });
  return hexId(learner.id);
}
