/** Reassembles and decodes HEADERS and CONTINUATION frames: request headers and trailers. */
import { assert } from '../base/assert.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import { ErrorCode } from './error-code.ts';
import type { FloodGuard } from './flood-guard.ts';
import { type Frame, FrameFlag, readU31 } from './frame.ts';
import { HeaderBlockCache } from './header-block-cache.ts';
import { encodeHeaderBlock, type HeaderField, HpackDecoder } from './hpack/index.ts';
import { Http2Error } from './http2-error.ts';
import { areTrailers, CheckedRequest, checkRequest } from './request-head.ts';
import { HEADER_LIST_BYTES_MAX } from './settings.ts';
import type { Stream } from './stream.ts';
import type { StreamAcceptor } from './stream-port.ts';
import { HELD_BYTES_PER_STREAM, type StreamTable } from './stream-table.ts';

/** A longer encoded header block closes the connection with ENHANCE_YOUR_CALM. */
export const HEADER_BLOCK_BYTES_MAX = 262_144;
/** More CONTINUATION frames in one block close the connection with ENHANCE_YOUR_CALM. */
export const CONTINUATION_FRAMES_MAX = 64;
/**
 * What a request above {@link HEADER_LIST_BYTES_MAX} costs in the flood guard. Its block can take
 * longer to decode than one token takes to refill, so at one token each a flood would never empty
 * the bucket.
 */
const TOO_LARGE_TOKENS = 100;

const PRIORITY_BYTES = 5;
const FIELDS_TOO_LARGE = encodeHeaderBlock([[':status', '431']]);

export interface HeaderReceiverOptions {
  readonly table: StreamTable;
  readonly guard: FloodGuard;
  readonly acceptor: StreamAcceptor;
  /** The maximum number of concurrent streams. */
  readonly streamsMax: number;
}

export class HeaderReceiver {
  readonly #table: StreamTable;
  readonly #guard: FloodGuard;
  readonly #acceptor: StreamAcceptor;
  readonly #streamsMax: number;
  readonly #decoder = new HpackDecoder({ listBytesMax: HEADER_LIST_BYTES_MAX });
  readonly #cache = new HeaderBlockCache();
  /** Set once the final GOAWAY is queued. */
  rejectsNewStreams = false;

  /** The stream whose header block awaits CONTINUATION frames; 0 if none. */
  #openId = 0;
  #openEndsStream = false;
  /** The fragments received so far: `#block[0, #blockLength)`. */
  #block: Uint8Array = EMPTY_BYTES;
  #blockLength = 0;
  #continuations = 0;
  #blocksOpened = 0;

  constructor(options: HeaderReceiverOptions) {
    this.#table = options.table;
    this.#guard = options.guard;
    this.#acceptor = options.acceptor;
    this.#streamsMax = options.streamsMax;
  }

  /** Sequence number of the partly received header block; 0 if there is none. */
  get unfinished(): number {
    return this.#openId === 0 ? 0 : this.#blocksOpened;
  }

  onHeaders(frame: Frame): void {
    const { streamId } = frame;
    if ((streamId & 1) === 0) throw new Http2Error('PROTOCOL_ERROR', 'HEADERS on an even stream');
    const dependency = stripPadding(frame);
    const endsStream = (frame.flags & FrameFlag.END_STREAM) !== 0;
    if (dependency === streamId)
      throw new Http2Error('PROTOCOL_ERROR', 'a stream depends on itself');
    if ((frame.flags & FrameFlag.END_HEADERS) !== 0) {
      this.#onBlock(frame, endsStream);
      return;
    }
    this.#openId = streamId;
    this.#openEndsStream = endsStream;
    this.#blocksOpened++;
    this.#addToBlock(frame);
  }

  onContinuation(frame: Frame): void {
    if (this.#openId === 0 || frame.streamId !== this.#openId) {
      throw new Http2Error('PROTOCOL_ERROR', 'CONTINUATION without a header block');
    }
    if (++this.#continuations > CONTINUATION_FRAMES_MAX) {
      throw new Http2Error('ENHANCE_YOUR_CALM', 'too many: CONTINUATION');
    }
    this.#addToBlock(frame);
    if ((frame.flags & FrameFlag.END_HEADERS) === 0) return;
    frame.bytes = this.#block;
    frame.start = 0;
    frame.end = this.#blockLength;
    this.#openId = 0;
    this.#block = EMPTY_BYTES;
    this.#blockLength = 0;
    this.#continuations = 0;
    this.#onBlock(frame, this.#openEndsStream);
  }

  checkInvariants(): void {
    this.#decoder.checkInvariants();
    assert(
      this.#blockLength <= HEADER_BLOCK_BYTES_MAX,
      'headers: a block must not exceed HEADER_BLOCK_BYTES_MAX',
    );
    assert(
      this.#openId !== 0 || this.#block === EMPTY_BYTES,
      'headers: a completed block must be released',
    );
    assert(
      this.#table.size <= this.#streamsMax,
      'headers: open streams must not exceed streamsMax',
    );
  }

  #addToBlock(frame: Frame): void {
    const length = this.#blockLength + frame.end - frame.start;
    if (length > HEADER_BLOCK_BYTES_MAX) {
      throw new Http2Error('ENHANCE_YOUR_CALM', 'header block too long');
    }
    if (length > this.#block.length) {
      const larger = new Uint8Array(Math.min(2 * length, HEADER_BLOCK_BYTES_MAX));
      larger.set(this.#block.subarray(0, this.#blockLength));
      this.#block = larger;
    }
    this.#block.set(frame.bytes.subarray(frame.start, frame.end), this.#blockLength);
    this.#blockLength = length;
  }

