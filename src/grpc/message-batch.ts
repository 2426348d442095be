import { readU32Be } from '../base/bytes.ts';
import { PREFIX_BYTES } from './message-prefix.ts';

/**
 * Consecutive messages that are sent to many calls. They are framed once, and queued as one chunk.
 */
export interface MessageBatch {
  /** The messages, each preceded by its 5-byte gRPC frame header. */
  readonly frames: Uint8Array;
  readonly count: number;
}

/** Yields each message without its frame header, as a view into `frames`. */
export function* messagesOf({ frames }: MessageBatch): Iterable<Uint8Array> {
  for (let at = 0; at < frames.length;) {
    const start = at + PREFIX_BYTES;
    at = start + readU32Be(frames, at + 1);
    yield frames.subarray(start, at);
  }
}
