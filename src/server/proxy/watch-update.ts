/**
 * One report of a watcher in the cluster, with events or with how far it is, as messages for each
 * of its followers.
 */
import type { Revision } from '../../base/ids.ts';
import { Event, KeyValue, type ResponseHeader, WatchResponse } from '../../pb/index.ts';

export class WatchUpdate {
  readonly #responses: readonly WatchResponse[];
  /** First revision that it covers. Without events, the revision that the member has reached. */
  readonly first: Revision;
  /** Last revision that it covers. */
  readonly last: Revision;
  /** There are no events: the watcher has reported everything up to `last`. */
  readonly isProgress: boolean;
  readonly bytes: number;
  /**
   * The messages for the last watch id. Many followers have the same one, the first of their
   * stream, so most of them need no encoding of their own.
   */
  #encoded: readonly Uint8Array[] = [];
  #encodedId: bigint | undefined = undefined;

  /**
   * Takes at least one response. Their bytes must not change, and they hold whole revisions.
   * `isFragmented`: followers get the responses as they came, instead of one message.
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

  /** All events, encoded. */
  get events(): readonly Uint8Array[] {
    return this.#responses.flatMap(({ events }) => events);
  }

  /**
   * Messages for the watcher `watchId`, with the events from revision `from` on; none if all are
   * older.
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
 * Members may cut a response anywhere. Splits what has come into whole revisions, and the beginning
 * of the last one if its other events are yet to come.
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
  return [parts(true), parts(false)];
}
