/** Decodes messages of peers, and limits their length. */
import { Message, type MessageCodec, MessageType, Reader, WireError } from '../../../pb/index.ts';
import { PeerError } from '../peer-error.ts';

/**
 * Longest frame, as in etcd; a longer one ends its stream. Entries of an append usually have 1 MiB
 * together, but a single one may be as long as the sender's `--max-request-bytes` allows.
 */
export const FRAME_BYTES_MAX: number = 512 * 1024 * 1024;

/** Throws PEER_TOO_LARGE for a length above `bytesMax`. */
export function checkLength(length: number, bytesMax: number = FRAME_BYTES_MAX): void {
  if (length > bytesMax) {
    throw new PeerError(
      'PEER_TOO_LARGE',
      `a message of ${length} bytes exceeds the limit of ${bytesMax}`,
    );
  }
}

/** Decodes `bytes[start, end)`. The result keeps views of the bytes. Throws PEER_MALFORMED. */
export function decodeAs<T>(
  codec: MessageCodec<T>,
  bytes: Uint8Array,
  start = 0,
  end: number = bytes.length,
): T {
  try {
    return codec.decodeFrom(new Reader(bytes, start, end));
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new PeerError('PEER_MALFORMED', error.message, error);
  }
}

/** The heartbeat of a stream without traffic: a raft heartbeat from member 0 to member 0. */
export const LINK_HEARTBEAT: Message = Message.create({ type: MessageType.MsgHeartbeat });

export function isLinkHeartbeat({ type, from, to }: Message): boolean {
  return type === MessageType.MsgHeartbeat && from === 0n && to === 0n;
}
