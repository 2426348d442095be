import { fromLatin1 } from '../../../../src/base/bytes.ts';
import { type ResponseRoom, unlimitedRoom } from '../../../../src/mvcc/response-room.ts';
import {
  BacklogMemory,
  type HistoryPace,
  WatchHub,
  type WatchStream,
} from '../../../../src/mvcc/watch/index.ts';
import { WatchCreateRequest, WatchRequest } from '../../../../src/pb/index.ts';
import { FakeSink, type ResponseText } from './fake-sink.ts';
import { FakeStore, type Write } from './fake-store.ts';

/** A create request with keys as latin1 strings. */
export interface CreateText extends Partial<Omit<WatchCreateRequest, 'key' | 'rangeEnd'>> {
  readonly key?: string;
  readonly rangeEnd?: string;
}

export function createRequest(create: CreateText): WatchRequest {
  const { key = '', rangeEnd = '', ...rest } = create;
  const keys = { key: fromLatin1(key), rangeEnd: fromLatin1(rangeEnd) };
  return WatchRequest.create({ createRequest: WatchCreateRequest.create({ ...rest, ...keys }) });
}

/** One client: its watch stream, and the responses it has received. */
export class Client {
  readonly sink: FakeSink;
  readonly stream: WatchStream;

  constructor(hub: WatchHub, capacity?: number, pace?: HistoryPace) {
    this.sink = Object.assign(new FakeSink(capacity), { pace });
    this.stream = hub.openStream(this.sink);
  }

  create(create: CreateText, refusal?: string): boolean {
    return this.stream.handle(createRequest(create), refusal);
  }

  cancel(watchId: bigint): boolean {
    return this.stream.handle(WatchRequest.create({ cancelRequest: { watchId } }));
  }

  requestProgress(): boolean {
    return this.stream.handle(WatchRequest.create({ progressRequest: {} }));
  }

  take(): ResponseText[] {
    return this.sink.take();
  }

  /** Takes the buffered responses, and notifies the stream that the sink has drained. */
  drain(): ResponseText[] {
    const responses = this.sink.read();
    this.drained();
    return responses;
  }

  drained(): void {
    this.sink.free();
    this.stream.drained();
  }
}

/** A hub on a fake store. */
export class WatchBench {
  store: FakeStore = new FakeStore();
  /** Replaced stores, which still complete their pending reads. */
  readonly #replacedStores: FakeStore[] = [];
  readonly hub: WatchHub;
  raftTerm = 3;

  backlogBytesMax = 0;
  readonly responses: ResponseRoom = {
    ...unlimitedRoom(),
    backlogs: new BacklogMemory(() => this.backlogBytesMax),
  };

  constructor(fragmentBytesMin: number = Number.POSITIVE_INFINITY, revisions = 1) {
    this.hub = new WatchHub({
      header: () => ({ clusterId: 1n, memberId: 2n, raftTerm: this.raftTerm }),
      fragmentBytesMin,
      responses: this.responses,
    });
    while (this.store.currentRevision < revisions) this.store.commit([{ key: 'old', value: 'x' }]);
    this.hub.attach(this.store);
  }

  client(capacity?: number): Client {
    return new Client(this.hub, capacity);
  }

  put(key: string, value: string): number {
    return this.commit({ key, value });
  }

  delete(key: string): number {
    return this.commit({ key });
  }

  commit(...writes: Write[]): number {
    const revision = this.store.commit(writes, this.hub);
    this.hub.checkInvariants();
    return revision;
  }

  compact(revision: number): void {
    this.store.compact(revision, this.hub);
    this.hub.checkInvariants();
  }

  /** Replaces the store with a copy that has advanced without the hub's knowledge. */
  replace(advance: (store: FakeStore) => void): void {
    this.#replacedStores.push(this.store);
    this.store = this.store.copy();
    advance(this.store);
    this.hub.restored(this.store);
    this.hub.checkInvariants();
  }

  get readsWaiting(): number {
    return [...this.#replacedStores, this.store].reduce(
      (sum, store) => sum + store.readsWaiting,
      0,
    );
  }

  async resolveReads(): Promise<void> {
    for (const store of [...this.#replacedStores, this.store]) await store.resolveReads();
  }

  /** Runs passes until none is needed, completing their reads. Returns the number of passes. */
  async catchUp(): Promise<number> {
    let passes = 0;
    while (this.hub.needsCatchUp) {
      passes++;
      const pass = this.hub.catchUp();
      while (this.readsWaiting > 0) await this.resolveReads();
      await pass;
      this.hub.checkInvariants();
    }
    return passes;
  }
}
