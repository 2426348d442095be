/**
 * Lets the target of a leadership transfer know that an operator requested it. The leader marks the
 * MsgTimeoutNow of such a transfer. Raft ignores the mark.
 */
import { equalBytes } from '../../../base/bytes.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { type Message, MessageType } from '../../../pb/index.ts';

/** On the wire, as the message's context. */
const REQUESTED = utf8Bytes('Requested');

const isTimeoutNow = ({ type }: Message): boolean => type === MessageType.MsgTimeoutNow;

export function markRequested(messages: readonly Message[]): readonly Message[] {
  if (!messages.some(isTimeoutNow)) return messages;
  return messages.map((one) => (isTimeoutNow(one) ? { ...one, context: REQUESTED } : one));
}

export function isRequested(message: Message): boolean {
  const { context } = message;
  return isTimeoutNow(message) && context !== undefined && equalBytes(context, REQUESTED);
}
