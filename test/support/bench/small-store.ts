/** A store in a few lines, served through our gRPC server, that misbehaves when told to. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import type { Server } from '../../../bench/run/servers.ts';
import { latin1 } from '../../../src/base/bytes.ts';
import {
  type BidiCall,
  type ServerStreamCall,
  type ServiceMethod,
  type ServiceTable,
  type UnaryCall,
} from '../../../src/grpc/index.ts';
import {
  CompactionRequest,
  CompactionResponse,
  CompareTarget,
  DeleteRangeResponse,
  Event,
  EventType,
  KeyValue,
  KVService,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseService,
  MaintenanceService,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  ResponseHeader,
  SnapshotResponse,
  StatusResponse,
  TxnRequest,
  TxnResponse,
  WatchRequest,
  WatchResponse,
  WatchService,
} from '../../../src/pb/index.ts';
import { GrpcEndpoint } from '../core/grpc/grpc-endpoint.ts';

/** What goes wrong, each at the nth operation of its kind, counted from 1. */
export interface Faults {
  failPut?: number;
  /** Acknowledged, but not done. */
  losePut?: number;
  shortenValue?: number;
  expireLease?: number;
  dropEvent?: number;
  repeatEvent?: number;
  spoilDigest?: number;
}

interface Stored {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
}

interface Write {
  readonly key: string;
  readonly event: Uint8Array;
}

/** A key, or the range from it to `end`. */
interface Watcher {
  readonly call: BidiCall;
  readonly id: bigint;
  readonly key: string;
  readonly end: string;
}

/** What a compaction takes. */
export const COMPACTION_MS = 50;

export class SmallStore {
  /** Revision of the last compaction. */
  compactedAt: number | undefined;
  /** Who it is, and who it says that leads. */
  memberId = 1n;
  leader = 1n;
  readonly #faults: Faults;
  readonly #values = new Map<string, Stored>();
  readonly #watchers: Watcher[] = [];
  readonly #counts = new Map<keyof Faults, number>();
  #revision = 1;

  constructor(faults: Faults = {}) {
    this.#faults = faults;
  }

