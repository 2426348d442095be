import { type Chunks, joined, lengthOf, type MaybeChunked } from '../../base/chunks.ts';
import type { ClusterId, MemberId, Revision, Term } from '../../base/ids.ts';
import { type ResponseHeader, WatchResponse, Writer } from '../../pb/index.ts';
import { type EventBatch, writeEvents } from './event-batch.ts';
import type { Watcher } from './watcher.ts';

/** The part of a response's header that tells of the member: all but the revision. */
export interface MemberHeader {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly raftTerm: Term;
}

export interface ResponseEncoderOptions {
  /** Asked for each response. */
  readonly header: () => MemberHeader;
  /** A response of this many bytes or more is split for watchers that asked for fragments. */
  readonly fragmentBytesMin: number;
}

/** Responses in one piece, each behind the prefix that it has in a gRPC stream. */
export interface ResponseRun {
  readonly frames: Uint8Array;
  readonly count: number;
}

const writer = new Writer();

/** Encodes watch responses. Equal ones share their bytes: nobody may change them. */
export class ResponseEncoder {
  readonly #options: ResponseEncoderOptions;
  #lastHeader: ResponseHeader | undefined;

  constructor(options: ResponseEncoderOptions) {
    this.#options = options;
  }

  /** A response without events, stamped `revision`. */
  control(revision: Revision, fields: Partial<WatchResponse>): Uint8Array {
    const header = this.#header(revision);
    return WatchResponse.encode(WatchResponse.create({ ...fields, header }));
  }

  /** The events for the watcher: in one message, or in several fragments if it asked for them. */
  events(revision: Revision, watcher: Watcher, batch: EventBatch): MaybeChunked[] {
    const header = this.#header(revision);
    const whole = batch.response(header, watcher);
    const { id: watchId, options } = watcher;
    const { fragmentBytesMin } = this.#options;
    if (!options.isFragmented || batch.events.length < 2 || lengthOf(whole) < fragmentBytesMin) {
      return [whole];
    }
    const parts = fragments(whole, WatchResponse.create({ header, watchId }), fragmentBytesMin);
    return whole instanceof Uint8Array ? parts.map(joined) : parts;
  }

  /** A whole response for each batch, stamped with the revision of its events. */
  run({ id: watchId, options }: Watcher, batches: readonly EventBatch[]): ResponseRun {
    const { clusterId, memberId, raftTerm } = this.#options.header();
    const header = { clusterId, memberId, revision: 0, raftTerm };
    const head = WatchResponse.create({ header, watchId });
    writer.reset();
    for (let at = batches.length - 1; at >= 0; at--) {
      const batch = batches[at] as EventBatch;
      const mark = writer.length;
      writeEvents(writer, batch.events, options.withPrevKv);
      header.revision = batch.firstRevision;
      WatchResponse.write(head, writer);
      writer.grpcPrefix(mark);
    }
    return { frames: writer.finishBrief(), count: batches.length };
  }

  /** The header for `revision`: the same object as long as it says the same. */
  #header(revision: Revision): ResponseHeader {
    const { clusterId, memberId, raftTerm } = this.#options.header();
    const last = this.#lastHeader;
    if (last?.revision === revision && last.raftTerm === raftTerm) return last;
    this.#lastHeader = { clusterId, memberId, revision, raftTerm };
    return this.#lastHeader;
  }
}

/**
 * Splits `whole`, which is `head` and encoded events, into parts, all but the last marked: as many
 * events in each as keep it below `bytesMin`, but at least one.
 */
function fragments(whole: MaybeChunked, head: WatchResponse, bytesMin: number): Chunks[] {
  const lastHead = WatchResponse.encode(head);
  const markedHead = WatchResponse.encode({ ...head, fragment: true });
  const chunks = whole instanceof Uint8Array ? [whole.subarray(lastHead.length)] : whole.slice(1);
  const parts: Chunks[] = [];
  let events: Uint8Array[] = [];
  let bytes = 0;
  for (const chunk of chunks) {
    let from = 0;
    for (let at = 0, end = 0; at < chunk.length; bytes += end - at, at = end) {
      end = eventEnd(chunk, at);
      if (bytes === 0 || markedHead.length + bytes + end - at < bytesMin) continue;
      if (at > from) events.push(chunk.subarray(from, at));
      parts.push([markedHead, ...events]);
      [events, bytes, from] = [[], 0, at];
    }
    events.push(chunk.subarray(from));
  }
  return [...parts, [lastHead, ...events]];
}

/** The offset after the event at `start`: a tag of one byte, the length as a varint, the event. */
function eventEnd(response: Uint8Array, start: number): number {
  let length = 0;
  for (let at = start + 1, shift = 0; ; at++, shift += 7) {
    const byte = response[at] as number;
    length |= (byte & 0x7f) << shift;
    if (byte < 0x80) return at + 1 + length;
  }
}
