/**
 * A bound proposal is a MsgProp with a term (decision 0025). It must reach only a process that has
 * the feature: etcd can panic at one.
 */
import type { IncomingMessage } from 'node:http';
import { type Message, MessageType } from '../../../pb/index.ts';

/** Announces the feature, in the request for a stream and in its response. */
export const FAILOVER_HEADER = 'X-Etcd-Ts-Failover';

/** Replaces `/raft` for bound proposals, since a POST may reach a later process than any stream. */
export const BOUND_PROPOSAL_PATH = '/etcd-ts/proposal';

export function announcesFailover({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return headers[FAILOVER_HEADER.toLowerCase()] === '1';
}

export function isBoundProposal({ type, term }: Message): boolean {
  return type === MessageType.MsgProp && term !== 0;
}
