/** Client streams that stay open until the test closes them, and so outlast their tokens. */
import type { ClientDuplexStream } from '@grpc/grpc-js';
import { decodeResponse, encodeRequest, type Fields } from '../../support/clients/grpc-client.ts';
import type { Session } from './session.ts';
import { PROGRESS_REQUEST, WATCH, type Watcher } from './watcher.ts';

const KEEP_ALIVE = 'etcdserverpb.Lease/LeaseKeepAlive';
const REQUEST_INTERVAL_MS = 120;
const STREAM_MS_MAX = 900_000;

type Duplex = ClientDuplexStream<Buffer, Buffer>;

/** Sends one request again and again. */
export class LastingStream {
  /** What a member would not have done to this stream. */
  readonly problems: string[] = [];
  responses = 0;
  readonly duplex: Duplex;
  readonly #timer: NodeJS.Timeout;
  #isOpen = true;

  constructor(duplex: Duplex, request: Buffer, onMessage: (bytes: Buffer) => void) {
    this.duplex = duplex;
    this.#timer = setInterval(() => duplex.write(request), REQUEST_INTERVAL_MS);
    duplex.on('data', (bytes: Buffer) => {
      this.responses++;
      if (this.#isOpen) onMessage(bytes);
    });
    duplex.on('error', ({ message }) => {
      if (this.#isOpen) this.problems.push(`a stream failed: ${message}`);
      this.close();
    });
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  close(): void {
    this.#isOpen = false;
    clearInterval(this.#timer);
    this.duplex.cancel();
  }
}

export async function keepAlive(session: Session, ID: unknown): Promise<LastingStream> {
  const duplex = await session.open(KEEP_ALIVE, STREAM_MS_MAX);
  return new LastingStream(duplex, encodeRequest(`/${KEEP_ALIVE}`, { ID }), () => undefined);
}

export interface WatchStream {
  readonly stream: LastingStream;
  /** The watchers that have been created, and not cancelled, by watch ID. */
  readonly open: ReadonlyMap<unknown, Watcher>;
  readonly notifications: readonly number[];
}

/** Resumes all `watchers` on one stream that requests progress. */
export async function watchAll(
  session: Session,
  watchers: readonly Watcher[],
): Promise<WatchStream> {
  const duplex = await session.open(WATCH, STREAM_MS_MAX);
  const creating = [...watchers];
  const open = new Map<unknown, Watcher>();
  const notifications: number[] = [];
  let delivered = 0;

  function onNotification(fields: Fields): void {
    const revision = Number((fields['header'] as Fields)['revision']);
    if (revision < delivered) stream.problems.push('progress went below a delivered revision');
    delivered = Math.max(delivered, revision);
    notifications.push(revision);
    for (const watcher of open.values()) watcher.receive(fields);
  }

  const stream = new LastingStream(duplex, PROGRESS_REQUEST, (bytes) => {
    const fields = decodeResponse(`/${WATCH}`, bytes);
    const { watchId, created, canceled } = fields;
    if (created === true) open.set(watchId, creating.shift() as Watcher);
    const response = open.get(watchId)?.receive(fields);
    if (canceled === true) open.delete(watchId);
    else if (response === undefined) onNotification(fields);
    else if (response.kind === 'events')
      delivered = Math.max(delivered, response.events.at(-1)?.revision ?? 0);
  });
  for (const watcher of watchers) duplex.write(watcher.begin('the proxy'));
  return { stream, open, notifications };
}
