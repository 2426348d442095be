/** Sends stream messages with backpressure, so that only one is buffered at a time. */
import type { ServerStreamCall } from '../../grpc/index.ts';

export class PacedSender {
  readonly #call: ServerStreamCall;
  /** Resolves the pending `send`, if there is one. */
  #wake: (() => void) | undefined;

  constructor(call: ServerStreamCall) {
    this.#call = call;
    call.onDrain(() => this.#wake?.());
    call.onCancel(() => this.#wake?.());
  }

  /** Sends a message. Resolves when the stream can take the next one, or is cancelled. */
  async send(chunks: readonly Uint8Array[]): Promise<void> {
    if (this.#call.sendChunks(chunks) || this.#call.cancelled) return;
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
    this.#wake = undefined;
  }
}
