/** One call of the JSON gateway: JSON in, messages to the gRPC server and back, JSON out. */
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import {
  type CallClient,
  type CallTarget,
  InProcessCall,
  type RpcFailure,
} from '../../../grpc/index.ts';
import type { ApiMethod } from './api-paths.ts';
import type { ChannelUser, ClientChannel } from './client-channel.ts';
import { JsonAnswer, refuse } from './json-answer.ts';
import { JsonError } from './json-error.ts';
import { messageFromJson } from './message-from-json.ts';
import { ValueSplitter } from './value-splitter.ts';

export interface JsonCallOptions {
  readonly method: ApiMethod;
  readonly target: CallTarget;
  /** Bytes of one JSON value of the client; a longer one is refused. */
  readonly valueBytesMax: number;
}

/**
 * A method with a stream of requests gets every JSON value that the client sends. Any other method
 * gets the first one, or an empty message if there is none; further values are dropped.
 *
 * JSON that cannot be read refuses the call. Once a request was passed on, it only ends the stream
 * of requests, as in etcd, since part of the answer may have been sent.
 */
export class JsonCall implements ChannelUser, CallClient {
  readonly #channel: ClientChannel;
  readonly #method: ApiMethod;
  readonly #target: CallTarget;
  readonly #values: ValueSplitter;
  readonly #answer: JsonAnswer;
  #call: InProcessCall | undefined;
  /**
   * `open`: the client's JSON is read; `waiting`: it waits for the service; `over`: it is dropped.
   */
  #intake: 'open' | 'waiting' | 'over' = 'open';

  constructor(channel: ClientChannel, { method, target, valueBytesMax }: JsonCallOptions) {
    this.#channel = channel;
    this.#method = method;
    this.#target = target;
    this.#values = new ValueSplitter({ valueBytesMax });
    this.#answer = new JsonAnswer(channel, method, () => this.drained());
  }

  take(bytes: Uint8Array): void {
    if (this.#isOver) return;
    this.#values.push(bytes);
    // A paused channel may still hand over what it had read.
    if (this.#intake === 'open') this.#read(() => this.#values.next());
  }

  end(): void {
    if (this.#isOver) return;
    this.#read(() => this.#values.end());
    if (this.#isOver) return;
    // A method with one request has got none, or the intake would be over: it gets an empty one.
    if (!this.#method.requestStream) this.#send(EMPTY_BYTES);
    this.#finish();
  }

  drained(): void {
    if (this.#answer.drained()) this.#call?.drained();
  }

  closed(): void {
    this.#intake = 'over';
    this.#call?.cancel();
  }

  onMessage(message: Uint8Array): boolean {
    return this.#answer.message(message);
  }

  onEnd(failure: RpcFailure | undefined): void {
    this.#dropRest();
    this.#answer.end(failure);
  }

  onReset(): void {
    this.#channel.cut();
  }

  onDrain(): void {
    if (this.#intake !== 'waiting') return;
    this.#intake = 'open';
    this.#channel.resume();
    this.#read(() => this.#values.next());
  }

  get #isOver(): boolean {
    return this.#intake === 'over';
  }

  /** Passes on the values that `next` gives, until there are none or the service has no room. */
  #read(next: () => Uint8Array | undefined): void {
    try {
      for (let json = next(); json !== undefined; json = next()) {
        const hasRoom = this.#send(messageFromJson(this.#method.request, json));
        if (!this.#method.requestStream) this.#finish();
        if (this.#isOver) return;
        if (!hasRoom) {
          this.#intake = 'waiting';
          this.#channel.pause();
          return;
        }
      }
    } catch (error) {
      if (!(error instanceof JsonError)) throw error;
      this.#refuse(error);
    }
  }

  #send(message: Uint8Array): boolean {
    this.#call ??= new InProcessCall(this.#target, this);
    return this.#call.send(message);
  }

  #finish(): void {
    this.#dropRest();
    this.#call ??= new InProcessCall(this.#target, this);
    this.#call.closeSend();
  }

  #refuse({ code, message }: JsonError): void {
    if (this.#call !== undefined) {
      this.#finish();
      return;
    }
    this.#dropRest();
    const status = code === 'JSON_TOO_LARGE' ? 'ResourceExhausted' : 'InvalidArgument';
    refuse(this.#channel, { code: status, message });
  }

  #dropRest(): void {
    this.#intake = 'over';
    this.#channel.resume();
  }
}
