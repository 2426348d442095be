/**
 * Lets the target of a leadership transfer know who wanted it. A member marks the MsgTimeoutNow of
 * its own transfers, so that etcd's, which have no mark, count as an operator's. Raft ignores the mark.
 */
import { equalBytes } from '../../../base/bytes.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { type Message, MessageType } from '../../../pb/index.ts';

export type Initiator = 'operator' | 'member';

/** On the wire, as the message's context. */
const AUTOMATIC = utf8Bytes('Automatic');

const isTimeoutNow = ({ type }: Message): boolean => type === MessageType.MsgTimeoutNow;

export function markAutomatic(messages: readonly Message[]): readonly Message[] {
  if (!messages.some(isTimeoutNow)) return messages;
  return messages.map((one) => (isTimeoutNow(one) ? { ...one, context: AUTOMATIC } : one));
}

/** Undefined unless one of `messages` transfers leadership. */
export function initiatorOf(messages: readonly Message[]): Initiator | undefined {
  const message = messages.find(isTimeoutNow);
  if (message === undefined) return undefined;
  const { context } = message;
  return context !== undefined && equalBytes(context, AUTOMATIC) ? 'member' : 'operator';
}
