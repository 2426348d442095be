/** Server-streaming calls: one request, and any number of responses. */
import { copyBytes } from '../base/bytes.ts';
import { lengthOf, type MaybeChunked } from '../base/chunks.ts';
import type { StreamUser } from '../http2/index.ts';
import type { ServerStreamCall, ServiceMethod } from './call.ts';
import type { MessageBatch } from './message-batch.ts';
import { growWindowForMessage, type MessageReader, requestReader } from './message-reader.ts';
import { receivedMessage } from './received-message.ts';
import { type CallRequest, ServedCall } from './served-call.ts';
import type { MethodScope } from './server-scope.ts';

type Handler = Extract<ServiceMethod, { kind: 'server-stream' }>['handler'];

export class ServedStreamCall extends ServedCall implements ServerStreamCall {
  #drainListener: (() => void) | undefined = undefined;

  send(message: MaybeChunked): boolean {
    if (!(message instanceof Uint8Array)) return this.sendChunks(message);
    return this.open ? this.sendMessage(message) : true;
  }

  sendMany(batch: MessageBatch): boolean {
    return this.open ? this.sendMessageBatch(batch) : true;
  }

  sendChunks(chunks: readonly Uint8Array[]): boolean {
    return this.open ? this.sendMessageChunks(chunks) : true;
  }

  onDrain(listener: () => void): void {
    this.#drainListener = listener;
  }

  override handleDrain(): void {
    if (!this.unblock() || !this.open) return;
    const listener = this.#drainListener;
    if (listener !== undefined) this.notify(listener);
  }
}

/** Measures its messages and its waits, for the slow request log. */
class MeasuredStreamCall extends ServedStreamCall {
  streamedBytes = 0;
  #blockedSinceMs: number | undefined = undefined;
  #blockedMs = 0;

  get blockedMs(): number {
    const sinceMs = this.#blockedSinceMs;
    return (
      this.#blockedMs +
      (sinceMs === undefined ? 0 : this.scope.server.clock.monotonicMs() - sinceMs)
    );
  }

  protected override sendMessage(message: Uint8Array): boolean {
    return this.#measure(message.length, super.sendMessage(message));
  }

  protected override sendMessageChunks(chunks: readonly Uint8Array[]): boolean {
    const total = this.streamedBytes + lengthOf(chunks);
    // With gzip, this goes through `sendMessage`, which has counted the bytes.
    const isWritable = super.sendMessageChunks(chunks);
    return this.#measure(total - this.streamedBytes, isWritable);
  }

  override handleDrain(): void {
    this.#blockedMs = this.blockedMs;
    this.#blockedSinceMs = undefined;
    super.handleDrain();
  }

  #measure(bytes: number, isWritable: boolean): boolean {
    this.streamedBytes += bytes;
    if (!isWritable) this.#blockedSinceMs ??= this.scope.server.clock.monotonicMs();
    return isWritable;
  }
}

/** Runs the handler once the request body has ended after exactly one message. */
export class ServerStreamReceiver implements StreamUser {
  readonly #call: ServedStreamCall;
  readonly #scope: MethodScope;
  readonly #handler: Handler;
  readonly #request: CallRequest;
  readonly #reader: MessageReader;
  #message: Uint8Array | undefined = undefined;

  constructor(scope: MethodScope, handler: Handler, request: CallRequest) {
    this.#scope = scope;
    this.#handler = handler;
    this.#request = request;
    this.#reader = requestReader(scope.server, request.stream);
    this.#call = new MeasuredStreamCall(scope, request);
    this.#call.markStarted();
  }

  onData(bytes: Uint8Array): void {
    const reader = this.#reader;
    reader.push(bytes);
    while (this.#call.open && reader.read()) this.#handleMessage();
    if (reader.failure !== undefined) this.#call.fail(reader.failure);
    reader.releaseInput();
    growWindowForMessage(reader, this.#request.stream);
  }

  onEnd(): void {
    const call = this.#call;
    const message = this.#message;
    if (this.#reader.isInMessage) {
      call.fail({ code: 'Internal', message: 'unexpected EOF' });
    } else if (message === undefined) {
      call.fail(violation('received no request message from non-client-streaming RPC'));
    } else if (call.open) {
      this.#message = undefined;
      try {
        this.#handler(call, message);
      } catch (error) {
        call.handleError(error);
      }
    }
  }

  onCancel(): void {
    this.#call.handleCancel();
  }

  onDrain(): void {
    this.#call.handleDrain();
  }

  #handleMessage(): void {
    const { format } = this.#request;
    const message = receivedMessage(this.#reader, format.isGzip, this.#scope.server);
    if (!(message instanceof Uint8Array)) {
      this.#call.fail(message);
    } else if (this.#message !== undefined) {
      const what = 'received multiple request messages for non-client-streaming RPC';
      this.#call.fail(violation(what));
    } else {
      this.#call.countReceived(message);
      // Copied, because it is kept until the body ends, and a view would pin the whole socket read
      // buffer.
      this.#message = copyBytes(message);
      this.#call.request = this.#message;
    }
  }
}

function violation(what: string): { code: 'Internal'; message: string } {
  return { code: 'Internal', message: `cardinality violation: ${what}` };
}
