/**
 * Sends the queued output of a connection's streams, subject to flow control. Streams are served
 * round robin: each sends its headers, at most one DATA frame, and END_STREAM if it is finished.
 */
import { assert } from '../base/assert.ts';
import { concatBytes } from '../base/bytes.ts';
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
 * A dynamic table size update to 0 (RFC 7541 section 4.2); the encoder needs no table. It is
 * prepended to the next header block after the peer reduces its table size.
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
  /** Streams with `needsUnpin` set. */
  readonly #toUnpin: Stream[] = [];
  #window: number = WINDOW_BYTES_DEFAULT;
  #needsTableSizeUpdate = false;

  /** `onSent` is called when a stream's complete response has been written. */
  constructor(held: ConnectionBudget, onSent: (stream: Stream) => void) {
    this.#held = held;
    this.#onSent = onSent;
  }

  /** Whether some stream may send now. */
  get isReady(): boolean {
    return this.#next !== undefined;
  }

  /** Call after queueing output on `stream`. `bytes` is the number of body bytes added. */
  add(stream: Stream, bytes: number): void {
    this.#held.add(bytes, stream.isPaced);
    this.resume(stream);
    if (!stream.needsUnpin) this.#toUnpin.push(stream);
    stream.needsUnpin = true;
  }

  /** Call after each flush, so that queued chunks retain at most twice their accounted size. */
  unpin(): void {
    for (let stream = this.#toUnpin.pop(); stream !== undefined; stream = this.#toUnpin.pop()) {
      stream.needsUnpin = false;
      stream.body.unpin();
    }
  }

  /** Reschedules `stream` after a change to its send window or its queued output. */
  resume(stream: Stream): void {
    const canSend = this.#canSend(stream);
    if (canSend && stream.list === undefined) this.#ready.add(stream);
    if (!canSend && stream.list !== undefined) stream.list.remove(stream);
  }

  /** Discards the stream's queued output. */
  remove(stream: Stream): void {
    this.#held.release(stream.body.heldBytes, stream.isPaced);
    stream.body.clear();
    stream.list?.remove(stream);
  }

  /** Increases the connection's send window. Returns false if it overflows. */
  grow(increment: number): boolean {
    this.#window += increment;
    return this.#window <= WINDOW_BYTES_MAX;
  }

  /** Call when the peer sets SETTINGS_HEADER_TABLE_SIZE below the default. */
  onTableShrunk(): void {
    this.#needsTableSizeUpdate = true;
  }

  /**
   * Writes frames round robin until no stream can send, `bytesMax` is reached or the sink is full.
   */
  moveTo(out: OutputSlab, bytesMax: number): void {
    while (out.isSinkWritable && out.size < bytesMax) {
      const stream = this.#next;
      if (stream === undefined) return;
      stream.list?.remove(stream);
      const list = this.#window === 0 ? this.#starved : this.#ready;
      this.#writeStream(stream, out);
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
    assert(this.#window >= 0, 'send queue: the connection window must not be negative');
    for (const stream of streams) {
      stream.body.checkInvariants();
      assert(
        stream.sendWindow <= WINDOW_BYTES_MAX,
        'send queue: a window must not exceed WINDOW_BYTES_MAX',
      );
      const isQueued = stream.list !== undefined;
      assert(
        isQueued === this.#canSend(stream),
        'send queue: exactly the streams that can send must be queued',
      );
    }
  }

  /**
   * The next stream to serve. Starved streams are visited only while the connection window is open,
   * so a tiny window update costs the same however many streams are waiting.
   */
  get #next(): Stream | undefined {
    return (this.#window > 0 ? this.#starved.first : undefined) ?? this.#ready.first;
  }

  /** Whether there is anything to send that the stream's own window allows. */
  #canSend(stream: Stream): boolean {
    if (stream.headers !== undefined) return true;
    return stream.body.length > 0 ? stream.sendWindow > 0 : stream.isResponseEnded;
  }

  #writeStream(stream: Stream, out: OutputSlab): void {
    const queuedBytes = stream.body.length;
    const endsWithData = stream.isResponseEnded && stream.trailers === undefined;
    let isEndSent = false;
    if (stream.headers !== undefined) {
      isEndSent = endsWithData && queuedBytes === 0;
      this.#writeBlock(stream.id, stream.headers, isEndSent, out);
      stream.headers = undefined;
    }
    if (queuedBytes > 0) {
      const count = this.#sendableBytes(stream);
      if (count === 0) return;
      isEndSent = endsWithData && count === queuedBytes;
      this.#writeData(stream, count, isEndSent, out);
      if (count < queuedBytes) return;
    }
    if (!stream.isResponseEnded) return;
    if (stream.trailers !== undefined) this.#writeBlock(stream.id, stream.trailers, true, out);
    else if (!isEndSent) this.#writeData(stream, 0, true, out);
    this.#onSent(stream);
  }

  #sendableBytes(stream: Stream): number {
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
    if (this.#needsTableSizeUpdate || block.length > FRAME_PAYLOAD_BYTES_MAX) {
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
    const rest = this.#needsTableSizeUpdate
      ? concatBytes([Uint8Array.of(TABLE_SIZE_ZERO), block])
      : block;
    this.#needsTableSizeUpdate = false;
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
