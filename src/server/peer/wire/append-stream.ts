/**
 * The codec of etcd's msgappv2 stream. In steady replication, each MsgApp starts where the previous
 * one ended. Both sides track that log position (term and index), so that only the entries
 * and the commit index need to be sent. A frame is one of these:
 *
 *     0                                                      heartbeat
 *     1 | count | count times (length | entry) | commit      entries after the position
 *     2 | length | message                                   any MsgApp; sets the position
 *
 * The frame type is one byte, and all other numbers are 64-bit big-endian. The initial position is
 * term 0, index 0.
 */
import { assert } from '../../../base/assert.ts';
import type { LogIndex, MemberId, Term } from '../../../base/ids.ts';
import { Entry, Message, MessageType, Writer } from '../../../pb/index.ts';
import { PeerError } from '../peer-error.ts';
import { ByteQueue } from './byte-queue.ts';
import type { FrameBuffer } from './frame-buffer.ts';
import { checkLength, decodeAs, FRAME_BYTES_MAX } from './message-bytes.ts';
import { takeMessage } from './message-stream.ts';
import type { StreamDecoder, StreamEncoder } from './stream-codec.ts';

/**
 * Maximum number of entries in a frame; a larger count closes the stream. Valid frames stay far
 * below it: a MsgApp has at most 1 MiB of entries, or a single larger one, and an entry takes at
 * least six bytes.
 */
export const FRAME_ENTRIES_MAX: number = 1 << 20;

const Kind = { heartbeat: 0, entries: 1, message: 2 } as const;
const U64_BYTES = 8;
const writer = new Writer();

/** The position of the last entry sent on this stream. The next MsgApp usually follows it. */
interface Position {
  term: Term;
  index: LogIndex;
}

export class AppendEncoder implements StreamEncoder {
  readonly #position: Position = { term: 0, index: 0 };

  encode(append: Message, to: FrameBuffer): void {
    assert(append.type === MessageType.MsgApp, 'the append stream must carry only MsgApp');
    if (this.#isContinuation(append)) {
      this.#encodeEntriesFrame(append, to);
    } else {
      to.byte(Kind.message);
      to.delimited(Message.encode(append));
      updatePosition(this.#position, append);
    }
  }

  heartbeat(to: FrameBuffer): void {
    to.byte(Kind.heartbeat);
  }

  #isContinuation({ index, logTerm, term }: Message): boolean {
    return index === this.#position.index && logTerm === this.#position.term && logTerm === term;
  }

  #encodeEntriesFrame({ entries, commit }: Message, to: FrameBuffer): void {
    to.byte(Kind.entries);
    to.u64(entries.length);
    writer.reset();
    // The writer fills its buffer from the end.
    for (let at = entries.length - 1; at >= 0; at--) {
      const mark = writer.length;
      Entry.write(entries[at] as Entry, writer);
      writer.u64Be(writer.length - mark);
    }
    to.raw(writer.view());
    to.u64(commit);
    this.#position.index += entries.length;
  }
}

/** An entries frame that has been only partly received. */
interface PartialFrame {
  readonly entries: Entry[];
  /** The total number of entries in the frame. */
  readonly count: number;
  /** The size of the entries received so far. */
  bytes: number;
}

export class AppendDecoder implements StreamDecoder {
  readonly #queue = new ByteQueue();
  readonly #local: MemberId;
  readonly #remote: MemberId;
  readonly #position: Position = { term: 0, index: 0 };
  #partial: PartialFrame | undefined;

  /** `remote` sends to `local`. Entries frames omit both IDs, so the decoder fills them in. */
  constructor(local: MemberId, remote: MemberId) {
    this.#local = local;
    this.#remote = remote;
  }

  decode(chunk: Uint8Array): Message[] {
    this.#queue.push(chunk);
    const messages: Message[] = [];
    for (;;) {
      const next =
        this.#partial === undefined
          ? this.#decodeFrame()
          : this.#continueEntriesFrame(this.#partial);
      if (next === 'incomplete') return messages;
      if (next !== 'continue') messages.push(next);
    }
  }

