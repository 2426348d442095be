/** The connection thread's side of a relay; `batch.ts` describes the protocol. */
import { assert, defined } from '../../base/assert.ts';
import { EMPTY_BYTES, readU32Be } from '../../base/bytes.ts';
import { type Chunks, lengthOf, type MaybeChunked } from '../../base/chunks.ts';
import { fromJsonBytes } from '../../base/json-bytes.ts';
import { responsePages } from '../../base/response-pages.ts';
import { utf8Text } from '../../base/utf8.ts';
import type {
  BidiCall,
  Call,
  ServerStreamCall,
  ServiceMethod,
  ServiceTable,
  StreamCall,
  UnaryCall,
} from '../call.ts';
import type { MessageBatch } from '../message-batch.ts';
import type { RpcFailure } from '../status.ts';
import {
  ATTACHED,
  BatchWriter,
  CREDIT_SHARE,
  MESSAGE_WEIGHT,
  REQUEST_WINDOW_BYTES,
  RESPONSE_WINDOW_BYTES,
  type RecordHandler,
  Relayed,
  readBatch,
} from './batch.ts';
import type { RelayPort } from './batch-queue.ts';
import { CallerSlots } from './caller-slots.ts';
import { isPage } from './movable-chunks.ts';
import { SharedMessagesReader } from './shared-messages.ts';

/**
 * Default limit for the bytes of one thread's in-flight forwarded calls, each counted as its
 * request length plus `CALL_WEIGHT`. Further calls are rejected.
 */
export const FORWARDED_BYTES_MAX: number = 256 * 1024 * 1024;
/**
 * Requests of up to `SMALL_REQUEST_BYTES` may exceed that limit by this much, so that one client's
 * backlog of large requests does not get the reads and batched puts of other clients rejected.
 */
export const SMALL_REQUEST_RESERVE_BYTES: number = 32 * 1024 * 1024;
const SMALL_REQUEST_BYTES = 65_536;
/** Fixed overhead in bytes that each call counts towards `FORWARDED_BYTES_MAX`. */
const CALL_WEIGHT = 256;
/** The largest value that a record's argument can hold; about 25 days. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

/**
 * What both sides of a relay must agree on. `RelayServer` builds it; it is structured-cloneable.
 */
export interface RelayPlan {
  /** The relayed methods. OPEN identifies one by a one-byte index, so there are at most 256. */
  readonly methods: readonly (readonly [path: string, kind: ServiceMethod['kind']])[];
  /** The metadata keys that are relayed. Handlers cannot read any other. */
  readonly metadata: readonly string[];
  /** The memory of the `SharedMessages` ring. */
  readonly shared: SharedArrayBuffer;
}

/**
 * A call from its OPEN until the main thread's REPLY, FAIL or END. Its ID stays reserved even after
 * CANCEL: records for it may still be in flight, and would reach the next call with that ID.
 */
class Forwarded {
  readonly id: number;
  readonly call: Call;
  /** Bytes that this call counts towards the forwarder's `bytesMax`. */
  readonly weight: number;
  /** Bytes of the request window in use: client messages for which no CREDIT has arrived yet. */
  inFlight = 0;
  /**
   * Flow-control credit to return to the main thread: for the messages passed on to the client,
   * plus any window that `#closeWindow` took away.
   */
  creditOwed = 0;
  /** Whether the client is applying backpressure: `send` returned false, and no drain followed. */
  isBlocked = false;
  /** Pauses and resumes reading from the client; set for bidi calls only. */
  input: Pick<BidiCall, 'pause' | 'resume'> | undefined = undefined;

  constructor(id: number, call: Call, weight: number) {
    this.weight = weight;
    this.id = id;
    this.call = call;
  }
}

/** Forwards calls to the main thread, and passes the responses on to their clients. */
export class CallForwarder {
  /** A forwarding handler for each of `RelayPlan.methods`. */
  readonly table: ServiceTable;
  readonly #scheduler: RelayPort['scheduler'];
  readonly #out: BatchWriter;
  readonly #callers: CallerSlots;
  readonly #shared: SharedMessagesReader;
  readonly #busy: RpcFailure;
  readonly #bytesMax: number;
  readonly #calls: (Forwarded | undefined)[] = [];
  readonly #freeIds: number[] = [];
  #weight = 0;
  /** The chunks that have arrived for the next record with `ATTACHED`. */
  readonly #attached: Uint8Array[] = [];
  /** The message of the last MESSAGE or SHARED record, which AGAIN repeats. */
  #lastMessage = EMPTY_BYTES;
  /** Set if `#lastMessage` holds several framed messages. */
  #lastBatch: MessageBatch | undefined;