  get table(): ServiceTable {
    const { Put, Range, Txn, DeleteRange, Compact } = KVService.methods;
    const { Status } = MaintenanceService.methods;
    const { LeaseGrant, LeaseKeepAlive } = LeaseService.methods;
    const unary = (handler: (call: UnaryCall, request: Uint8Array) => void): ServiceMethod => ({
      kind: 'unary',
      handler,
    });
    return new Map<string, ServiceMethod>([
      [Put.path, unary((call, request) => this.#answerPut(call, PutRequest.decode(request)))],
      [Range.path, unary((call, request) => call.reply(this.#range(RangeRequest.decode(request))))],
      [Txn.path, unary((call, request) => call.reply(this.#txn(TxnRequest.decode(request))))],
      [DeleteRange.path, unary((call) => call.reply(this.#deleteAll()))],
      [Compact.path, unary((call, request) => this.#compact(call, request))],
      [Status.path, unary((call) => call.reply(this.#status()))],
      [LeaseGrant.path, unary((call) => call.reply(this.#grant()))],
      [LeaseKeepAlive.path, { kind: 'bidi', handler: (call) => this.#keepAlive(call) }],
      [
        MaintenanceService.methods.Snapshot.path,
        { kind: 'server-stream', handler: (call) => this.#snapshot(call) },
      ],
      [WatchService.methods.Watch.path, { kind: 'bidi', handler: (call) => this.#watch(call) }],
    ]);
  }

  get keys(): number {
    return this.#values.size;
  }

  #answerPut(call: UnaryCall, request: PutRequest): void {
    if (this.#isDue('failPut')) {
      call.fail({ code: 'Unavailable', message: 'etcdserver: no leader' });
      return;
    }
    if (!this.#isDue('losePut')) this.#put(request, ++this.#revision);
    call.reply(PutResponse.encode(PutResponse.create({ header: this.#header() })));
  }

  #put({ key, value }: PutRequest, modRevision: number): void {
    const name = latin1(key);
    const former = this.#values.get(name);
    const stored = {
      key,
      value,
      createRevision: former?.createRevision ?? modRevision,
      modRevision,
    };
    this.#values.set(name, stored);
    this.#record(EventType.PUT, stored, former);
  }

  #delete(key: Uint8Array, modRevision: number): void {
    const name = latin1(key);
    const former = this.#values.get(name);
    this.#values.delete(name);
    const tombstone = { key, value: new Uint8Array(0), createRevision: 0, modRevision };
    this.#record(EventType.DELETE, tombstone, former);
  }

  #record(type: EventType, stored: Stored, former: Stored | undefined): void {
    const kv = KeyValue.encode(KeyValue.create(stored));
    const prevKv = former === undefined ? undefined : KeyValue.encode(KeyValue.create(former));
    const event = Event.encode(Event.create({ type, kv, prevKv }));
    const write = { key: latin1(stored.key), event };
    for (const watcher of this.#watchers) this.#tell(watcher, write);
  }

  #tell(watcher: Watcher, { key, event }: Write): void {
    if (!isIn(watcher, key) || this.#isDue('dropEvent')) return;
    const response = WatchResponse.create({ watchId: watcher.id, events: [event] });
    const times = this.#isDue('repeatEvent') ? 2 : 1;
    for (let time = 0; time < times; time++) watcher.call.send(WatchResponse.encode(response));
  }

  /** Of the present, whatever revision is asked for. */
  #range({ key, rangeEnd, keysOnly, countOnly, limit }: RangeRequest): Uint8Array {
    const range = { key: latin1(key), end: latin1(rangeEnd) };
    const found = [...this.#values.keys()].filter((name) => isIn(range, name)).sort();
    const returned = countOnly ? [] : found.slice(0, limit === 0 ? undefined : limit);
    const kvs = returned.map((name) => {
      const stored = this.#values.get(name) as Stored;
      const value = this.#isDue('shortenValue') ? stored.value.subarray(1) : stored.value;
      const fields = { ...stored, value: keysOnly ? new Uint8Array(0) : value };
      return KeyValue.encode(KeyValue.create(fields));
    });
    const more = !countOnly && kvs.length < found.length;
    const answer = { header: this.#header(), kvs, more, count: found.length };
    return RangeResponse.encode(RangeResponse.create(answer));
  }

  /** Every compare of a load asks whether a key exists, or whether it is as it was. */
  #txn({ compare, success }: TxnRequest): Uint8Array {
    const succeeded = compare.every(({ key, target, modRevision }) => {
      const found = this.#values.get(latin1(key))?.modRevision;
      return target === CompareTarget.MOD ? (found ?? 0) === modRevision : found !== undefined;
    });
    if (succeeded) {
      this.#revision++;
      for (const { requestPut, requestDeleteRange } of success) {
        if (requestPut !== undefined) this.#put(requestPut, this.#revision);
        if (requestDeleteRange !== undefined) this.#delete(requestDeleteRange.key, this.#revision);
      }
    }
    return TxnResponse.encode(TxnResponse.create({ header: this.#header(), succeeded }));
  }

  #deleteAll(): Uint8Array {
    this.#values.clear();
    this.#revision++;
    return DeleteRangeResponse.encode(DeleteRangeResponse.create({ header: this.#header() }));
  }

  /** Takes a moment. */
  #compact(call: UnaryCall, request: Uint8Array): void {
    this.compactedAt = CompactionRequest.decode(request).revision;
    const answer = CompactionResponse.create({ header: this.#header() });
    setTimeout(() => call.reply(CompactionResponse.encode(answer)), COMPACTION_MS);
  }

  #status(): Uint8Array {
    const dbSizeInUse = this.compactedAt === undefined ? 1000 : 400;
    const fields = { header: this.#header(), leader: this.leader, dbSize: 1000, dbSizeInUse };
    return StatusResponse.encode(StatusResponse.create(fields));
  }

  #grant(): Uint8Array {
    return LeaseGrantResponse.encode(LeaseGrantResponse.create({ header: this.#header() }));
  }

  #keepAlive(call: BidiCall): void {
    call.onMessage((message) => {
      const { ID } = LeaseKeepAliveRequest.decode(message);
      const TTL = this.#isDue('expireLease') ? 0 : 600;
      call.send(LeaseKeepAliveResponse.encode({ header: this.#header(), ID, TTL }));
    });
  }

  #watch(call: BidiCall): void {
    call.onMessage((message) => {
      const { createRequest, progressRequest } = WatchRequest.decode(message);
      const header = this.#header();
      if (progressRequest !== undefined) {
        call.send(WatchResponse.encode(WatchResponse.create({ header, watchId: -1n })));
      }
      if (createRequest === undefined) return;
      const { watchId, key, rangeEnd } = createRequest;
      const watcher = { call, id: watchId, key: latin1(key), end: latin1(rangeEnd) };
      this.#watchers.push(watcher);
      call.send(WatchResponse.encode(WatchResponse.create({ watchId, created: true })));
    });
  }

  /** A file of so many bytes as there are keys. */
  #snapshot(call: ServerStreamCall): void {
    const file = new Uint8Array(this.#values.size);
    const half = file.length >> 1;
    const send = (blob: Uint8Array, remainingBytes: number): void =>
      void call.send(SnapshotResponse.encode(SnapshotResponse.create({ blob, remainingBytes })));
    send(file.subarray(0, half), file.length - half);
    send(file.subarray(half), 0);
    const content = this.#isDue('spoilDigest') ? file.subarray(1) : file;
    send(createHash('sha256').update(content).digest(), 0);
    call.end();
  }

  #header(): ResponseHeader {
    return ResponseHeader.create({
      clusterId: 1n,
      memberId: this.memberId,
      revision: this.#revision,
    });
  }

  #isDue(fault: keyof Faults): boolean {
    const count = (this.#counts.get(fault) ?? 0) + 1;
    this.#counts.set(fault, count);
    return count === this.#faults[fault];
  }
}

function isIn({ key, end }: Pick<Watcher, 'key' | 'end'>, name: string): boolean {
  return end === '' ? name === key : name >= key && name < end;
}

/** Serves `store`, or any table, from this process, on a port of its own. */
export async function serveStore(store: { readonly table: ServiceTable }): Promise<Server> {
  const grpc = new GrpcEndpoint(store.table);
  const listener = createServer((socket) => grpc.injectConnection(socket)).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  return {
    name: 'small',
    endpoints: [{ host: '127.0.0.1', port: (listener.address() as AddressInfo).port }],
    version: undefined,
    pids: [process.pid],
    log: () => 'the last line of its log',
    async dispose() {
      listener.close();
      await grpc.shutdown(0);
      assert.deepEqual(grpc.escaped, []);
    },
  };
}
