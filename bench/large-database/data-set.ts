/** The keys under one prefix: how they are written, read and watched. */
import { randomBytes, randomInt } from 'node:crypto';
import {
  Compare,
  CompareTarget,
  Event,
  KeyValue,
  KVService,
  PutRequest,
  RangeRequest,
  RequestOp,
  WatchCreateRequest,
  WatchService,
} from '../../src/pb/index.ts';
import { BenchError } from '../bench-error.ts';
import type { ClientConnection } from '../http2/client-connection.ts';
import { ClientStream } from '../http2/client-stream.ts';
import { framedMessage } from '../http2/message-reader.ts';
import type { Call } from './client.ts';

const { Range, Txn } = KVService.methods;
const VALUE_OFFSETS = 16 * 1024 * 1024;
const FILL_PUTS_MAX = 100;
const FILL_BYTES = 500_000;

interface Entry {
  readonly key: Uint8Array;
  modRevision: number;
}

export class DataSet {
  readonly range: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };
  readonly size: number;
  /** Events with a whole previous value, over all watchers. */
  events = 0;
  /** Updates whose compare succeeded. */
  updates = 0;
  readonly #entries: Entry[];
  readonly #valueBytes: number;
  readonly #noise: Uint8Array;

  constructor(prefix: string, size: number, valueBytes: number) {
    this.range = { key: Buffer.from(`${prefix}/`), rangeEnd: Buffer.from(`${prefix}0`) };
    this.size = size;
    this.#entries = Array.from({ length: size }, (_, at) => ({
      key: Buffer.from(`${prefix}/${String(at).padStart(8, '0')}`),
      modRevision: 0,
    }));
    this.#valueBytes = valueBytes;
    this.#noise = randomBytes(VALUE_OFFSETS + valueBytes);
  }

  /** Writes all keys in random order, so that adjacent keys are apart on disk. Returns the last revision. */
  async fill(call: Call, lease = 0n): Promise<number> {
    const order = this.#entries
      .map((entry) => ({ entry, rank: Math.random() }))
      .sort((a, b) => a.rank - b.rank);
    const puts = Math.min(FILL_PUTS_MAX, Math.ceil(FILL_BYTES / this.#valueBytes));
    let revision = 0;
    while (order.length > 0) {
      const batch = order.splice(-puts);
      const { header } = await call(Txn, {
        success: batch.map(({ entry }) => this.#putOp(entry.key, lease)),
      });
      revision = header?.revision ?? 0;
      for (const { entry } of batch) entry.modRevision = revision;
    }
    return revision;
  }

  randomKey(): Uint8Array {
    return this.#entry(randomInt(this.size)).key;
  }

  /** Has `count` keys, which must be fewer than all. */
  randomSpan(count: number): DataSet['range'] {
    const at = randomInt(this.size - count);
    return { key: this.#entry(at).key, rangeEnd: this.#entry(at + count).key };
  }

  randomGets(count: number): RequestOp[] {
    return Array.from({ length: count }, () =>
      RequestOp.create({ requestRange: RangeRequest.create({ key: this.randomKey() }) }),
    );
  }

  async get(call: Call): Promise<void> {
    this.check((await call(Range, { key: this.randomKey() })).kvs, 1);
  }

  async list(call: Call): Promise<void> {
    this.check((await call(Range, this.range)).kvs, this.size);
  }

  async readPage(call: Call, limit: number): Promise<void> {
    const at = randomInt(this.size);
    const { kvs } = await call(Range, { ...this.range, key: this.#entry(at).key, limit });
    this.check(kvs, Math.min(limit, this.size - at));
  }

  /** Updates a random key if its revision is unchanged, as Kubernetes does. */
  async update(call: Call): Promise<void> {
    const entry = this.#entry(randomInt(this.size));
    const { succeeded, header } = await call(Txn, {
      compare: [Compare.create({ ...entry, target: CompareTarget.MOD })],
      success: [this.#putOp(entry.key, 0n)],
    });
    if (!succeeded) return;
    entry.modRevision = header?.revision ?? 0;
    this.updates++;
  }

  /** Counts {@link events} until the connection closes. Resolves when the watcher is created. */
  watch(connection: ClientConnection, startRevision = 0): Promise<void> {
    const { path, request, response } = WatchService.methods.Watch;
    const createRequest = WatchCreateRequest.create({ ...this.range, prevKv: true, startRevision });
    const bytes = framedMessage(request.encode(request.create({ createRequest })));
    return new Promise((resolve) => {
      const stream = new ClientStream({
        onMessage: (message, start, end) => {
          resolve();
          for (const event of response.decode(message.subarray(start, end)).events) {
            const { prevKv } = Event.decode(event);
            if (prevKv !== undefined && KeyValue.decode(prevKv).value.length === this.#valueBytes)
              this.events++;
          }
        },
        onEnd: () => {
          throw new BenchError('BENCH_STATUS', 'the server closed a watch stream');
        },
      });
      connection.begin(stream, path);
      connection.send(stream, { bytes, start: 0, end: bytes.length }, false);
      connection.flush();
    });
  }

  /** Throws BENCH_ANSWER unless `count` of the encoded pairs are long enough to hold a value. */
  check(kvs: readonly Uint8Array[], count: number): void {
    const found = kvs.filter(({ length }) => length > this.#valueBytes).length;
    if (found !== count)
      throw new BenchError('BENCH_ANSWER', `read ${found} values instead of ${count}`);
  }

  #entry(at: number): Entry {
    return this.#entries[at] as Entry;
  }

  #putOp(key: Uint8Array, lease: bigint): RequestOp {
    const offset = randomInt(VALUE_OFFSETS);
    const value = this.#noise.subarray(offset, offset + this.#valueBytes);
    return RequestOp.create({ requestPut: PutRequest.create({ key, value, lease }) });
  }
}
