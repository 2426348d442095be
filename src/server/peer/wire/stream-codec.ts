/** The two kinds of streams between members, and the interfaces of their encoders and decoders. */
import type { Message } from '../../../pb/index.ts';
import type { FrameBuffer } from './frame-buffer.ts';

/** `msgapp` carries only MsgApp, in a compact encoding; `message` carries any type. */
export type StreamKind = 'msgapp' | 'message';

export const STREAM_KINDS: readonly StreamKind[] = ['msgapp', 'message'];

/** The names of the streams in etcd's log messages. */
export const STREAM_NAME: Readonly<Record<StreamKind, string>> = {
  msgapp: 'stream MsgApp v2',
  message: 'stream Message',
};

/** Encodes one stream from its start. It is stateful: a frame may depend on earlier frames. */
export interface StreamEncoder {
  encode(message: Message, to: FrameBuffer): void;
  heartbeat(to: FrameBuffer): void;
}

/** Decodes one stream from its start. */
export interface StreamDecoder {
  /**
   * Returns the messages that `chunk` completes, without empty link heartbeats. They do not share memory
   * with `chunk`. Throws {@link PeerError}, after which the stream must be closed.
   */
  decode(chunk: Uint8Array): Message[];
}
