/** Messages that many calls send in a row: they are framed once, and queued as one piece. */
import { briefBytes } from '../base/byte-arena.ts';
import { readU32Be } from '../base/bytes.ts';
import { PREFIX_BYTES, writePrefix } from './message-prefix.ts';

const runs = new WeakMap<readonly Uint8Array[], MessageRun>();

export class MessageRun {
  /** The messages, each behind its prefix. */
  readonly frames: Uint8Array;
  readonly count: number;

  constructor(frames: Uint8Array, count: number) {
    this.frames = frames;
    this.count = count;
  }

  /** The same run for the same array, which must not change. */
  static of(messages: readonly Uint8Array[]): MessageRun {
    let run = runs.get(messages);
    if (run === undefined)
      runs.set(messages, (run = new MessageRun(framed(messages), messages.length)));
    return run;
  }

  /** Bytes of the messages without their prefixes. */
  get bytes(): number {
    return this.frames.length - this.count * PREFIX_BYTES;
  }

  *messages(): Iterable<Uint8Array> {
    for (let at = 0; at < this.frames.length; ) {
      const start = at + PREFIX_BYTES;
      at = start + readU32Be(this.frames, at + 1);
      yield this.frames.subarray(start, at);
    }
  }
}

function framed(messages: readonly Uint8Array[]): Uint8Array {
  const frames = briefBytes.take(
    messages.reduce((sum, { length }) => sum + PREFIX_BYTES + length, 0),
  );
  let at = 0;
  for (const message of messages) {
    writePrefix(frames, 0, message.length, at);
    frames.set(message, at + PREFIX_BYTES);
    at += PREFIX_BYTES + message.length;
  }
  return frames;
}
