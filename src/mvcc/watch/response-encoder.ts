import { ChunkCutter, lengthOf } from '../../base/chunks.ts';
import type { ClusterId, MemberId, Revision, Term } from '../../base/ids.ts';
import { joinUnspooled, type Part, type SpoolableMessage } from '../../base/spool.ts';
import { type ResponseHeader, WatchResponse, Writer } from '../../pb/index.ts';
import { EncodedEvents } from './encoded-events.ts';
import { type EventBatch, eventLengths, writeEvents } from './event-batch.ts';
import type { WatcherSpec } from './watcher-spec.ts';

/** The fields of a response header other than the revision. */
export interface MemberHeader {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly raftTerm: Term;
}

export interface ResponseEncoderOptions {
  /** Called for each response. */
  readonly header: () => MemberHeader;
  /** A response of this many bytes or more is split for watchers that asked for fragments. */
  readonly fragmentBytesMin: number;
}

/** Several responses in one buffer, each with its gRPC frame header. */
export interface FramedResponses {
  readonly frames: Uint8Array;
  readonly count: number;
}

const writer = new Writer();

/** Encodes watch responses. Identical responses share their bytes, which must not be modified. */
export class ResponseEncoder {
  readonly #options: ResponseEncoderOptions;
  #lastHeader: ResponseHeader | undefined;

  constructor(options: ResponseEncoderOptions) {
    this.#options = options;
  }

  /** A response without events, with `revision` in its header. */
  control(revision: Revision, fields: Partial<WatchResponse>): Uint8Array {
    const header = this.#header(revision);
    return WatchResponse.encode(WatchResponse.create({ ...fields, header }));
  }

  /** The events for the watcher: in one message, or in several fragments if it asked for them. */
  events(
    revision: Revision,
    watcher: WatcherSpec,
    batch: EventBatch | EncodedEvents,
  ): SpoolableMessage[] {
    const header = this.#header(revision);
    const whole = batch.response(header, watcher);
    const { id: watchId, options } = watcher;
    const { fragmentBytesMin } = this.#options;
    if (!options.isFragmented || batch.count < 2 || lengthOf(whole) < fragmentBytesMin) {
      return [whole];
    }
    const head = WatchResponse.create({ header, watchId });
    if (batch instanceof EncodedEvents) return fragments(batch, head, fragmentBytesMin);
    const encoded = joinUnspooled(whole).subarray(WatchResponse.encode(head).length);
    const events = { parts: [encoded], lengths: () => eventLengths(encoded) };
    return fragments(events, head, fragmentBytesMin).map(joinUnspooled);
  }

  /** One complete response per batch, each with the revision of its events in its header. */
  framed({ id: watchId, options }: WatcherSpec, batches: readonly EventBatch[]): FramedResponses {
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

  /** The header for `revision`. Returns the same object while its fields are unchanged. */
  #header(revision: Revision): ResponseHeader {
    const { clusterId, memberId, raftTerm } = this.#options.header();
    const last = this.#lastHeader;
    if (last?.revision === revision && last.raftTerm === raftTerm) return last;
    this.#lastHeader = { clusterId, memberId, revision, raftTerm };
    return this.#lastHeader;
  }
}

/**
 * Splits events into responses, all but the last marked as a fragment. Each has as many events as
 * keep it below `bytesMin`, but at least one.
 */
function fragments(
  events: { readonly parts: readonly Part[]; lengths(): Iterable<number> },
  head: WatchResponse,
  bytesMin: number,
): Part[][] {
  const markedHead = WatchResponse.encode({ ...head, fragment: true });
  const cutter = new ChunkCutter(events.parts);
  const responses: Part[][] = [];
  let bytes = 0;
  for (const length of events.lengths()) {
    if (bytes > 0 && markedHead.length + bytes + length >= bytesMin) {
      responses.push([markedHead, ...cutter.take(bytes)]);
      bytes = 0;
    }
    bytes += length;
  }
  return [...responses, [WatchResponse.encode(head), ...cutter.take(bytes)]];
}
