/**
 * Sends what the streams of a connection have queued, under the peer's windows. Streams take turns:
 * at each turn one sends its headers, one DATA frame at most, and its end if nothing is left.
 */
import { assert } from '../base/assert.ts';
import {
  FRAME_HEADER_BYTES,
  FRAME_PAYLOAD_BYTES_MAX,
  FrameFlag,
  FrameType,
  WINDOW_BYTES_DEFAULT,
  WINDOW_BYTES_MAX,
  writeFrameHeader,
} from './frame.ts';
import type { ConnectionBudget } from './memory-budget.ts';
import type { OutputSlab } from './output-slab.ts';
import type { Stream } from './stream.ts';
import { StreamList } from './stream-list.ts';
import { SEND_BUFFER_BYTES } from './stream-port.ts';

/**
 * A header table size of 0, RFC 7541 section 4.2: what our header blocks need. It is told, before
 * anything else, to a peer that made its table smaller.
 */
const TABLE_SIZE_ZERO = 0x20;

export class SendQueue {
  /** Whether DATA was sent; the owner resets this. */
  hasSentData = false;
  /** The number of header blocks that were sent; the owner resets this. */
  sentBlocks = 0;
  readonly #held: ConnectionBudget;
  readonly #onSent: (stream: Stream) => void;
  /** Streams that may send now. */
  readonly #ready = new StreamList();
  /**
   * Streams that missed their turn because the connection's window was closed. They precede
   * `#ready`, so that the two lists are one round robin.
   */
  readonly #starved = new StreamList();
  /** Streams with `isFed`. */
  readonly #fed: Stream[] = [];
  #window: number = WINDOW_BYTES_DEFAULT;
  #tellsTableSize = false;

  /**
   * `onSent` is told when the answer of a stream, which it ended itself, has been written whole.
   */
  constructor(held: ConnectionBudget, onSent: (stream: Stream) => void) {
    this.#held = held;
    this.#onSent = onSent;
  }

  /** Whether some stream may send now. */
  get isReady(): boolean {
    return this.#next !== undefined;
  }

  /** To be called when something was queued on the stream, `bytes` of it body. */
  add(stream: Stream, bytes: number): void {
    this.#held.add(bytes, stream.isPaced);
    this.resume(stream);
    if (!stream.isFed) this.#fed.push(stream);
    stream.isFed = true;
  }

  /** To be called after each flush: what has to wait takes no more than twice what it counts for. */
  unpin(): void {
    for (let stream = this.#fed.pop(); stream !== undefined; stream = this.#fed.pop()) {
      stream.isFed = false;
      stream.body.unpin();
    }
  }

  /** To be called when the stream's own window has changed, or what it has to send. */
  resume(stream: Stream): void {
    const canSend = this.#canSend(stream);
    if (canSend && stream.list === undefined) this.#ready.add(stream);
    if (!canSend && stream.list !== undefined) stream.list.remove(stream);
  }

  /** Forgets what the stream had to send. */
  remove(stream: Stream): void {
    this.#held.release(stream.body.heldBytes, stream.isPaced);
    stream.body.clear();
    stream.list?.remove(stream);
  }

  /**
   * Lets `increment` more bytes go out on the connection; false when that is more than there can
   * be.
   */
  grow(increment: number): boolean {
    this.#window += increment;
    return this.#window <= WINDOW_BYTES_MAX;
  }

  /**
   * To be called when the peer keeps a smaller table than header blocks are made for by default.
   */
  onTableShrunk(): void {
    this.#tellsTableSize = true;
  }

