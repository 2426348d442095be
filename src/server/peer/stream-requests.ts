/**
 * Carries a member's periodic peer requests on the two `message` streams that it shares with a peer
 * (PEER-I13). A request or response is a link heartbeat with a context, which raft never sees.
 *
 * It reports no failure. If the streams do not deliver a response promptly, the request is also sent
 * by HTTP, so that every verdict about a peer rests on the same evidence as without the streams.
 */

import { EMPTY_BYTES, latin1 } from '../../base/bytes.ts';
import type { Timer } from '../../base/ports/scheduler.ts';
import { Message, MessageType } from '../../pb/index.ts';
import type { PeerContext } from './peer-context.ts';
import { PeerError } from './peer-error.ts';
import type { StreamWriter } from './stream-writer.ts';

/** Announces the feature in the response that starts a stream. */
export const REQUESTS_HEADER = 'x-etcd-ts-requests';
/** A stream may be busy with large proposals, or wait for a retransmission after a partition. */
export const STREAM_RESPONSE_MS = 200;

/** None of them changes anything, so each may be sent twice. Their texts are ASCII. */
export type StreamRpc = 'health' | 'summary' | 'version' | 'probe';

/** The values of `term`. `index` is the request's ID. */
const Kind = { request: 1, response: 2 } as const;

interface Pending {
  readonly resolve: (text: string) => void;
  readonly reject: (error: Error) => void;
  /** Does nothing after its first call. */
  readonly useHttp: () => void;
  readonly timer: Timer;
}

export class StreamRequests {
  readonly #writer: StreamWriter;
  readonly #context: PeerContext;
  readonly #pending = new Map<number, Pending>();
  /** Starts at the time, so that a late response to an earlier process matches no request. */
  #nextId: number;
  #isServed = false;

  constructor(writer: StreamWriter, context: PeerContext) {
    this.#writer = writer;
    this.#context = context;
    this.#nextId = Math.floor(context.clock.wallMs());
  }

  /** Whether the stream from the peer is open, and has announced the feature. */
  setServed(isServed: boolean): void {
    this.#isServed = isServed;
    if (!isServed) for (const { useHttp } of this.#pending.values()) useHttp();
  }

  /** Resolves to the first response, and rejects as `byHttp` does, or at {@link stop}. */
  call(rpc: StreamRpc, text: string, byHttp: () => Promise<string>): Promise<string> {
    const { scheduler } = this.#context;
    const id = this.#nextId++;
    if (!this.#isServed || !this.#queue(Kind.request, id, `${rpc} ${text}`)) return byHttp();
    // The heartbeats of the same tick share this write.
    scheduler.defer(() => scheduler.defer(() => this.flush()));
    return new Promise((resolve, reject) => {
      let request: Promise<unknown> | undefined;
      const useHttp = (): void => {
        timer.cancel();
        request ??= byHttp()
          .then(resolve, reject)
          .finally(() => this.#pending.delete(id));
      };
      const timer = scheduler.after(STREAM_RESPONSE_MS, useHttp);
      this.#pending.set(id, { resolve, reject, useHttp, timer });
    });
  }

  /** Handles a request or a response. The caller must call {@link flush} afterwards. */
  receive({ term: kind, index: id, context, reject }: Message): void {
    const text = latin1(context ?? EMPTY_BYTES);
    if (kind === Kind.request) {
      const space = text.indexOf(' ');
      this.#queue(
        Kind.response,
        id,
        this.#context.respond(text.slice(0, space), text.slice(space + 1)),
      );
      return;
    }
    const pending = kind === Kind.response ? this.#pending.get(id) : undefined;
    if (pending === undefined) return;
    if (reject) return pending.useHttp();
    this.#pending.delete(id);
    pending.timer.cancel();
    pending.resolve(text);
  }

  /** Sends what has not left together with a raft message. */
  flush(): void {
    this.#writer.flush();
  }

  /** Rejects the requests in flight, which must not open a connection any more. */
  stop(): void {
    for (const { timer, reject } of this.#pending.values()) {
      timer.cancel();
      reject(new PeerError('PEER_UNREACHABLE', 'the connections to the peer are closed'));
    }
    this.#pending.clear();
  }

  #queue(term: number, index: number, text: string | undefined): boolean {
    const fields = {
      term,
      index,
      reject: text === undefined,
      context: Buffer.from(text ?? '', 'latin1'),
    };
    return (
      this.#writer.isWorking &&
      this.#writer.queue(Message.create({ type: MessageType.MsgHeartbeat, ...fields }))
    );
  }
}