  /** Handles a whole block, which is the payload of `frame`. */
  #onBlock(frame: Frame, endsStream: boolean): void {
    const { streamId } = frame;
    const cached = this.#table.isIdle(streamId) ? this.#cache.find(frame) : undefined;
    if (cached !== undefined) {
      this.#onRequest(streamId, endsStream, cached);
      return;
    }
    const tableChanges = this.#decoder.tableChanges;
    // Decode even a block that will be rejected, to keep the HPACK dynamic table in sync.
    const fields: HeaderField[] = [];
    const isWithinLimit = this.#decoder.decode(frame.bytes, frame.start, frame.end, fields);
    const isTableUnchanged = this.#decoder.tableChanges === tableChanges;
    if (!isTableUnchanged) this.#cache.clear();
    const stream = this.#table.get(streamId);
    if (stream !== undefined) {
      const violation = trailersViolation(stream, endsStream, isWithinLimit ? fields : undefined);
      if (violation === undefined) this.#table.endRequest(stream);
      else this.#table.failStream(stream, violation);
    } else if (this.#table.isIdle(streamId)) {
      const head = isWithinLimit ? checkRequest(fields) : 'too large';
      if (isTableUnchanged && head instanceof CheckedRequest) this.#cache.add(frame, head);
      this.#onRequest(streamId, endsStream, head);
    } else {
      this.#onClosedStream(streamId);
    }
  }

  /** Rejects a request or opens its stream. `head` is undefined if the request is malformed. */
  #onRequest(
    streamId: number,
    endsStream: boolean,
    head: CheckedRequest | 'too large' | undefined,
  ): void {
    this.#table.use(streamId);
    if (this.#mustReject()) this.#table.reject(streamId, ErrorCode.REFUSED_STREAM, endsStream);
    else if (head === 'too large') this.#respondTooLarge(streamId, endsStream);
    else this.#openRequest(streamId, endsStream, head);
  }

  #mustReject(): boolean {
    return (
      this.rejectsNewStreams ||
      this.#table.size >= this.#streamsMax ||
      !this.#table.held.hasRoom(HELD_BYTES_PER_STREAM)
    );
  }

  #openRequest(streamId: number, endsStream: boolean, request: CheckedRequest | undefined): void {
    if (request === undefined || (endsStream && request.contentLength > 0)) {
      this.#table.reject(streamId, ErrorCode.PROTOCOL_ERROR, endsStream);
      return;
    }
    const stream = this.#table.open(streamId, request.bytes);
    stream.bodyBytesLeft = request.contentLength;
    const user = this.#acceptor.accept(stream, request, endsStream);
    if (stream.isClosed) return;
    if (!stream.isResponseEnded) stream.user = user;
    if (endsStream) this.#table.endRequest(stream);
  }

  #respondTooLarge(streamId: number, endsStream: boolean): void {
    this.#guard.count('badRequests', TOO_LARGE_TOKENS);
    const stream = this.#table.open(streamId, 0);
    stream.isRequestEnded = endsStream;
    stream.endWithTrailers(FIELDS_TOO_LARGE);
  }

  #onClosedStream(streamId: number): void {
    if (this.#table.wasResetLocally(streamId)) {
      this.#guard.count('ignored');
    } else if (this.#table.wasSkipped(streamId)) {
      throw new Http2Error('PROTOCOL_ERROR', 'stream IDs must increase');
    } else {
      throw new Http2Error('STREAM_CLOSED', 'HEADERS on a closed stream');
    }
  }
}

/** Takes padding and priority off the frame; returns the stream it depends on, or -1. */
function stripPadding(frame: Frame): number {
  const isPadded = (frame.flags & FrameFlag.PADDED) !== 0;
  const hasPriority = (frame.flags & FrameFlag.PRIORITY) !== 0;
  const bytesMin = (isPadded ? 1 : 0) + (hasPriority ? PRIORITY_BYTES : 0);
  if (frame.end - frame.start < bytesMin) throw new Http2Error('FRAME_SIZE_ERROR', 'HEADERS');
  const padding = isPadded ? (frame.bytes[frame.start] as number) : 0;
  if (isPadded) frame.start++;
  const dependency = hasPriority ? readU31(frame.bytes, frame.start) : -1;
  if (hasPriority) frame.start += PRIORITY_BYTES;
  frame.end -= padding;
  if (frame.end < frame.start) throw new Http2Error('PROTOCOL_ERROR', 'padding too long');
  return dependency;
}

/** The stream error for invalid trailers, if any. `fields` is undefined if they are too large. */
function trailersViolation(
  stream: Stream,
  endsStream: boolean,
  fields: readonly HeaderField[] | undefined,
): ErrorCode | undefined {
  if (stream.isRequestEnded) return ErrorCode.STREAM_CLOSED;
  if (!endsStream) return ErrorCode.PROTOCOL_ERROR;
  if (fields === undefined) return ErrorCode.ENHANCE_YOUR_CALM;
  return areTrailers(fields) ? undefined : ErrorCode.PROTOCOL_ERROR;
}
