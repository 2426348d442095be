/**
 * Sends messages of a stream as fast as the client takes them, so that only one of them is in
 * memory.
 */
import type { ServerStreamCall } from '../../grpc/index.ts';

export class PacedSender {
  readonly #call: ServerStreamCall;
  /** Ends the wait for the client; undefined while nothing waits. */
  #goOn: (() => void) | undefined;

  constructor(call: ServerStreamCall) {
    this.#call = call;
    call.onDrain(() => this.#goOn?.());
    call.onCancel(() => this.#goOn?.());
  }

  /** Sends a message; resolves when the client has room for the next one, or is gone. */
  async send(pieces: readonly Uint8Array[]): Promise<void> {
    if (this.#call.sendChunks(pieces) || this.#call.cancelled) return;
    await new Promise<void>((resolve) => {
      this.#goOn = resolve;
    });
    this.#goOn = undefined;
  }
}
