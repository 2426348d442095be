import { readU32Be } from '../base/bytes.ts';
import { PREFIX_BYTES } from './message-prefix.ts';

/** Messages that many calls send in a row: they are framed once, and queued as one piece. */
export interface MessageBatch {
  /** The messages, each behind its prefix. */
  readonly frames: Uint8Array;
  readonly count: number;
}

export function* messagesOf({ frames }: MessageBatch): Iterable<Uint8Array> {
  for (let at = 0; at < frames.length; ) {
    const start = at + PREFIX_BYTES;
    at = start + readU32Be(frames, at + 1);
    yield frames.subarray(start, at);
  }
}
