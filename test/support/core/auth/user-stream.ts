import type { ClientDuplexStream } from '@grpc/grpc-js';
import {
  type CallError,
  decodeResponse,
  encodeRequest,
  type Fields,
} from '../../clients/grpc-client.ts';
import { until } from '../../until.ts';

/** A stream whose answers are asked for one by one. */
export class UserStream {
  readonly #path: string;
  readonly #stream: ClientDuplexStream<Buffer, Buffer>;
  readonly #answers: (Fields | string)[] = [];

  constructor(path: string, stream: ClientDuplexStream<Buffer, Buffer>) {
    this.#path = path;
    this.#stream = stream;
    const come = (answer: Fields | string): void => {
      this.#answers.push(answer);
    };
    stream.on('data', (bytes: Buffer) => come(decodeResponse(path, bytes)));
    stream.on('error', ({ code, details }: CallError) => come(`${code} ${details}`));
  }

  write(request: Fields): void {
    this.#stream.write(encodeRequest(this.#path, request));
  }

  /** The next response, or the code and text of an error that ends the stream. */
  next(): Promise<Fields | string> {
    return until(`a response of ${this.#path}`, () => this.#answers.shift());
  }

  cancel(): void {
    this.#stream.cancel();
  }
}
