/** The codec of the stream for all message types. Each message has a 64-bit length prefix. */
import { briefBytes } from '../../../base/byte-arena.ts';
import { Message, MessageType, Writer } from '../../../pb/index.ts';
import { ByteQueue } from './byte-queue.ts';
import type { FrameBuffer } from './frame-buffer.ts';
import { checkLength, decodeAs, isLinkHeartbeat, LINK_HEARTBEAT } from './message-bytes.ts';
import type { StreamDecoder, StreamEncoder } from './stream-codec.ts';

const LENGTH_BYTES = 8;

const writer = new Writer();

export const messageEncoder: StreamEncoder = {
  encode(message: Message, to: FrameBuffer): void {
    writer.reset();
    Message.write(message, writer);
    to.delimited(writer.view());
  },
  heartbeat(to: FrameBuffer): void {
    to.delimited(Message.encode(LINK_HEARTBEAT));
  },
};

export class MessageDecoder implements StreamDecoder {
  readonly #queue = new ByteQueue();

  decode(chunk: Uint8Array): Message[] {
    this.#queue.push(chunk);
    const messages: Message[] = [];
    for (let m = takeMessage(this.#queue); m !== undefined; m = takeMessage(this.#queue)) {
      if (!isLinkHeartbeat(m) || m.term !== 0) messages.push(m);
    }
    return messages;
  }
}

/**
 * Removes and decodes the first message in the queue; undefined while it is incomplete. Throws
 * PEER_TOO_LARGE or PEER_MALFORMED.
 */
export function takeMessage(queue: ByteQueue, bytesMax?: number): Message | undefined {
  if (queue.length < LENGTH_BYTES) return undefined;
  const length = queue.u64At(0);
  checkLength(length, bytesMax);
  if (queue.length < LENGTH_BYTES + length) return undefined;
  queue.skip(LENGTH_BYTES);
  // Every encoder begins with the type. Heartbeats between rare entries would stay in memory with them.
  const type = length < 2 ? undefined : queue.byteAt(1);
  const isLasting = type === MessageType.MsgProp || type === MessageType.MsgApp;
  return decodeAs(Message, queue.take(length, isLasting ? undefined : briefBytes));
}
