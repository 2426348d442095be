/**
 * Objects as a kube-apiserver keeps them in etcd, and the requests that it makes for them: see
 * staging/src/k8s.io/apiserver/pkg/storage/etcd3 in the sources of Kubernetes.
 */
import { fromLatin1 } from '../../src/base/bytes.ts';
import {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  KVService,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../src/pb/index.ts';
import { type RequestKind, RequestSet } from '../load/request-set.ts';
import { checkPage, checkWritten, type Page } from '../load/responses.ts';
import type { KeySpace } from './key-space.ts';

/** Of a value. */
export const OBJECT_BYTES = 1024;
/** In a window, and as many events. */
export const OBJECTS_MAX = 20_000;
/** Objects that one answer to a list has at most. */
export const PAGE_OBJECTS = 500;
/** That share a lease, since leases are expensive. */
export const LEASE_OBJECTS = 1000;
/** An hour for events, and a minute in which others get the same lease. */
export const EVENT_TTL_S = 3660;

/** Objects are spread over all of these but the last. */
const RESOURCES = [
  'configmaps',
  'deployments',
  'endpointslices',
  'leases',
  'nodes',
  'pods',
  'replicasets',
  'secrets',
  'services',
  'events',
];
const EVENTS = RESOURCES.length - 1;
const DIGITS = 10;

/** What is watched. */
export const PREFIXES: readonly string[] = RESOURCES.map((name) => `/registry/${name}/`);

/** End of the range of all keys with the prefix, which ends with a slash. */
export function prefixEnd(prefix: string): Uint8Array {
  return fromLatin1(`${prefix.slice(0, -1)}0`);
}

/** Encodes the transaction that does `operation` if `key` has `modRevision`; 0: if it does not exist. */
export function guardedWrite(
  key: Uint8Array,
  modRevision: number,
  operation: RequestOp,
): Uint8Array {
  const [target, result] = [CompareTarget.MOD, CompareResult.EQUAL];
  const request = TxnRequest.create({
    compare: [Compare.create({ key, target, result, modRevision })],
    success: [operation],
    // After a conflict, a kube-apiserver retries with the current object.
    failure:
      modRevision === 0 ? [] : [RequestOp.create({ requestRange: RangeRequest.create({ key }) })],
  });
  return TxnRequest.encode(request);
}

/** Told of each write that was acknowledged: its prefix by its place, and its revision. */
export type OnWrite = (prefix: number, revision: number) => void;

/** Of the object at a place among those of its resource, in the order of keys. */
function indexOf(resource: number, place: number): number {
  return place * EVENTS + resource;
}

export class Registry {
  readonly #objects: number;
  readonly #values: KeySpace;
  /** Mod revisions: of the objects, and of as many events behind them. 0: not there. */
  readonly #revisions: Float64Array;
  readonly #onWrite: OnWrite;
  /** Counts values: none is stored twice. */
  #puts = 0;

  constructor(objects: number, values: KeySpace, onWrite: OnWrite) {
    this.#objects = objects;
    this.#values = values;
    this.#revisions = new Float64Array(2 * objects);
    this.#onWrite = onWrite;
  }

  /** Puts all objects, each if it is not there: the first time they are created. */
  puts(): RequestSet {
    return this.#guarded(this.#objects, 0, (index) => this.#put(index, 0n));
  }

  /** Creates the events, each with the lease that it shares. */
  events(firstLease: number): RequestSet {
    return this.#guarded(this.#objects, this.#objects, (index) => {
      const lease = firstLease + Math.floor((index - this.#objects) / LEASE_OBJECTS);
      return this.#put(index, BigInt(lease));
    });
  }

  /** Deletes the objects and the events. */
  deletions(): RequestSet {
    return this.#guarded(2 * this.#objects, 0, (index) => {
      const requestDeleteRange = DeleteRangeRequest.create({ key: this.#key(index) });
      return RequestOp.create({ requestDeleteRange });
    });
  }

  /**
   * Lists the objects of each resource, page by page as they stand at `revision`; lists go on side by
   * side. Updates are guarded by what is read here.
   */
  pages(revision: number): RequestSet {
    const bodies: Uint8Array[] = [];
    const pages: Page[] = [];
    const longest = Math.ceil(this.#objects / EVENTS);
    for (let first = 0; first < longest; first += PAGE_OBJECTS) {
      for (let resource = 0; resource < EVENTS; resource++) {
        const count = Math.ceil((this.#objects - resource) / EVENTS) - first;
        if (count <= 0) continue;
        bodies.push(this.#pageRequest(resource, first, revision));
        pages.push({ modRevisions: this.#modRevisions(resource, first, count), count });
      }
    }
    const kind: RequestKind = {
      path: KVService.methods.Range.path,
      writes: false,
      streaming: false,
      check: checkPage(pages),
    };
    return new RequestSet(bodies.length, (index) => ({ kind, body: bodies[index] as Uint8Array }));
  }

  #pageRequest(resource: number, first: number, revision: number): Uint8Array {
    const prefix = PREFIXES[resource] ?? '';
    const isFirst = first === 0;
    const request = RangeRequest.create({
      // Right behind the last key of the page before.
      key: isFirst
        ? fromLatin1(prefix)
        : fromLatin1(`${this.#name(indexOf(resource, first - 1))}\0`),
      rangeEnd: prefixEnd(prefix),
      limit: PAGE_OBJECTS,
      revision: isFirst ? 0 : revision,
    });
    return RangeRequest.encode(request);
  }

  /** Of the first of `count` objects that come from place `first` on. */
  #modRevisions(resource: number, first: number, count: number): number[] {
    const length = Math.min(count, PAGE_OBJECTS);
    return Array.from(
      { length },
      (_, at) => this.#revisions[indexOf(resource, first + at)] as number,
    );
  }

  /** Requests from index `first` on, which are done only if nobody has written the key meanwhile. */
  #guarded(count: number, first: number, operationOf: (index: number) => RequestOp): RequestSet {
    const kind: RequestKind = {
      path: KVService.methods.Txn.path,
      writes: true,
      streaming: false,
      check: checkWritten((at, revision) => {
        this.#revisions[first + at] = revision;
        this.#onWrite(this.#resourceOf(first + at), revision);
      }),
    };
    return new RequestSet(count, (at) => {
      const index = first + at;
      const modRevision = this.#revisions[index] ?? 0;
      return { kind, body: guardedWrite(this.#key(index), modRevision, operationOf(index)) };
    });
  }

  #put(index: number, lease: bigint): RequestOp {
    const value = this.#values.value(this.#puts++);
    return RequestOp.create({
      requestPut: PutRequest.create({ key: this.#key(index), value, lease }),
    });
  }

  #resourceOf(index: number): number {
    return index < this.#objects ? index % EVENTS : EVENTS;
  }

  #key(index: number): Uint8Array {
    return fromLatin1(this.#name(index));
  }

  #name(index: number): string {
    return `${PREFIXES[this.#resourceOf(index)]}default/${String(index).padStart(DIGITS, '0')}`;
  }
}