  /** Lets streams send in turn until none can, `out` has `bytesMax` or its sink is full. */
  moveTo(out: OutputSlab, bytesMax: number): void {
    while (out.takesMore && out.size < bytesMax) {
      const stream = this.#next;
      if (stream === undefined) return;
      stream.list?.remove(stream);
      const list = this.#window === 0 ? this.#starved : this.#ready;
      this.#takeTurn(stream, out);
      if (!stream.isClosed && this.#canSend(stream)) list.add(stream);
      if (stream.isPaused && stream.body.length < SEND_BUFFER_BYTES) {
        stream.isPaused = false;
        stream.user?.onDrain();
      }
    }
  }

  checkInvariants(streams: Iterable<Stream>): void {
    this.#ready.checkInvariants();
    this.#starved.checkInvariants();
    assert(this.#window >= 0, 'send queue: more was sent than the connection takes');
    for (const stream of streams) {
      stream.body.checkInvariants();
      assert(stream.sendWindow <= WINDOW_BYTES_MAX, 'send queue: a window too large');
      const isQueued = stream.list !== undefined;
      assert(isQueued === this.#canSend(stream), 'send queue: a stream is in the wrong list');
    }
  }

  /**
   * The stream whose turn it is. However many are starved, the peer's window lets only so many of
   * them go on: a window that grows byte by byte costs no more for many streams than for one.
   */
  get #next(): Stream | undefined {
    return (this.#window > 0 ? this.#starved.first : undefined) ?? this.#ready.first;
  }

  /** Whether there is anything to send that the stream's own window allows. */
  #canSend(stream: Stream): boolean {
    if (stream.headers !== undefined) return true;
    return stream.body.length > 0 ? stream.sendWindow > 0 : stream.isAnswerEnded;
  }

  #takeTurn(stream: Stream, out: OutputSlab): void {
    const waiting = stream.body.length;
    const endsWithData = stream.isAnswerEnded && stream.trailers === undefined;
    let isEndSent = false;
    if (stream.headers !== undefined) {
      isEndSent = endsWithData && waiting === 0;
      this.#writeBlock(stream.id, stream.headers, isEndSent, out);
      stream.headers = undefined;
    }
    if (waiting > 0) {
      const count = this.#bucket(stream);
      if (count === 0) return;
      isEndSent = endsWithData && count === waiting;
      this.#writeData(stream, count, isEndSent, out);
      if (count < waiting) return;
    }
    if (!stream.isAnswerEnded) return;
    if (stream.trailers !== undefined) this.#writeBlock(stream.id, stream.trailers, true, out);
    else if (!isEndSent) this.#writeData(stream, 0, true, out);
    this.#onSent(stream);
  }

  #bucket(stream: Stream): number {
    const window = Math.min(stream.sendWindow, this.#window);
    return Math.max(0, Math.min(stream.body.length, window, FRAME_PAYLOAD_BYTES_MAX));
  }

  #writeData(stream: Stream, length: number, endsStream: boolean, out: OutputSlab): void {
    const at = out.take(FRAME_HEADER_BYTES + length);
    const flags = endsStream ? FrameFlag.END_STREAM : FrameFlag.NONE;
    writeFrameHeader(out.bytes, at, { length, type: FrameType.DATA, flags, streamId: stream.id });
    const { heldBytes } = stream.body;
    stream.body.moveTo(out.bytes, at + FRAME_HEADER_BYTES, length);
    stream.sendWindow -= length;
    this.#window -= length;
    this.#held.release(heldBytes - stream.body.heldBytes, stream.isPaced);
    stream.stalledTicks = 0;
    this.hasSentData = true;
  }

  #writeBlock(streamId: number, block: Uint8Array, endsStream: boolean, out: OutputSlab): void {
    const endStream = endsStream ? FrameFlag.END_STREAM : FrameFlag.NONE;
    this.sentBlocks++;
    if (this.#tellsTableSize || block.length > FRAME_PAYLOAD_BYTES_MAX) {
      this.#writeLongBlock(streamId, block, endStream, out);
      return;
    }
    const length = block.length;
    const at = out.take(FRAME_HEADER_BYTES + length);
    const flags = FrameFlag.END_HEADERS | endStream;
    writeFrameHeader(out.bytes, at, { length, type: FrameType.HEADERS, flags, streamId });
    out.bytes.set(block, at + FRAME_HEADER_BYTES);
  }

  /** Writes a block that takes several frames, or the first one after the peer's table shrank. */
  #writeLongBlock(streamId: number, block: Uint8Array, endStream: number, out: OutputSlab): void {
    const rest = this.#tellsTableSize ? Uint8Array.of(TABLE_SIZE_ZERO, ...block) : block;
    this.#tellsTableSize = false;
    for (let start = 0; start === 0 || start < rest.length; start += FRAME_PAYLOAD_BYTES_MAX) {
      const part = rest.subarray(start, start + FRAME_PAYLOAD_BYTES_MAX);
      const isLast = start + part.length === rest.length;
      const at = out.take(FRAME_HEADER_BYTES + part.length);
      writeFrameHeader(out.bytes, at, {
        length: part.length,
        type: start === 0 ? FrameType.HEADERS : FrameType.CONTINUATION,
        flags: (start === 0 ? endStream : 0) | (isLast ? FrameFlag.END_HEADERS : 0),
        streamId,
      });
      out.bytes.set(part, at + FRAME_HEADER_BYTES);
    }
  }
}
