/** Unary calls: one request and one response. */
import { readU32Be } from '../base/bytes.ts';
import type { MaybeChunked } from '../base/chunks.ts';
import type { StreamUser } from '../http2/index.ts';
import type { ServiceMethod, UnaryCall } from './call.ts';
import { PREFIX_BYTES } from './message-prefix.ts';
import { growWindowForMessage, type MessageReader, requestReader } from './message-reader.ts';
import { receivedMessage } from './received-message.ts';
import { type CallRequest, ServedCall } from './served-call.ts';
import type { MethodScope } from './server-scope.ts';

type Handler = Extract<ServiceMethod, { kind: 'unary' }>['handler'];

class ServedUnaryCall extends ServedCall implements UnaryCall {
  reply(response: MaybeChunked): void {
    if (!this.cancelled) return this.finish(response);
    this.scope.server.ended.recordLate?.(
      this,
      response instanceof Uint8Array ? [response] : response,
    );
  }
}

/**
 * Runs the handler as soon as the first message is complete, without waiting for the end of the
 * body. Later data is dropped, as in grpc-go.
 */
export class UnaryReceiver implements StreamUser {
  readonly #call: ServedUnaryCall;
  readonly #scope: MethodScope;
  readonly #handler: Handler;
  readonly #request: CallRequest;
  #reader: MessageReader | undefined = undefined;
  #isServed = false;

  constructor(scope: MethodScope, handler: Handler, request: CallRequest) {
    this.#scope = scope;
    this.#handler = handler;
    this.#request = request;
    this.#call = new ServedUnaryCall(scope, request);
  }

  onData(bytes: Uint8Array): void {
    if (this.#isServed || !this.#call.open) return;
    if (this.#reader === undefined) {
      const end = plainMessageEnd(bytes, this.#scope.server.messageBytesMax);
      if (end > 0) {
        this.#serve(bytes.subarray(PREFIX_BYTES, end));
        return;
      }
      this.#reader = requestReader(this.#scope.server, this.#request.stream);
    }
    this.#collect(this.#reader, bytes);
  }

  onEnd(): void {
    if (this.#isServed) return;
    const isTruncated = this.#reader?.isInMessage === true;
    this.#call.fail({ code: 'Unknown', message: isTruncated ? 'unexpected EOF' : 'EOF' });
  }

  onCancel(): void {
    this.#call.handleCancel();
  }

  onDrain(): void {
    this.#call.handleDrain();
  }

  #collect(reader: MessageReader, bytes: Uint8Array): void {
    reader.push(bytes);
    if (reader.read()) {
      const message = receivedMessage(reader, this.#request.format.isGzip, this.#scope.server);
      reader.releaseInput();
      if (message instanceof Uint8Array) this.#serve(message);
      else this.#call.fail(message);
    } else if (reader.failure !== undefined) {
      this.#call.fail(reader.failure);
    } else {
      reader.releaseInput();
      growWindowForMessage(reader, this.#request.stream);
    }
  }

  #serve(message: Uint8Array): void {
    this.#isServed = true;
    this.#reader = undefined;
    const call = this.#call;
    call.markStarted();
    call.countReceived(message);
    call.request = message;
    try {
      this.#handler(call, message);
    } catch (error) {
      call.handleError(error);
    }
  }
}

/** The end offset of the first message; 0 if it is incomplete, compressed or too large. */
function plainMessageEnd(bytes: Uint8Array, messageBytesMax: number): number {
  if (bytes.length < PREFIX_BYTES || bytes[0] !== 0) return 0;
  const length = readU32Be(bytes, 1);
  return length <= messageBytesMax && PREFIX_BYTES + length <= bytes.length
    ? PREFIX_BYTES + length
    : 0;
}
