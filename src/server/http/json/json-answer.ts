/** Answers of the JSON gateway: one message, a line for each message of a stream, or an error. */
import { type RpcFailure, StatusCode, type StatusCodeName } from '../../../grpc/index.ts';
import type { MessageCodec } from '../../../pb/index.ts';
import type { AnswerHead, ClientChannel } from './client-channel.ts';
import { jsonFromMessage } from './json-from-message.ts';

/** The HTTP status that stands for each gRPC code. */
const HTTP_STATUS: Readonly<Record<StatusCodeName, number>> = {
  OK: 200,
  Canceled: 499,
  Unknown: 500,
  InvalidArgument: 400,
  DeadlineExceeded: 504,
  NotFound: 404,
  AlreadyExists: 409,
  PermissionDenied: 403,
  ResourceExhausted: 429,
  FailedPrecondition: 400,
  Aborted: 409,
  OutOfRange: 400,
  Unimplemented: 501,
  Internal: 500,
  Unavailable: 503,
  DataLoss: 500,
  Unauthenticated: 401,
};

/** The text before and behind each message of a stream. */
const RESULT = ['{"result":', '}\n'] as const;

/** A stream message of up to this length becomes one text. A longer one is measured first. */
export const JOINED_MESSAGE_BYTES_MAX = 131_072;
/** Bytes of JSON that are measured in one turn. */
const MEASURED_BYTES_PER_TURN = 1024 * 1024;

/** Text; or the length of the line that follows; or the end of a slice of measuring. */
type Piece = string | number | typeof NEXT_TURN;
const NEXT_TURN = Symbol('next turn');

const JSON_FIELD = ['Content-Type', 'application/json'] as const;
const MESSAGES: AnswerHead = {
  httpStatus: 200,
  fields: [JSON_FIELD, ['Grpc-Metadata-Content-Type', 'application/grpc']],
};

/**
 * Writes JSON as fast as the client takes it. Messages wait in their binary form, and become text
 * piece by piece, so that a slow client costs no more memory than its messages.
 */
export class JsonAnswer {
  readonly #channel: ClientChannel;
  readonly #codec: MessageCodec<object>;
  readonly #isStream: boolean;
  readonly #onNextTurn: () => void;
  /** Texts still to be written, each as its pieces; some pieces of the first one may be out. */
  readonly #waiting: Iterator<Piece>[] = [];
  /** The next piece. It is made ahead, so that the last piece is known to be the last. */
  #piece: Piece | undefined;
  #hasBegun = false;
  #isBlocked = false;
  /** The answer ends with what waits, and the channel has not been told yet. */
  #isEnding = false;

  /** `onNextTurn` must call {@link drained}, as after backpressure. */
  constructor(
    channel: ClientChannel,
    method: { readonly response: MessageCodec<object>; readonly responseStream: boolean },
    onNextTurn: () => void,
  ) {
    this.#onNextTurn = onNextTurn;
    this.#channel = channel;
    this.#codec = method.response;
    this.#isStream = method.responseStream;
  }

  /**
   * Adds a message, whose bytes must not change any more. Returns false when the client is slow:
   * the next message should wait until {@link drained} returns true.
   */
  message(message: Uint8Array): boolean {
    this.#begin(MESSAGES);
    this.#waiting.push(
      this.#isStream ? this.#line(message) : jsonFromMessage(this.#codec, message),
    );
    // The message of a unary call waits for `end`: an answer that is written at once and ended gets
    // a Content-Length from Node.
    if (this.#isStream) this.#write();
    return !this.#isBlocked;
  }

  /** Ends the answer when all that waits is written. */
  end(failure?: RpcFailure): void {
    if (failure !== undefined && !this.#isStream) {
      refuse(this.#channel, failure);
      return;
    }
    if (failure !== undefined) {
      this.#begin({ httpStatus: HTTP_STATUS[failure.code], fields: [JSON_FIELD] });
      this.#waiting.push([`{"error":${errorText(failure)}}\n`].values());
    }
    this.#isEnding = true;
    this.#write();
  }

  /**
   * Resumes writing after backpressure. Returns whether further messages can be written now.
   */
  drained(): boolean {
    this.#isBlocked = false;
    this.#write();
    return !this.#isBlocked;
  }

  /** One message of a stream, which the channel must be able to frame as a whole. */
  *#line(message: Uint8Array): Generator<Piece, void, undefined> {
    const texts = (): Iterable<string> => jsonFromMessage(this.#codec, message, RESULT);
    if (message.length <= JOINED_MESSAGE_BYTES_MAX) return yield [...texts()].join('');
    if (this.#channel.beginLine !== undefined) {
      let [bytes, sliceEnd] = [0, MEASURED_BYTES_PER_TURN];
      for (const text of texts()) {
        bytes += Buffer.byteLength(text);
        if (bytes < sliceEnd) continue;
        sliceEnd = bytes + MEASURED_BYTES_PER_TURN;
        yield NEXT_TURN;
      }
      yield bytes;
    }
    yield* texts();
  }

  #begin(head: AnswerHead): void {
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    this.#channel.begin(head);
  }

  #write(): void {
    this.#piece ??= this.#makePiece();
    while (this.#piece !== undefined && !this.#isBlocked) {
      const piece = this.#piece;
      this.#piece = this.#makePiece();
      if (piece === NEXT_TURN) {
        this.#isBlocked = true;
        setImmediate(this.#onNextTurn);
      } else if (typeof piece === 'number') this.#channel.beginLine?.(piece);
      else if (this.#piece === undefined && this.#isEnding) this.#endWith(piece);
      else this.#isBlocked = !this.#channel.write(piece);
    }
    if (this.#piece === undefined && this.#isEnding) this.#endWith();
  }

  #endWith(text?: string): void {
    this.#isEnding = false;
    this.#channel.end(text);
  }

  #makePiece(): Piece | undefined {
    for (let text = this.#waiting[0]; text !== undefined; text = this.#waiting[0]) {
      const { done, value } = text.next();
      if (done !== true) return value;
      this.#waiting.shift();
    }
    return undefined;
  }
}

/** Answers a call that has failed with nothing sent so far: status, and the error as JSON. */
export function refuse(channel: ClientChannel, failure: RpcFailure): void {
  const { code, message } = failure;
  const challenge = code === 'Unauthenticated' ? [['WWW-Authenticate', message] as const] : [];
  channel.begin({ httpStatus: HTTP_STATUS[code], fields: [JSON_FIELD, ...challenge] });
  channel.end(errorText(failure));
}

function errorText({ code, message }: RpcFailure): string {
  return JSON.stringify({ code: StatusCode[code], message });
}
