/**
 * One update from an upstream watcher, either events or a progress notification, and its encoding
 * for each of the client watchers that share that upstream watcher.
 */
import type { Revision } from '../../base/ids.ts';
import { EVENT_ENVELOPE_BYTES, RESPONSE_BYTES_MAX } from '../../mvcc/index.ts';
import { Event, KeyValue, type ResponseHeader, WatchResponse } from '../../pb/index.ts';

/** The watch ID of a failed create, or of a progress notification for the whole stream. */
export const NO_WATCHER = -1n;

export class WatchUpdate {
  readonly #responses: readonly WatchResponse[];
  /** The first revision covered. For a progress notification, the revision in its header. */
  readonly first: Revision;
  /** The last revision covered. */
  readonly last: Revision;
  /** There are no events: the upstream watcher has delivered everything up to `last`. */
  readonly isProgress: boolean;
  /** The total size of the encoded events. */
  readonly bytes: number;
  /**
   * The messages for the most recent watch ID. Many clients use the same ID, the first of their
   * stream, and so share one encoding.
   */
  #encoded: readonly Uint8Array[] = [];
  #encodedId: bigint | undefined = undefined;

  /**
   * `responses` must not be empty, must hold whole revisions, and their bytes must not change. With
   * `isFragmented`, clients get the fragments as they arrived; otherwise one merged message.
   */
  constructor(responses: readonly WatchResponse[], isFragmented: boolean) {
    const events = responses.flatMap((response) => response.events);
    const [first] = events;
    const last = events.at(-1);
    const end = { ...WatchResponse.create(responses.at(-1)), fragment: false };
    this.#responses = isFragmented ? [...responses.slice(0, -1), end] : [{ ...end, events }];
    this.isProgress = first === undefined;
    this.first = first === undefined ? this.header.revision : revisionOf(first);
    this.last = last === undefined ? this.header.revision : revisionOf(last);
    this.bytes = events.reduce((sum, event) => sum + event.length, 0);
  }

  get header(): ResponseHeader {
    return this.#responses.at(-1)?.header ?? NO_HEADER;
  }

  /** Whether a progress notification is one of the member's interval, and not a requested one. */
  get isPeriodic(): boolean {
    return this.#responses.at(-1)?.watchId !== NO_WATCHER;
  }

  /** All events, encoded. */
  get events(): readonly Uint8Array[] {
    return this.#responses.flatMap(({ events }) => events);
  }

  /**
   * The encoded responses for `watchId`, with the events from revision `from` on; none if the whole
   * update is older.
   */
  messages(watchId: bigint, from: Revision): readonly Uint8Array[] {
    if (this.last < from) return [];
    if (this.first < from) {
      return this.#responses
        .map((response) => ({
          ...response,
          watchId,
          events: response.events.filter((event) => revisionOf(event) >= from),
        }))
        .filter(({ events }) => events.length > 0)
        .map((response) => WatchResponse.encode(response));
    }
    if (this.#encodedId !== watchId) {
      this.#encodedId = watchId;
      this.#encoded = this.#responses.map((response) =>
        WatchResponse.encode({ ...response, watchId }),
      );
    }
    return this.#encoded;
  }
}

const NO_HEADER: ResponseHeader = { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 };

function revisionOf(event: Uint8Array): Revision {
  const { kv } = Event.decode(event);
  return kv === undefined ? 0 : KeyValue.decode(kv).modRevision;
}

/**
 * A member may fragment a response in the middle of a revision. Splits the responses received so
 * far into complete revisions, and the events of the last revision if more fragments are to come.
 */
export function wholeRevisions(
  responses: readonly WatchResponse[],
): readonly [whole: readonly WatchResponse[], rest: readonly WatchResponse[]] {
  const last = responses.at(-1);
  const lastEvent = last?.events.at(-1);
  if (last?.fragment !== true || lastEvent === undefined) return [responses, []];
  const revision = revisionOf(lastEvent);
  const parts = (isWhole: boolean): WatchResponse[] =>
    responses
      .map((response) => ({
        ...response,
        events: response.events.filter((event) => revisionOf(event) < revision === isWhole),
      }))
      .filter(({ events }) => events.length > 0);
  return [covering(parts(true), revision - 1), parts(false)];
}

/** For responses that more will follow: many clients resume after the revision in the header. */
function covering(responses: readonly WatchResponse[], revision: Revision): WatchResponse[] {
  return responses.map((each) => ({
    ...each,
    header: { ...(each.header ?? NO_HEADER), revision },
  }));
}

/**
 * Splits responses of whole revisions into groups, each of which may be merged into one message: it
 * has at most `RESPONSE_BYTES_MAX`, or a single revision.
 */
export function boundedResponses(
  responses: readonly WatchResponse[],
): (readonly WatchResponse[])[] {
  const events = responses.flatMap((response) => response.events);
  const bytesOf = (event: Uint8Array): number => event.length + EVENT_ENVELOPE_BYTES;
  if (events.reduce((sum, event) => sum + bytesOf(event), 0) <= RESPONSE_BYTES_MAX)
    return [responses];
  const last = WatchResponse.create(responses.at(-1));
  const groups: WatchResponse[][] = [];
  const group = { start: 0, bytes: 0 };
  let current = { revision: 0, start: 0, bytes: 0 };
  for (const [at, event] of events.entries()) {
    const revision = revisionOf(event);
    if (revision !== current.revision) current = { revision, start: at, bytes: 0 };
    current.bytes += bytesOf(event);
    group.bytes += bytesOf(event);
    if (group.bytes <= RESPONSE_BYTES_MAX || group.start === current.start) continue;
    groups.push(
      covering([{ ...last, events: events.slice(group.start, current.start) }], revision - 1),
    );
    [group.start, group.bytes] = [current.start, current.bytes];
  }
  return [...groups, [{ ...last, events: events.slice(group.start) }]];
}
