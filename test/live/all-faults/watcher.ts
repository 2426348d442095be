/** A client that watches a range for some seconds at a time, and resumes on a new connection. */
import type { Span } from '../../sim/check/history.ts';
import type { WatchResponse, WatchSession } from '../../sim/check/watch-history.ts';
import { decodeResponse, encodeRequest, type Fields } from '../../support/clients/grpc-client.ts';
import type { Recording } from './recording.ts';
import { type Session, SLOW_CALL_MS_MAX } from './session.ts';
import { spanFields } from './wire.ts';

export const WATCH = 'etcdserverpb.Watch/Watch';
export const PROGRESS_REQUEST: Buffer = encodeRequest(`/${WATCH}`, { progressRequest: {} });
const PROGRESS_INTERVAL_MS = 500;

export class Watcher {
  readonly sessions: WatchSession[] = [];
  /** The revision at which it resumes. */
  next = 1;
  /** Those of its latest session. */
  #responses: WatchResponse[] = [];
  readonly #span: Span;
  readonly #asksPrevious: boolean;
  readonly #recording: Recording;

  constructor(span: Span, asksPrevious: boolean, recording: Recording) {
    this.#span = span;
    this.#asksPrevious = asksPrevious;
    this.#recording = recording;
  }

  /** Runs one watch, until the first progress or event after which `isDone` returns true. */
  async watch(session: Session, member: number, isDone: () => boolean): Promise<void> {
    const stream = await session.open(WATCH, SLOW_CALL_MS_MAX);
    // The loop below receives errors, except the one that follows `cancel`.
    stream.on('error', () => undefined).write(this.begin(`m${member}`));
    const timer = setInterval(() => stream.write(PROGRESS_REQUEST), PROGRESS_INTERVAL_MS);
    try {
      for await (const bytes of stream) {
        const response = this.receive(decodeResponse(`/${WATCH}`, bytes as Buffer));
        if (response.kind === 'canceled' || (response.kind !== 'created' && isDone())) return;
      }
    } finally {
      clearInterval(timer);
      stream.cancel();
    }
  }

  /** Begins a session where the last one has ended, and returns its create request. */
  begin(server: string): Buffer {
    const [span, asksPrevious, startRevision] = [this.#span, this.#asksPrevious, this.next];
    this.#responses = [];
    this.sessions.push({
      name: `watch of "${span.from}" from ${startRevision} at ${server}`,
      span,
      startRevision,
      sees: 'all',
      asksPrevious,
      mayFragment: false,
      responses: this.#responses,
    });
    const createRequest = { ...spanFields(span), startRevision, prevKv: asksPrevious };
    return encodeRequest(`/${WATCH}`, { createRequest });
  }

  receive(fields: Fields): WatchResponse {
    const { decoder, recorder } = this.#recording;
    const response = decoder.watchResponse(recorder.next(), fields);
    this.#responses.push(response);
    this.#recording.noteRevision(response.revision);
    this.next = Math.max(this.next, resumeRevision(response));
    return response;
  }
}

function resumeRevision(response: WatchResponse): number {
  switch (response.kind) {
    case 'created':
      return 0;
    case 'canceled':
      return response.compactRevision;
    case 'bookmark':
      return response.revision + 1;
    case 'events':
      return (response.events.at(-1)?.revision ?? 0) + 1;
  }
}
