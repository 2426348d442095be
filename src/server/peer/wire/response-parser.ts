/**
 * Parses an HTTP/1.1 response on a connection that Node's client cannot serve. That client cannot
 * pipeline. For each read of a message stream, it would also allocate two buffers, and pass them
 * through two streams, which costs more than raft's work.
 */
import { PeerError } from '../peer-error.ts';

/** Node's limit for the headers of a response. */
export const HEAD_BYTES_MAX: number = 16 * 1024;
const CR = 0x0d;
const LF = 0x0a;

export interface ResponseHead {
  readonly status: number;
  /** By lower-case name. */
  readonly headers: Readonly<Record<string, string | undefined>>;
}

export interface ResponseListener {
  onHead(head: ResponseHead): void;
  /** `bytes` is valid only during the call. */
  onBody(bytes: Uint8Array): void;
}

/** `size` is the line before a chunk, and `chunk end` the empty line after it. */
type State = 'status' | 'headers' | 'size' | 'data' | 'chunk end' | 'complete';

export class ResponseParser {
  readonly #listener: ResponseListener;
  #state: State = 'status';
  #line = '';
  /** Bytes of lines since the last body byte. */
  #lineBytes = 0;
  #status = 0;
  #headers: Record<string, string | undefined> = {};
  /** Of the last header. */
  #name = '';
  #isChunked = false;
  /** The rest of the chunk or the body. Infinity for a body that lasts until the connection closes. */
  #dataBytes = 0;

  constructor(listener: ResponseListener) {
    this.#listener = listener;
  }

  get isComplete(): boolean {
    return this.#state === 'complete';
  }

  /** Whether the response is whole if the connection closes now. */
  get mayClose(): boolean {
    return this.isComplete || this.#dataBytes === Infinity;
  }

  /**
   * Parses `bytes` from `start` to `length`, or to the end of the response, and returns that position.
   * Throws PEER_MALFORMED, or what the listener throws.
   */
  parse(bytes: Uint8Array, length: number, start = 0): number {
    let at = start;
    while (at < length && !this.isComplete) {
      if (this.#state === 'data') {
        const count = Math.min(this.#dataBytes, length - at);
        this.#lineBytes = 0;
        this.#dataBytes -= count;
        if (this.#dataBytes === 0) this.#state = this.#isChunked ? 'chunk end' : 'complete';
        this.#listener.onBody(bytes.subarray(at, at + count));
        at += count;
      } else this.#addToLine(bytes[at++] as number);
    }
    return at;
  }

  #addToLine(byte: number): void {
    if (++this.#lineBytes > HEAD_BYTES_MAX) throw malformed('its headers are too long');
    if (byte === LF) this.#endLine();
    else if (byte !== CR) this.#line += String.fromCharCode(byte);
  }

  #endLine(): void {
    const line = this.#line;
    this.#line = '';
    if (this.#state === 'size') this.#beginData(chunkSize(line));
    else if (this.#state === 'chunk end') {
      if (line !== '') throw malformed('a chunk is longer than its size');
      this.#state = 'size';
    } else if (this.#state === 'status') this.#beginHead(line);
    else if (line === '') this.#endHead();
    else this.#addHeader(line);
  }

  /** A line that begins with white space continues the previous header. */
  #addHeader(line: string): void {
    const isFolded = line.startsWith(' ') || line.startsWith('\t');
    const colon = isFolded ? -1 : line.indexOf(':');
    if (!isFolded) this.#name = line.slice(0, Math.max(colon, 0)).toLowerCase();
    if (this.#name === '') throw malformed('a header has no name');
    const [earlier, value] = [this.#headers[this.#name], line.slice(colon + 1).trim()];
    if (!isFolded && this.#name === 'content-length' && (earlier ?? value) !== value)
      throw malformed('it has two different Content-Lengths');
    const isContinued = isFolded || (earlier !== undefined && this.#name === 'transfer-encoding');
    this.#headers[this.#name] = isContinued
      ? `${earlier}${isFolded ? '' : ','} ${value}`.trim()
      : value;
  }

  #beginHead(line: string): void {
    const status = /^HTTP\/1\.[01] (\d{3})\b/.exec(line)?.[1];
    if (status === undefined) throw malformed('it has no status line');
    this.#status = Number(status);
    this.#headers = {};
    this.#name = '';
    this.#state = 'headers';
  }

  #endHead(): void {
    const [status, headers] = [this.#status, this.#headers];
    this.#state = 'status';
    // The final response follows an informational one.
    if (status < 200) return;
    const length = headers['content-length'];
    this.#isChunked = isChunked(headers['transfer-encoding'] ?? '');
    if (status === 204 || status === 304) this.#beginData(0);
    else if (this.#isChunked) this.#state = 'size';
    else if (/^\d+$/.test(length ?? '0')) this.#beginData(Number(length ?? Infinity));
    else throw malformed('its Content-Length is not a number');
    this.#listener.onHead({ status, headers });
  }

  #beginData(bytes: number): void {
    this.#dataBytes = bytes;
    this.#state = bytes === 0 ? 'complete' : 'data';
  }
}

/** Throws for a coding that changes the body, which the request has not asked for. */
function isChunked(transferEncoding: string): boolean {
  const codings = transferEncoding
    .toLowerCase()
    .split(/[ \t,]+/)
    .filter((coding) => coding !== '' && coding !== 'identity')
    .join();
  if (codings === '' || codings === 'chunked') return codings !== '';
  throw malformed('its Transfer-Encoding is not supported');
}

/** Ignores chunk extensions. A loop, since `parseInt` calls into V8's runtime. */
function chunkSize(line: string): number {
  let size = 0;
  let at = 0;
  for (; at < line.length; at++) {
    const code = line.charCodeAt(at);
    const letter = (code | 0x20) - 0x61;
    if (code >= 0x30 && code <= 0x39) size = 16 * size + code - 0x30;
    else if (letter >= 0 && letter < 6) size = 16 * size + 10 + letter;
    else break;
  }
  const isDelimited = at === line.length || '; \t'.includes(line.charAt(at));
  if (at === 0 || !isDelimited || size > Number.MAX_SAFE_INTEGER)
    throw malformed('a chunk has an invalid size');
  return size;
}

function malformed(reason: string): PeerError {
  return new PeerError('PEER_MALFORMED', `invalid HTTP response: ${reason}`);
}
