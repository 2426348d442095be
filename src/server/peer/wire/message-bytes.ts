/** Decodes messages from peers, and enforces their size limit. */
import { Message, type MessageCodec, MessageType, Reader, WireError } from '../../../pb/index.ts';
import { PeerError } from '../peer-error.ts';

/**
 * Maximum frame size, as in etcd; a larger frame closes the stream. The entries of a MsgApp usually
 * total at most 1 MiB, but a single entry can be as large as the sender's `--max-request-bytes`.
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

/** Keeps an idle stream alive, as in etcd: a MsgHeartbeat from member 0 to member 0. */
export const LINK_HEARTBEAT: Message = Message.create({ type: MessageType.MsgHeartbeat });

export function isLinkHeartbeat({ type, from, to }: Message): boolean {
  return type === MessageType.MsgHeartbeat && from === 0n && to === 0n;
}
