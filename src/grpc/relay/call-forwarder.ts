/** The connection thread's side of a relay: a service table whose handlers run on the main thread. */
import { assert, defined } from '../../base/assert.ts';
import { EMPTY_BYTES, readU32Be } from '../../base/bytes.ts';
import { fromJsonBytes } from '../../base/json-bytes.ts';
import { utf8Text } from '../../base/utf8.ts';
import type {
  BidiCall,
  Call,
  ServiceMethod,
  ServiceTable,
  StreamCall,
  UnaryCall,
} from '../call.ts';
import type { MessageBatch } from '../message-batch.ts';
import type { RpcFailure } from '../status.ts';
import {
  ANSWER_WINDOW_BYTES,
  BatchWriter,
  CREDIT_SHARE,
  MESSAGE_WEIGHT,
  REQUEST_WINDOW_BYTES,
  type RecordTaker,
  Relayed,
  type RelayPort,
  readBatch,
} from './batch.ts';
import { CallerSlots } from './caller-slots.ts';
import { SharedMessagesReader } from './shared-messages.ts';

/** Weight of one thread's calls in flight, above which further calls are rejected. */
export const FORWARDED_BYTES_MAX: number = 256 * 1024 * 1024;
/**
 * Requests up to `SMALL_REQUEST_BYTES` may exceed that bound by this much, so that a client with a
 * backlog of large requests does not get everybody's reads and put bundles rejected.
 */
export const SMALL_REQUEST_RESERVE_BYTES: number = 32 * 1024 * 1024;
const SMALL_REQUEST_BYTES = 65_536;
const CALL_WEIGHT = 256;
/** The largest argument of a record; about 25 days. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

/** The facts on which both sides of a relay agree. */
export interface RelayPlan {
  /** At most 256. */
  readonly methods: readonly (readonly [path: string, kind: ServiceMethod['kind']])[];
  /** The metadata that handlers may ask for. */
  readonly metadata: readonly string[];
  /** The memory of the shared messages. */
  readonly shared: SharedArrayBuffer;
}

/** A call from OPEN until REPLY, FAIL or END. Only then can its ID be reused, even after CANCEL. */
class Forwarded {
  readonly id: number;
  readonly call: Call;
  /** Its share of {@link FORWARDED_BYTES_MAX}. */
  readonly weight: number;
  /** Weight of the client's messages for which no CREDIT has arrived. */
  unconfirmed = 0;
  /** Weight of the main thread's messages for which no CREDIT was sent. */
  owed = 0;
  /** Whether the client's connection applies backpressure. */
  isBlocked = false;
  intake: Pick<BidiCall, 'pause' | 'resume'> | undefined = undefined;

  constructor(id: number, call: Call, weight: number) {
    this.weight = weight;
    this.id = id;
    this.call = call;
  }
}

export class CallForwarder {
  readonly table: ServiceTable;
  readonly #scheduler: RelayPort['scheduler'];
  readonly #out: BatchWriter;
  readonly #callers: CallerSlots;
  readonly #shared: SharedMessagesReader;
  readonly #busy: RpcFailure;
  readonly #calls: (Forwarded | undefined)[] = [];
  readonly #freeIds: number[] = [];
  #weight = 0;
  #lastMessage = EMPTY_BYTES;
  /** Set if the last message is a batch of framed messages. */
  #lastRun: MessageBatch | undefined;