  /** New calls fail with the status `busy` while the in-flight calls add up to `bytesMax`. */
  constructor(
    { methods, metadata, shared }: RelayPlan,
    port: RelayPort & { readonly openConnections: () => number },
    busy: RpcFailure,
    bytesMax: number = FORWARDED_BYTES_MAX,
  ) {
    assert(methods.length <= 256, "a method's number must fit in a byte");
    this.#scheduler = port.scheduler;
    this.#out = new BatchWriter(port);
    this.#callers = new CallerSlots(metadata, this.#out, port.openConnections);
    this.#shared = new SharedMessagesReader(shared);
    this.#busy = busy;
    this.#bytesMax = bytesMax;
    this.table = new Map(methods.map(([path, kind], at) => [path, this.#method(kind, at)]));
  }

  /** Handles a batch from the main thread, and the chunks that are attached to it. */
  receive(batch: Uint8Array, chunks: Chunks = []): void {
    for (const chunk of chunks) {
      if (isPage(chunk)) responsePages.complete(chunk, chunk.length);
      this.#attached.push(chunk);
    }
    readBatch(batch, this.#handleRecord);
  }

  /** Posts the pending records now, instead of at the end of the turn. */
  flush(): void {
    this.#out.flush();
  }

  #method(kind: ServiceMethod['kind'], number: number): ServiceMethod {
    switch (kind) {
      case 'unary':
        return { kind, handler: (call, request) => void this.#open(call, number, request) };
      case 'server-stream':
        return { kind, handler: (call, request) => void this.#openStream(call, number, request) };
      case 'bidi':
        return { kind, handler: (call) => this.#openBidi(call, number) };
    }
  }

  /** Writes OPEN for a new call. Fails the call, and returns undefined, if the relay is full. */
  #open(call: Call, method: number, request: Uint8Array): Forwarded | undefined {
    const reserve = request.length <= SMALL_REQUEST_BYTES ? SMALL_REQUEST_RESERVE_BYTES : 0;
    if (this.#weight >= this.#bytesMax + reserve) {
      call.fail(this.#busy);
      return undefined;
    }
    const id = this.#freeIds.pop() ?? this.#calls.length;
    const forwarded = new Forwarded(id, call, CALL_WEIGHT + request.length);
    this.#calls[id] = forwarded;
    this.#weight += forwarded.weight;
    const slot = this.#callers.slotOf(call);
    const { timeoutMs } = call;
    if (timeoutMs !== undefined)
      this.#out.write(Relayed.TIMEOUT, id, Math.min(timeoutMs, TIMEOUT_MS_MAX));
    this.#out.write(Relayed.OPEN, id, (slot << 8) | method, request);
    // If the call is still in `#calls`, it was completed on this thread, by a cancellation, deadline
    // or abort, and the main thread does not know yet.
    call.onEnd(() => {
      if (this.#calls[id] === forwarded) this.#out.write(Relayed.CANCEL, id);
    });
    return forwarded;
  }

  #openStream(call: StreamCall, method: number, request: Uint8Array): Forwarded | undefined {
    const forwarded = this.#open(call, method, request);
    if (forwarded === undefined) return undefined;
    call.onDrain(() => {
      forwarded.isBlocked = false;
      this.#credit(forwarded);
      pauseOrResumeInput(forwarded);
    });
    return forwarded;
  }

  #openBidi(call: BidiCall, method: number): void {
    const forwarded = this.#openStream(call, method, EMPTY_BYTES);
    if (forwarded === undefined) return;
    forwarded.input = call;
    call.onHalfClose(() => this.#out.write(Relayed.HALF_CLOSE, forwarded.id));
    call.onMessage((message) => {
      this.#out.write(Relayed.MESSAGE, forwarded.id, 0, message);
      forwarded.inFlight += MESSAGE_WEIGHT + message.length;
      if (forwarded.inFlight >= REQUEST_WINDOW_BYTES) call.pause();
    });
  }

  readonly #handleRecord: RecordHandler = (kind, id, argument, body) => {
    const forwarded = defined(
      this.#calls[id],
      'a record from the main thread must belong to an open call',
    );
    const { call } = forwarded;
    // Release first, so that the `onEnd` listener does not respond to the completion with CANCEL.
    if (kind >= Relayed.REPLY) this.#release(forwarded);
    switch (kind) {
      case Relayed.REPLY:
        return (call as UnaryCall).reply(this.#bodyOf(argument, body));
      case Relayed.MESSAGE:
        return this.#sendNew(forwarded, body, argument);
      case Relayed.SHARED:
        return this.#sendNew(forwarded, this.#shared.take(readU32Be(body, 0)), argument);
      case Relayed.AGAIN:
        return this.#send(forwarded);
      case Relayed.CHUNKS:
        return this.#sendChunks(forwarded, this.#attached.splice(0));
      case Relayed.PART:
        return this.#sendPart(forwarded, this.#bodyOf(argument, body));
      case Relayed.CREDIT:
        forwarded.inFlight -= argument;
        return pauseOrResumeInput(forwarded);
      case Relayed.USER:
        call.user = utf8Text(body);
        return;
      case Relayed.READS:
        call.reads = argument === 0 ? 'range' : 'txn';
        return;
      case Relayed.CHANGED:
        call.changedKeys = true;
        return;
      case Relayed.FAIL:
        return call.fail(fromJsonBytes(body) as RpcFailure);
      default:
        // END. It has no effect if it only acknowledges CANCEL.
        (call as UnaryCall).end?.();
    }
  };

  #bodyOf(argument: number, body: Uint8Array): MaybeChunked {
    return argument === ATTACHED ? this.#attached.splice(0) : body;
  }

  #sendPart(forwarded: Forwarded, part: MaybeChunked): void {
    void forwarded.call.sendPart?.(part).then((isOpen) => {
      if (isOpen && this.#calls[forwarded.id] === forwarded)
        this.#out.write(Relayed.PART, forwarded.id);
    });
  }

  #sendNew(forwarded: Forwarded, message: Uint8Array, messageCount: number): void {
    this.#lastMessage = message;
    this.#lastBatch = messageCount === 0 ? undefined : { frames: message, count: messageCount };
    this.#send(forwarded);
  }

  #sendChunks(forwarded: Forwarded, chunks: Chunks): void {
    forwarded.creditOwed += MESSAGE_WEIGHT + lengthOf(chunks);
    this.#afterSend(forwarded, (forwarded.call as ServerStreamCall).sendChunks(chunks));
  }

  /** Sends `#lastMessage` to the client. */
  #send(forwarded: Forwarded): void {
    forwarded.creditOwed += MESSAGE_WEIGHT + this.#lastMessage.length;
    const call = forwarded.call as Required<StreamCall>;
    const batch = this.#lastBatch;
    const isWritable = batch === undefined ? call.send(this.#lastMessage) : call.sendMany(batch);
    this.#afterSend(forwarded, isWritable);
  }

  /** Withholds credit while the client applies backpressure. */
  #afterSend(forwarded: Forwarded, isWritable: boolean): void {
    if (isWritable) return this.#credit(forwarded);
    if (forwarded.isBlocked) return;
    forwarded.isBlocked = true;
    pauseOrResumeInput(forwarded);
    this.#scheduler.defer(() => this.#closeWindow(forwarded));
  }

  /**
   * Takes the whole window away from the main thread if the client is still blocked at the end of
   * the turn; the next drain returns it. Withholding credit is not enough: the main thread would
   * use up the rest of the window, and this thread would buffer that much for every slow client.
   */
  #closeWindow(forwarded: Forwarded): void {
    if (!forwarded.isBlocked || this.#calls[forwarded.id] !== forwarded) return;
    forwarded.creditOwed += RESPONSE_WINDOW_BYTES;
    this.#out.write(Relayed.CREDIT, forwarded.id, -RESPONSE_WINDOW_BYTES);
  }

  /**
   * Sends `creditOwed` to the main thread once it reaches `CREDIT_SHARE` of the window, unless the
   * client is applying backpressure.
   */
  #credit(forwarded: Forwarded): void {
    if (forwarded.creditOwed < CREDIT_SHARE * RESPONSE_WINDOW_BYTES || forwarded.isBlocked) return;
    this.#out.write(Relayed.CREDIT, forwarded.id, forwarded.creditOwed);
    forwarded.creditOwed = 0;
  }

  #release({ id, weight }: Forwarded): void {
    this.#weight -= weight;
    this.#calls[id] = undefined;
    this.#freeIds.push(id);
  }
}

/**
 * Reads from a bidi client only while the request window is open and the client reads its
 * responses. Unread messages stay in the HTTP/2 connection, where they count against its memory
 * limits.
 */
function pauseOrResumeInput({ input, isBlocked, inFlight }: Forwarded): void {
  if (isBlocked || inFlight >= REQUEST_WINDOW_BYTES) input?.pause();
  else input?.resume();
}