  #decodeFrame(): Message | 'continue' | 'incomplete' {
    const queue = this.#queue;
    if (queue.length === 0) return 'incomplete';
    const kind = queue.byteAt(0);
    switch (kind) {
      case Kind.heartbeat:
        queue.skip(1);
        return 'continue';
      case Kind.entries:
        return this.#beginEntriesFrame();
      case Kind.message:
        return this.#decodeMessageFrame();
      default:
        throw new PeerError('PEER_MALFORMED', `failed to parse type ${kind} in msgappv2 stream`);
    }
  }

  #beginEntriesFrame(): 'continue' | 'incomplete' {
    if (this.#queue.length < 1 + U64_BYTES) return 'incomplete';
    const count = this.#queue.u64At(1);
    if (count > FRAME_ENTRIES_MAX) {
      throw new PeerError(
        'PEER_TOO_LARGE',
        `a frame has ${count} entries; the limit is ${FRAME_ENTRIES_MAX}`,
      );
    }
    this.#queue.skip(1 + U64_BYTES);
    this.#partial = { entries: [], count, bytes: 0 };
    return 'continue';
  }

  #continueEntriesFrame(partial: PartialFrame): Message | 'incomplete' {
    const queue = this.#queue;
    this.#takeEntries(partial);
    if (partial.entries.length < partial.count || queue.length < U64_BYTES) return 'incomplete';
    const commit = saturated(queue.u64At(0));
    queue.skip(U64_BYTES);
    this.#partial = undefined;
    return this.#buildAppend(partial.entries, commit);
  }

  /** Decodes the entries that are complete. They share one buffer, which takes a single copy. */
  #takeEntries(partial: PartialFrame): void {
    const queue = this.#queue;
    const ends = this.#completeEntryEnds(partial);
    const batch = queue.take(ends.at(-1) ?? 0);
    let start = 0;
    for (const end of ends) {
      partial.entries.push(decodeAs(Entry, batch, start + U64_BYTES, end));
      start = end;
    }
    partial.bytes += start - ends.length * U64_BYTES;
    const hasNextLength = partial.entries.length < partial.count && queue.length >= U64_BYTES;
    if (hasNextLength) checkLength(partial.bytes + queue.u64At(0), FRAME_BYTES_MAX);
  }

  /**
   * The end offsets of the next entries in the queue, up to the first that is incomplete or exceeds
   * the frame size limit.
   */
  #completeEntryEnds({ entries, count, bytes }: PartialFrame): number[] {
    const queue = this.#queue;
    const ends: number[] = [];
    let end = 0;
    while (entries.length + ends.length < count && queue.length >= end + U64_BYTES) {
      const next = end + U64_BYTES + queue.u64At(end);
      const isAllowed = bytes + next - (ends.length + 1) * U64_BYTES <= FRAME_BYTES_MAX;
      if (!isAllowed || queue.length < next) break;
      ends.push(next);
      end = next;
    }
    return ends;
  }

  #buildAppend(entries: Entry[], commit: LogIndex): Message {
    const { term, index } = this.#position;
    this.#position.index = saturated(index + entries.length);
    return Message.create({
      type: MessageType.MsgApp,
      from: this.#remote,
      to: this.#local,
      term,
      logTerm: term,
      index,
      entries,
      commit,
    });
  }

  #decodeMessageFrame(): Message | 'incomplete' {
    const { length } = this.#queue;
    if (length < 1 + U64_BYTES) return 'incomplete';
    const bytes = this.#queue.u64At(1);
    checkLength(bytes);
    if (length < 1 + U64_BYTES + bytes) return 'incomplete';
    this.#queue.skip(1);
    const message = takeMessage(this.#queue);
    assert(message !== undefined, 'the queue must contain the whole message');
    updatePosition(this.#position, message);
    return message;
  }
}

/** Clamps a counter to 2^53 - 1, the largest safe integer. */
function saturated(value: number): LogIndex {
  return Math.min(value, Number.MAX_SAFE_INTEGER);
}

function updatePosition(position: Position, { term, index, entries }: Message): void {
  position.term = term;
  position.index = entries.at(-1)?.index ?? index;
}