  /** `busy` is the failure for calls beyond {@link FORWARDED_BYTES_MAX}. */
  constructor({ methods, metadata, shared }: RelayPlan, port: RelayPort, busy: RpcFailure) {
    assert(methods.length <= 256, 'the number of a method is a byte');
    this.#scheduler = port.scheduler;
    this.#out = new BatchWriter(port);
    this.#callers = new CallerSlots(metadata, this.#out);
    this.#shared = new SharedMessagesReader(shared);
    this.#busy = busy;
    this.table = new Map(methods.map(([path, kind], at) => [path, this.#method(kind, at)]));
  }

  /** Handles a batch from the main thread. */
  receive(batch: Uint8Array): void {
    readBatch(batch, this.#take);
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

  #open(call: Call, method: number, request: Uint8Array): Forwarded | undefined {
    const reserve = request.length <= SMALL_REQUEST_BYTES ? SMALL_REQUEST_RESERVE_BYTES : 0;
    if (this.#weight >= FORWARDED_BYTES_MAX + reserve) {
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
      pace(forwarded);
    });
    return forwarded;
  }

  #openBidi(call: BidiCall, method: number): void {
    const forwarded = this.#openStream(call, method, EMPTY_BYTES);
    if (forwarded === undefined) return;
    forwarded.intake = call;
    call.onHalfClose(() => this.#out.write(Relayed.HALF_CLOSE, forwarded.id));
    call.onMessage((message) => {
      this.#out.write(Relayed.MESSAGE, forwarded.id, 0, message);
      forwarded.unconfirmed += MESSAGE_WEIGHT + message.length;
      if (forwarded.unconfirmed >= REQUEST_WINDOW_BYTES) call.pause();
    });
  }

  readonly #take: RecordTaker = (kind, id, argument, body) => {
    const forwarded = defined(this.#calls[id], 'the main thread sends records for open calls only');
    const { call } = forwarded;
    if (kind >= Relayed.REPLY) this.#forget(forwarded);
    switch (kind) {
      case Relayed.REPLY:
        return (call as UnaryCall).reply(body);
      case Relayed.MESSAGE:
        return this.#sendNew(forwarded, body, argument);
      case Relayed.SHARED:
        return this.#sendNew(forwarded, this.#shared.take(readU32Be(body, 0)), argument);
      case Relayed.AGAIN:
        return this.#send(forwarded);
      case Relayed.CREDIT:
        forwarded.unconfirmed -= argument;
        return pace(forwarded);
      case Relayed.USER:
        call.user = utf8Text(body);
        return;
      case Relayed.READS:
        call.reads = argument === 0 ? 'range' : 'txn';
        return;
      case Relayed.FAIL:
        return call.fail(fromJsonBytes(body) as RpcFailure);
      default:
        if ('end' in call) (call as StreamCall).end();
    }
  };

  #sendNew(forwarded: Forwarded, message: Uint8Array, runLength: number): void {
    this.#lastMessage = message;
    this.#lastRun = runLength === 0 ? undefined : { frames: message, count: runLength };
    this.#send(forwarded);
  }

  #send(forwarded: Forwarded): void {
    forwarded.owed += MESSAGE_WEIGHT + this.#lastMessage.length;
    const call = forwarded.call as Required<StreamCall>;
    const run = this.#lastRun;
    const hasRoom = run === undefined ? call.send(this.#lastMessage) : call.sendMany(run);
    if (hasRoom) return this.#credit(forwarded);
    if (forwarded.isBlocked) return;
    forwarded.isBlocked = true;
    pace(forwarded);
    this.#scheduler.defer(() => this.#holdBack(forwarded));
  }

  /**
   * Closes the window of a client that has not taken its messages by the end of the turn, until it has.
   * Otherwise each slow client would have a whole window waiting here.
   */
  #holdBack(forwarded: Forwarded): void {
    if (!forwarded.isBlocked || this.#calls[forwarded.id] !== forwarded) return;
    forwarded.owed += ANSWER_WINDOW_BYTES;
    this.#out.write(Relayed.CREDIT, forwarded.id, -ANSWER_WINDOW_BYTES);
  }

  #credit(forwarded: Forwarded): void {
    if (forwarded.owed < CREDIT_SHARE * ANSWER_WINDOW_BYTES || forwarded.isBlocked) return;
    this.#out.write(Relayed.CREDIT, forwarded.id, forwarded.owed);
    forwarded.owed = 0;
  }

  #forget({ id, weight }: Forwarded): void {
    this.#weight -= weight;
    this.#calls[id] = undefined;
    this.#freeIds.push(id);
  }
}

/**
 * Reads a client's messages only while the main thread keeps up and the client reads its responses.
 * Unread messages stay in the connection, where they count against its memory limits.
 */
function pace({ intake, isBlocked, unconfirmed }: Forwarded): void {
  if (isBlocked || unconfirmed >= REQUEST_WINDOW_BYTES) intake?.pause();
  else intake?.resume();
}
