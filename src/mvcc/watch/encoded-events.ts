import { lengthOf } from '../../base/chunks.ts';
import type { Revision } from '../../base/ids.ts';
import {
  isInMemory,
  joinUnspooled,
  type Part,
  type Spool,
  type SpoolableMessage,
  settleParts,
} from '../../base/spool.ts';
import { type ResponseHeader, WatchResponse, Writer } from '../../pb/index.ts';
import { eventLengths, writeEvents } from './event-batch.ts';
import type { WatchEvent } from './watch-event.ts';
import type { WatcherSpec, WatchId } from './watcher-spec.ts';

/** A response stays in chunks if its events have more bytes than this. */
export const JOINED_BYTES_MAX: number = 1024 * 1024;

const writer = new Writer();

/**
 * The events of a long revision for the watchers that want the same ones in the same form. They are
 * encoded slice by slice, and only the encoding is kept, in a spool if necessary.
 */
export class EncodedEvents {
  count = 0;
  firstRevision: Revision = 0;
  readonly #withPrevKv: boolean;
  readonly #parts: Part[] = [];
  /** For each slice, the length of each event. */
  readonly #lengths: Uint32Array[] = [];
  /** Watchers with the same ID get the same object, which a relay sends only once. */
  #last: { header: ResponseHeader; id: WatchId; response: SpoolableMessage } | undefined;

  constructor(withPrevKv: boolean) {
    this.#withPrevKv = withPrevKv;
  }

  add(events: readonly WatchEvent[], spool: Spool | undefined): void {
    if (this.count === 0) this.firstRevision = events[0]?.revision ?? 0;
    this.count += events.length;
    writer.reset();
    writeEvents(writer, events, this.#withPrevKv);
    const encoded = writer.finishBrief();
    this.#lengths.push(Uint32Array.from(eventLengths(encoded)));
    for (const part of spool?.add([encoded]) ?? [encoded]) this.#parts.push(part);
  }

  /** The encoded `events` fields, which are the tail of a WatchResponse. */
  get parts(): Part[] {
    return settleParts(this.#parts);
  }

  *lengths(): Iterable<number> {
    for (const slice of this.#lengths) yield* slice;
  }

  /** The response with all events. It may be shared, and must not be modified. */
  response(header: ResponseHeader, { id }: WatcherSpec): SpoolableMessage {
    if (this.#last?.header === header && this.#last.id === id) return this.#last.response;
    const parts = [
      WatchResponse.encode(WatchResponse.create({ header, watchId: id })),
      ...this.parts,
    ];
    const isJoined = lengthOf(parts) <= JOINED_BYTES_MAX && isInMemory(parts);
    this.#last = { header, id, response: isJoined ? joinUnspooled(parts) : parts };
    return this.#last.response;
  }
}
