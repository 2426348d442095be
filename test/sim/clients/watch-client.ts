/** A client that watches a span of keys, and goes on at another member where one has left it. */
import * as wire from '../../../src/pb/index.ts';
import type { WatchEvent, WatchResponse, WatchSession } from '../check/watch-history.ts';
import type { ClientStream } from '../network/client-connection.ts';
import { type ClientOptions, type ClientPorts, SimClient } from './sim-client.ts';
import { rowOf, spanOf } from './wire-requests.ts';

const FILTERS = { all: [], puts: [wire.FilterType.NODELETE], deletes: [wire.FilterType.NOPUT] };

type Interest = Pick<WatchSession, 'span' | 'sees'>;

export class WatchClient extends SimClient {
  /** Sessions so far, each but the first beginning where the one before it ended. */
  readonly sessions: WatchSession[] = [];
  /** The revision of the last progress notification, which only a synced watcher receives. */
  syncedRevision = 0;
  /** While set, it ends no watch by itself, which would hide a watcher that is stuck. */
  isPatient = false;
  readonly #interest: Interest;
  #responses: WatchResponse[] = [];
  #stream: ClientStream | undefined;
  #next = 1;

  constructor(options: ClientOptions & Interest, ports: ClientPorts) {
    super(options, ports);
    this.#interest = { span: options.span, sees: options.sees };
  }

  /** Events seen. */
  get events(): number {
    const responses = this.sessions.flatMap((session) => session.responses);
    return responses.reduce(
      (sum, response) => sum + (response.kind === 'events' ? response.events.length : 0),
      0,
    );
  }

  /** Revision up to which everything was seen. */
  get through(): number {
    return this.#next - 1;
  }

  /** From now on its stream only ends when somebody else ends it. */
  override stop(): void {
    super.stop();
    this.#ask();
  }

  protected act(): void {
    const { random } = this.ports;
    if (this.#stream !== undefined && !this.isPatient && random.chance(130)) {
      if (random.chance(750)) this.#end();
      else this.#send({ cancelRequest: { watchId: BigInt(this.sessions.length) } });
      // Until its next act it falls behind, so that it has to catch up, or meets a compaction.
    } else this.#ask();
    this.next();
  }

  /** Asks how far the member is; of another member, if this one has gone. */
  #ask(): void {
    if (this.#stream === undefined) this.#open();
    this.#send({ progressRequest: {} });
    if (this.isStopped) this.ports.host.time.after(this.options.thinkMs, () => this.#ask());
  }

  #open(): void {
    const stream: ClientStream = this.connection().stream('/etcdserverpb.Watch/Watch', {
      message: (bytes) => {
        if (this.#stream === stream) this.#told(wire.WatchResponse.decode(bytes));
      },
      ended: () => {
        if (this.#stream !== stream) return;
        this.#stream = undefined;
        this.leave();
      },
    });
    this.#stream = stream;
    this.#create();
  }

  #create(): void {
    const startRevision = this.#next;
    const asksPrevious = (this.number + this.sessions.length) % 3 !== 0;
    this.#responses = [];
    this.sessions.push({
      name: `watcher ${this.number}, session ${this.sessions.length + 1}`,
      ...this.#interest,
      startRevision,
      asksPrevious,
      mayFragment: false,
      responses: this.#responses,
    });
    const createRequest = wire.WatchCreateRequest.create({
      ...spanOf(this.#interest.span),
      filters: FILTERS[this.#interest.sees],
      watchId: BigInt(this.sessions.length),
      startRevision,
      progressNotify: true,
      prevKv: asksPrevious,
    });
    this.#send({ createRequest });
  }

  #send(request: Partial<wire.WatchRequest>): void {
    this.#stream?.send(wire.WatchRequest.encode(wire.WatchRequest.create(request)));
  }

  #end(): void {
    this.#stream?.cancel();
    this.#stream = undefined;
    this.leave();
  }

  #told(message: wire.WatchResponse): void {
    const response = this.#responseOf(message);
    this.#responses.push(response);
    this.ports.network.trace.note(`c${this.number} ${response.kind} ${response.revision}`);
    switch (response.kind) {
      case 'created':
        return;
      case 'canceled':
        if (response.compactRevision > 0) this.#next = response.compactRevision;
        // After its own cancel request, it resumes on the same stream.
        if (response.compactRevision === 0 && !message.created) this.#create();
        else this.#end();
        // By its next act, seconds away under a light load, this revision may be compacted too.
        if (this.isPatient && response.compactRevision > 0) this.#open();
        return;
      case 'bookmark':
        this.syncedRevision = response.revision;
        this.#next = Math.max(this.#next, response.revision + 1);
        return;
      case 'events':
        this.#next = Math.max(this.#next, (response.events.at(-1)?.revision ?? 0) + 1);
    }
  }

  #responseOf(message: wire.WatchResponse): WatchResponse {
    const place = { at: this.ports.recorder.next(), revision: message.header?.revision ?? 0 };
    const { compactRevision, fragment: isFragment } = message;
    if (message.canceled) return { ...place, kind: 'canceled', compactRevision };
    if (message.created) return { ...place, kind: 'created' };
    if (message.events.length === 0) return { ...place, kind: 'bookmark' };
    return { ...place, kind: 'events', events: message.events.map(watchEvent), isFragment };
  }
}

function watchEvent(bytes: Uint8Array): WatchEvent {
  const { type, kv, prevKv } = wire.Event.decode(bytes);
  const { key, ...row } = rowOf(kv ?? new Uint8Array(0));
  return {
    revision: row.modRevision,
    key,
    row: type === wire.EventType.DELETE ? undefined : row,
    previous: prevKv === undefined ? undefined : rowOf(prevKv),
  };
}
