/**
 * Sits between a socket and Node's HTTP/2 session, and drops the frames of streams that have been reset.
 *
 * A server sends such frames until it has read the reset. nghttp2 counts each as a
 * "glitch", and closes the connection after about 1,000. Node has no option for that limit, and one
 * cancelled watch can exceed it.
 *
 * nghttp2 also closes the connection if input arrives while over 5,000 frames wait to be sent, as
 * after a burst of calls or resets. Input therefore waits until the session has written those.
 */
import type { OnReadOpts, Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { FRAME_HEADER_BYTES, FrameType, readU31, writeFrameHeader } from '../../http2/index.ts';

/** The session must send these. Without a dynamic table, no header block depends on a dropped one. */
export const FILTER_SETTINGS = { headerTableSize: 0 } as const;

const READ_BYTES = 256 * 1024;
/** Leaves room for the 1,000 acknowledgements that nghttp2 may add while it parses. */
const UNSENT_FRAMES_MAX = 4000;

type Callback = (error?: Error | null) => void;

export class LateFrameFilter extends Duplex {
  /** The IDs of the streams whose responses are passed on. */
  readonly openStreams: Set<number> = new Set();
  readonly socket: Socket;
  #readBuffer = Buffer.allocUnsafeSlow(READ_BYTES);
  /** The beginning of a frame header, from the previous read. */
  #partialHeader: Buffer | undefined;
  /** The bytes of the current frame that are still to come. */
  #frameBytesLeft = 0;
  #isDropping = false;
  #hasHeaderBlock = false;
  /** The flow-controlled bytes that have been dropped, and not yet returned to the server's window. */
  #owedBytes = 0;
  /** Whether input waits for the session's next write. */
  #awaitsWrite = false;

  /** `dial` must return a socket that is still connecting. */
  constructor(dial: (options: { onread: OnReadOpts }) => Socket, unsentFrames: () => number) {
    super();
    const socket = dial({
      onread: { buffer: () => this.#readBuffer, callback: (length) => this.#onRead(length) },
    });
    this.socket = socket;
    this.cork();
    socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => {
      socket.on('data', (bytes: Buffer) => {
        this.#awaitsWrite = unsentFrames() > UNSENT_FRAMES_MAX;
        if (this.#awaitsWrite) socket.pause().unshift(bytes);
        else this.#receive(bytes);
      });
      // Frames must wait unfiltered, since their stream may be reset meanwhile. An earlier pause would
      // stop the TLS handshake, for which the session's first write waits before the session resumes.
      this.on('pause', () => socket.pause()).on('resume', () => socket.resume());
      if (this.isPaused()) socket.pause();
      this.uncork();
    });
    socket.on('end', () => this.push(null));
    socket.on('error', (error) => this.destroy(error));
    socket.on('close', () => this.destroy());
  }

  override _read(): void {}

  /**
   * The session writes whole frames, so a frame of the filter may follow any write.
   *
   * The write completes without waiting for the socket. Input may wait for the session's next write, and
   * etcd stops reading while its own frames are unsent, so full buffers would block both sides for ever.
   * Flow control bounds the messages that wait in the socket's queue.
   */
  override _writev(chunks: { chunk: Buffer }[], callback: Callback): void {
    this.socket.write(Buffer.concat(chunks.map(({ chunk }) => chunk)));
    if (this.#awaitsWrite && !this.isPaused()) this.socket.resume();
    callback();
  }

  override _final(callback: Callback): void {
    this.socket.end(callback);
  }

  override _destroy(error: Error | null, callback: Callback): void {
    this.socket.destroy();
    callback(error);
  }

  /**
   * A new buffer for each read would cost a large response 40% more CPU time. The session copies
   * what it is given, so the buffer is replaced only if its bytes wait in a queue.
   */
  #onRead(length: number): boolean {
    const hasRoom = this.socket.push(this.#readBuffer.subarray(0, length));
    if (this.socket.readableLength + this.readableLength > 0)
      this.#readBuffer = Buffer.allocUnsafeSlow(READ_BYTES);
    return hasRoom;
  }

  #receive(input: Buffer): void {
    const bytes = this.#partialHeader ? Buffer.concat([this.#partialHeader, input]) : input;
    const kept: Buffer[] = [];
    let [keptFrom, at] = [0, 0];
    for (;;) {
      const step = Math.min(this.#frameBytesLeft, bytes.length - at);
      this.#frameBytesLeft -= step;
      at += step;
      if (this.#isDropping) keptFrom = at;
      if (bytes.length - at < FRAME_HEADER_BYTES) break;
      this.#beginFrame(bytes, at);
      if (this.#isDropping && at > keptFrom) kept.push(bytes.subarray(keptFrom, at));
    }
    this.#partialHeader = at < bytes.length ? Buffer.from(bytes.subarray(at)) : undefined;
    this.#returnWindow();
    const last = bytes.subarray(keptFrom, at);
    const output = kept.length === 0 ? last : Buffer.concat([...kept, last]);
    if (output.length > 0) this.push(output);
  }

  #beginFrame(bytes: Buffer, at: number): void {
    const length = bytes.readUIntBE(at, 3);
    const type = bytes[at + 3];
    this.#frameBytesLeft = FRAME_HEADER_BYTES + length;
    if (type === FrameType.CONTINUATION) return;
    // The first header block is needed: it sets the size of the dynamic table.
    const mayDrop = type === FrameType.DATA || (type === FrameType.HEADERS && this.#hasHeaderBlock);
    this.#hasHeaderBlock ||= type === FrameType.HEADERS;
    this.#isDropping = mayDrop && !this.openStreams.has(readU31(bytes, at + 5));
    if (this.#isDropping && type === FrameType.DATA) this.#owedBytes += length;
  }

  #returnWindow(): void {
    if (this.#owedBytes === 0 || !this.socket.writable) return;
    const frame = Buffer.alloc(FRAME_HEADER_BYTES + 4);
    writeFrameHeader(frame, 0, { length: 4, type: FrameType.WINDOW_UPDATE, flags: 0, streamId: 0 });
    frame.writeUInt32BE(this.#owedBytes, FRAME_HEADER_BYTES);
    this.#owedBytes = 0;
    this.socket.write(frame);
  }
}
