/** An in-process socket pair: what is written to one side is read from the other. */
import { Duplex } from 'node:stream';

export interface SocketPair {
  readonly client: SocketEnd;
  readonly server: SocketEnd;
}

/**
 * One side of the pair. It buffers up to its high-water mark plus one write, and then applies
 * backpressure to the other side.
 *
 * After one side is destroyed, the other reads the remaining data and then EOF. Writes to a
 * destroyed side are discarded.
 */
export class SocketEnd extends Duplex {
  #other: SocketEnd | undefined;
  /** Callback of the other side's pending write; called when this side wants more data. */
  #onConsumed: (() => void) | undefined;

  /** Connects two new sockets to each other. */
  static connect(client: SocketEnd, server: SocketEnd): SocketPair {
    client.#other = server;
    server.#other = client;
    return { client, server };
  }

  override _read(): void {
    const onConsumed = this.#onConsumed;
    this.#onConsumed = undefined;
    onConsumed?.();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, onConsumed: () => void): void {
    const other = this.#other;
    // After an empty chunk, with which a response ends, Node may not call `_read` again.
    if (other === undefined || other.destroyed || chunk.length === 0) {
      onConsumed();
      return;
    }
    other.#onConsumed = onConsumed;
    other.push(chunk);
  }

  override _final(callback: () => void): void {
    this.#other?.push(null);
    callback();
  }

  override _destroy(error: Error | null, callback: (error: Error | null) => void): void {
    this._read();
    this.#other?.push(null);
    callback(error);
  }
}
