import { writeU32Be } from '../base/bytes.ts';

/** The prefix of a gRPC message: a compressed flag (1 byte) and the length (4 bytes). */
export const PREFIX_BYTES = 5;

/** The prefix for a message of `length` bytes. */
export function messagePrefix(flag: 0 | 1, length: number): Uint8Array {
  const prefix = new Uint8Array(PREFIX_BYTES);
  writePrefix(prefix, flag, length);
  return prefix;
}

/** The prefix and the message, in one buffer. */
export function framedMessage(flag: 0 | 1, message: Uint8Array): Uint8Array {
  const frame = new Uint8Array(PREFIX_BYTES + message.length);
  writePrefix(frame, flag, message.length);
  frame.set(message, PREFIX_BYTES);
  return frame;
}

function writePrefix(target: Uint8Array, flag: 0 | 1, length: number): void {
  target[0] = flag;
  writeU32Be(target, 1, length);
}
