/** Many readers and a few writers, fast enough for millions of reads, which know what is stale. */
import assert from 'node:assert/strict';
import { ClientStream } from '../../../bench/http2/client-stream.ts';
import { ConnectionGroup } from '../../../bench/load/connection-group.ts';
import { equalBytes } from '../../../src/base/bytes.ts';
import { utf8Bytes } from '../../../src/base/utf8.ts';
import { framedMessage } from '../../../src/grpc/index.ts';
import {
  KeyValue,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
} from '../../../src/pb/index.ts';

const KEYS = Array.from({ length: 200 }, (_, at) => utf8Bytes(`fresh/${at}`));
const READS = KEYS.map((key) =>
  framedMessage(0, RangeRequest.encode(RangeRequest.create({ key }))),
);
/** The other keys are written once, and then pushed out of the shared rows by long values. */
const HOT_KEYS = 20;
const FILLER = framedMessage(
  0,
  PutRequest.encode(PutRequest.create({ key: utf8Bytes('filler'), value: new Uint8Array(16_000) })),
);

/** A framed request, and who looks at its answer. */
type Exchange = readonly [request: Uint8Array, check: (answer: Uint8Array) => void];

export class FreshReads {
  reads = 0;
  writes = 0;
  /** The newest revision that any client has been told of: of the store, and of each key. */
  revision = 0;
  readonly #floors = KEYS.map(() => 0);
  readonly #group: ConnectionGroup;

  constructor(endpoints: readonly string[]) {
    const ports = endpoints.map((endpoint) => Number(endpoint.split(':')[1]));
    this.#group = new ConnectionGroup(
      ports.map((port) => ({ host: '127.0.0.1', port })),
      9,
    );
  }

  /** Rejects at the first answer that is stale or torn. Calls that are refused do not count. */
  async run(total: number): Promise<void> {
    const start = (done: () => void): void => {
      for (let at = 0; at < 9; at++) this.#loop(at, 'Put', () => this.#write());
      for (let at = 0; at < 9; at++) this.#loop(at, 'Put', () => [FILLER, () => undefined]);
      for (let at = 0; at < 1800; at++) {
        this.#loop(at, 'Range', () => {
          if (this.reads >= total) done();
          return this.#read();
        });
      }
    };
    await this.#group.run(start, () => this.reads).finally(() => this.#group.close());
  }

  #write(): Exchange {
    const number = this.writes++;
    const at = number < KEYS.length ? number : number % HOT_KEYS;
    const value = new Uint8Array(1 + (number % 255)).fill(1 + (number % 255));
    const request = PutRequest.encode(PutRequest.create({ key: KEYS[at] as Uint8Array, value }));
    return [
      framedMessage(0, request),
      (answer) => this.#saw(at, PutResponse.decode(answer).header?.revision ?? 0),
    ];
  }

  #read(): Exchange {
    const at = Math.floor(Math.random() * (this.reads % 2 === 0 ? HOT_KEYS : KEYS.length));
    const [floor = 0, storeFloor] = [this.#floors[at], this.revision];
    const check = (answer: Uint8Array): void => {
      const { header, kvs } = RangeResponse.decode(answer);
      const { key, value, modRevision } = KeyValue.decode(kvs[0] ?? new Uint8Array(0));
      assert.ok(modRevision >= floor, 'the row is not stale');
      assert.ok((header?.revision ?? 0) >= Math.max(storeFloor, modRevision), 'nor is the header');
      const isWhole =
        equalBytes(key, KEYS[at] as Uint8Array) &&
        value[0] === value.length &&
        value.at(-1) === value.length;
      assert.ok(kvs.length === 0 || isWhole, 'the row is not torn');
      this.#saw(at, modRevision);
      this.reads++;
    };
    return [READS[at] as Uint8Array, check];
  }

  #saw(at: number, revision: number): void {
    this.#floors[at] = Math.max(this.#floors[at] ?? 0, revision);
    this.revision = Math.max(this.revision, revision);
  }

  #loop(number: number, method: string, next: () => Exchange): void {
    const connection = this.#group.connection(number);
    const path = `/etcdserverpb.KV/${method}`;
    let exchange: Exchange;
    const ask = (): void => {
      exchange = next();
      connection.begin(stream, path);
      connection.send(stream, { bytes: exchange[0], start: 0, end: exchange[0].length }, true);
    };
    const stream = new ClientStream({
      onMessage: (bytes, start, end) => exchange[1](bytes.subarray(start, end)),
      onEnd: ask,
      onRefusal: ask,
    });
    ask();
  }
}
