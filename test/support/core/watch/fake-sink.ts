import { latin1 } from '../../../../src/base/bytes.ts';
import {
  isInMemory,
  joinUnspooled,
  type Part,
  type SpoolableMessage,
  SpooledBytes,
} from '../../../../src/base/spool.ts';
import { type MessageBatch, messagesOf } from '../../../../src/grpc/message-batch.ts';
import type { ResponseSink } from '../../../../src/mvcc/watch/index.ts';
import { Event, EventType, KeyValue, WatchResponse } from '../../../../src/pb/index.ts';

/** An event in short: `put k=v @5`, `delete k @6`, with ` was v` when it has a `prev_kv`. */
export type EventText = string;

/** A response in short: fields that are not zero, events as text. */
export interface ResponseText {
  readonly id: number;
  readonly revision: number;
  readonly created?: true;
  readonly canceled?: true;
  readonly reason?: string;
  readonly compactRevision?: number;
  readonly fragment?: true;
  readonly events?: readonly EventText[];
}

/** Buffers up to `capacity` responses, then applies backpressure until they are taken. */
export class FakeSink implements ResponseSink {
  capacity: number;
  readsEvents = false;
  readonly responses: Uint8Array[] = [];
  /** Those of `responses` that came in chunks. */
  readonly chunked: (readonly Part[])[] = [];
  /** Responses that are in a spool, and not among `responses`. */
  readonly spooled: (readonly Part[])[] = [];
  readonly runs: MessageBatch[] = [];
  #held = 0;

  constructor(capacity: number = Number.POSITIVE_INFINITY) {
    this.capacity = capacity;
  }

  send(response: SpoolableMessage): boolean {
    if (!(response instanceof Uint8Array))
      (isInMemory(response) ? this.chunked : this.spooled).push(response);
    if (isInMemory(response)) this.responses.push(joinUnspooled(response));
    else response.find((part) => part instanceof SpooledBytes)?.spool.retain();
    return ++this.#held < this.capacity;
  }

  sendMany(run: MessageBatch): boolean {
    this.runs.push(run);
    return [...messagesOf(run)].map((response) => this.send(response)).every(Boolean);
  }

  /** Releases the backpressure. */
  free(): void {
    this.#held = 0;
  }

  /** The responses since the last `read` or `take`. They still count towards the capacity. */
  read(): ResponseText[] {
    return this.responses.splice(0).map(responseText);
  }

  /** Reads the responses, and frees the capacity. */
  take(): ResponseText[] {
    this.free();
    return this.read();
  }
}

export function responseText(bytes: Uint8Array): ResponseText {
  const response = WatchResponse.decode(bytes);
  return {
    id: Number(response.watchId),
    revision: response.header?.revision ?? 0,
    ...(response.created && { created: true }),
    ...(response.canceled && { canceled: true }),
    ...(response.cancelReason !== '' && { reason: response.cancelReason }),
    ...(response.compactRevision !== 0 && { compactRevision: response.compactRevision }),
    ...(response.fragment && { fragment: true }),
    ...(response.events.length > 0 && { events: response.events.map(eventText) }),
  };
}

function eventText(bytes: Uint8Array): EventText {
  const event = Event.decode(bytes);
  const kv = KeyValue.decode(event.kv ?? new Uint8Array());
  const previous = event.prevKv === undefined ? undefined : KeyValue.decode(event.prevKv);
  const was = previous === undefined ? '' : ` was ${latin1(previous.value)}`;
  if (event.type === EventType.DELETE) return `delete ${latin1(kv.key)} @${kv.modRevision}${was}`;
  return `put ${latin1(kv.key)}=${latin1(kv.value)} @${kv.modRevision}${was}`;
}
