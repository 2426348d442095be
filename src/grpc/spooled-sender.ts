/**
 * Sends gRPC messages that are stored in a spool (`base/spool.ts`), a temporary file for responses
 * that do not fit in memory. A message is read back one part at a time, as the client consumes it,
 * so that a stream holds only one part in memory.
 */
import { concatBytes, EMPTY_BYTES } from '../base/bytes.ts';
import { ChunkCutter, lengthOf } from '../base/chunks.ts';
import { messageOf } from '../base/error-text.ts';
import {
  BLOCK_BYTES,
  type Part,
  type Spool,
  type SpoolableMessage,
  SpooledBytes,
} from '../base/spool.ts';
import type { Call } from './call.ts';
import { messagePrefix } from './message-prefix.ts';

/**
 * The largest part that is read back at once. Parts start at one block and double while memory is
 * available, so a client that stops reading holds about as much memory as it has already read.
 */
const PART_BYTES_MAX = 8 * BLOCK_BYTES;

/** etcd's maximum message size. The 32-bit length prefix allows only twice as much. */
const MESSAGE_BYTES_MAX = 2 ** 31 - 1;

export interface SenderEvents {
  /** Sends a complete message, for a call that does not support `sendPart`. */
  whole(message: Uint8Array): void;
  /** All queued messages have been sent, and the call is writable. */
  idle(): void;
}

/** The prefix of a message that is sent in parts. Aborts the call instead if the message is too large. */
export function prefixOrAbort(call: Pick<Call, 'abort'>, bytes: number): Uint8Array | undefined {
  if (bytes <= MESSAGE_BYTES_MAX) return messagePrefix(0, bytes);
  const message = `grpc: trying to send message larger than max (${bytes} vs. ${MESSAGE_BYTES_MAX})`;
  call.abort({ code: 'ResourceExhausted', message });
  return undefined;
}

export class SpooledSender {
  readonly #call: Pick<Call, 'sendPart' | 'abort'>;
  readonly #events: SenderEvents;
  readonly #queue: (readonly Part[])[] = [];
  /** For each spool that a queued message retains, the function that releases it. */
  readonly #releases: (() => void)[] = [];
  #partBytes = BLOCK_BYTES;
  /** If the first message has begun: the result of its last `sendPart`. */
  #begun: Promise<boolean> | undefined;

  constructor(call: Pick<Call, 'sendPart' | 'abort'>, events: SenderEvents) {
    this.#call = call;
    this.#events = events;
  }

  /**
   * While true, all further messages of the call must go through `add`, to preserve their order.
   */
  get isBusy(): boolean {
    return this.#queue.length > 0;
  }

  add(message: SpoolableMessage): void {
    const parts = message instanceof Uint8Array ? [message] : message;
    const spool = spoolOf(parts);
    if (spool !== undefined) this.#releases.push(spool.retain());
    // If a message was already queued, `#sendAll` is running, and will send this one too.
    if (this.#queue.push(parts) > 1) return;
    this.#sendAll().catch((error: unknown) => {
      this.#release();
      const message = `failed to read a spooled response: ${messageOf(error)}`;
      this.#call.abort({ code: 'Unavailable', message });
    });
  }

  /** Like a first {@link add}, for the rest of a message. `lastPart` is the result of its last `sendPart`. */
  addRest(rest: SpoolableMessage, lastPart: Promise<boolean>): void {
    this.#begun = lastPart;
    this.add(rest);
  }

  async #sendAll(): Promise<void> {
    let isOpen = true;
    // The loop also reaches messages that `add` queues meanwhile. Once the call has completed, the
    // remaining messages are skipped.
    for (const parts of this.#queue) isOpen &&= await this.#send(parts);
    this.#queue.length = 0;
    this.#release();
    if (isOpen) this.#events.idle();
  }

  /**
   * Sends one message, part by part, and waits for backpressure after each part. Resolves to false
   * if the call has completed meanwhile, or is aborted because the message is too large.
   */
  async #send(parts: readonly Part[]): Promise<boolean> {
    const call = this.#call;
    const begun = this.#begun;
    this.#begun = undefined;
    if (begun !== undefined && !(await begun)) return false;
    const prefix = begun === undefined ? prefixOrAbort(call, lengthOf(parts)) : EMPTY_BYTES;
    if (prefix === undefined) return false;
    if (call.sendPart === undefined) {
      this.#events.whole(await readParts(parts));
      return true;
    }
    const cutter = new ChunkCutter([prefix, ...parts]);
    const spool = spoolOf(parts);
    while (!cutter.isDone) {
      // When memory is short, go back to the smallest part.
      if (spool?.mayRead(this.#partBytes) === false) this.#partBytes = BLOCK_BYTES;
      if (!(await call.sendPart(await readParts(cutter.takeWhole(this.#partBytes))))) return false;
      this.#partBytes = Math.min(2 * this.#partBytes, PART_BYTES_MAX);
    }
    return true;
  }

  #release(): void {
    for (const release of this.#releases.splice(0)) release();
  }
}

function spoolOf(parts: readonly Part[]): Spool | undefined {
  return parts.find((part) => part instanceof SpooledBytes)?.spool;
}

async function readParts(parts: readonly Part[]): Promise<Uint8Array> {
  const reads = parts.map(async (part) => (part instanceof Uint8Array ? part : part.read()));
  return concatBytes(await Promise.all(reads));
}
