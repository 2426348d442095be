import { briefBytes } from '../../base/byte-arena.ts';
import type { Revision } from '../../base/ids.ts';
import { type ResponseHeader, WatchResponse, Writer } from '../../pb/index.ts';
import type { WatchEvent } from './watch-event.ts';
import type { WatcherSpec, WatchId } from './watcher-spec.ts';

/** An ordered list of events for any number of watchers. Identical responses are encoded once. */
export class EventBatch {
  readonly #events: WatchEvent[] = [];
  #revisions = 0;
  /** Filtered batches, indexed by the restriction and the NOPUT and NODELETE filters, then by the next revision. */
  #parts: Map<Revision, EventBatch>[] | undefined;
  #plain: EventResponses | undefined;
  #withPrevKv: EventResponses | undefined;

  get events(): readonly WatchEvent[] {
    return this.#events;
  }

  get count(): number {
    return this.#events.length;
  }

  /** Distinct revisions of the events. */
  get revisions(): number {
    return this.#revisions;
  }

  get firstRevision(): Revision {
    return this.#events[0]?.revision ?? 0;
  }

  /** Adds an event. Must not be called after a response has been encoded. */
  add(event: WatchEvent): void {
    if (this.#events.at(-1)?.revision !== event.revision) this.#revisions++;
    this.#events.push(event);
  }

  /** Removes the events of `revision`, which must be the last. Has the precondition of {@link add}. */
  drop(revision: Revision): void {
    if (this.#events.at(-1)?.revision === revision) this.#revisions--;
    while (this.#events.at(-1)?.revision === revision) this.#events.pop();
  }

  /** The events that match `watcher`'s filters and next revision; undefined if there are none. */
  filterFor(watcher: WatcherSpec): EventBatch | undefined {
    const first = this.firstRevision;
    if (watcher.wantsAllFrom(first)) return this;
    const { dropsPuts, dropsDeletes } = watcher.options;
    // Equivalent watchers share a filtered batch. Those of a slow stream are often at one revision.
    const next = Math.max(first, watcher.next);
    this.#parts ??= [];
    const filters = 4 * Number(watcher.isRestricted) + 2 * Number(dropsPuts) + Number(dropsDeletes);
    const parts = (this.#parts[filters] ??= new Map());
    let part = parts.get(next);
    if (part === undefined) parts.set(next, (part = this.#partOf(watcher)));
    return part.revisions === 0 ? undefined : part;
  }

  /** The events before `revision`; undefined if there are none. */
  before(revision: Revision): EventBatch | undefined {
    const part = new EventBatch();
    for (const event of this.#events) if (event.revision < revision) part.add(event);
    return part.count === 0 ? undefined : part;
  }

  #partOf(watcher: WatcherSpec): EventBatch {
    const part = new EventBatch();
    for (const event of this.#events) if (watcher.wants(event)) part.add(event);
    return part;
  }

  /** The response with all events. It may be shared, and must not be modified. */
  response(header: ResponseHeader, { id, options }: WatcherSpec): Uint8Array {
    const { withPrevKv } = options;
    const cached = withPrevKv ? this.#withPrevKv : this.#plain;
    if (cached?.header === header) return cached.of(id);
    const responses = new EventResponses(header, id, this.#events, withPrevKv);
    if (withPrevKv) this.#withPrevKv = responses;
    else this.#plain = responses;
    return responses.of(id);
  }
}

/** Tag of WatchResponse.events, its last field. */
const EVENTS_TAG = (11 << 3) | 2;
/** The header and the watch ID, which precede the events. */
const HEAD_BYTES_MAX = 64;

/** Writes the `events` fields, which are the tail of a WatchResponse. */
export function writeEvents(to: Writer, events: readonly WatchEvent[], withPrevKv: boolean): void {
  // Growing to megabytes by doubling would copy the events twice more.
  to.expect(events.reduce((sum, event) => sum + event.bytesMax(withPrevKv), HEAD_BYTES_MAX));
  for (let i = events.length - 1; i >= 0; i--) {
    const mark = to.length;
    events[i]?.write(to, withPrevKv);
    to.delimit(mark);
    to.tag(EVENTS_TAG);
  }
}

/** The length of each event that {@link writeEvents} has written, with its tag and its varint length. */
export function* eventLengths(events: Uint8Array): Iterable<number> {
  for (let start = 0; start < events.length;) {
    let [at, length] = [start + 1, 0];
    for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
      byte = events[at++] as number;
      length |= (byte & 0x7f) << shift;
    }
    yield at + length - start;
    start = at + length;
  }
}

const writer = new Writer();
/** The fields that precede the events. One object is reused for all responses. */
const head = WatchResponse.create();

/**
 * Responses that differ only in the watch ID, cached by ID. Each stream numbers its watches from 0,
 * so many watchers of a key have the same ID.
 */
class EventResponses {
  readonly header: ResponseHeader;
  readonly #firstId: WatchId;
  readonly #first: Uint8Array;
  /** Length of the events, with which every response ends. */
  readonly #endingBytes: number;
  #others: Map<WatchId, Uint8Array> | undefined;

  constructor(
    header: ResponseHeader,
    id: WatchId,
    events: readonly WatchEvent[],
    withPrevKv: boolean,
  ) {
    this.header = header;
    this.#firstId = id;
    writer.reset();
    writeEvents(writer, events, withPrevKv);
    this.#endingBytes = writer.length;
    this.#writeHead(id);
    this.#first = writer.finishBrief();
  }

  of(id: WatchId): Uint8Array {
    if (id === this.#firstId) return this.#first;
    this.#others ??= new Map();
    let response = this.#others.get(id);
    if (response === undefined) this.#others.set(id, (response = this.#another(id)));
    return response;
  }

  #another(id: WatchId): Uint8Array {
    const first = this.#first;
    writer.reset();
    this.#writeHead(id);
    const response = briefBytes.take(writer.length + this.#endingBytes);
    response.set(writer.view());
    response.set(first.subarray(first.length - this.#endingBytes), writer.length);
    return response;
  }

  #writeHead(id: WatchId): void {
    head.header = this.header;
    head.watchId = id;
    WatchResponse.write(head, writer);
  }
}
