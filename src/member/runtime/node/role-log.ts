/** Logs a change of this member's role or leader. */
import type { MemberId, Term } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { NO_MEMBER, type SoftState } from '../../../raft/index.ts';
import { hexId } from '../../cluster/member.ts';

/** `previous` is the previous leader, or 0. A leader change also logs etcd's `raft.node` line. */
export function logRoleChange(
  logger: Logger,
  { id, term, role, leader }: SoftState & { readonly id: MemberId; readonly term: Term },
  previous: MemberId,
): void {
  const [self, next, last] = [id, leader, previous].map(hexId);
  logger.info('raft role changed', { 'local-member-id': self, role, leader: next, term });
  if (leader === previous) return;
  const change =
    (leader === NO_MEMBER && `lost leader ${last}`) ||
    (previous === NO_MEMBER && `elected leader ${next}`) ||
    `changed leader from ${last} to ${next}`;
  logger.info(`raft.node: ${self} ${change} at term ${term}`);
}
