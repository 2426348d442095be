/**
 * Generates the requests of the Kubernetes model for one cluster.
 *
 * An open loop cannot wait for the mod revision that the next write of an object must compare. So an
 * object leaves its resource's queue while a write is in flight, and returns when that is
 * acknowledged. Every comparison must then succeed. After an error the object's mod revision is
 * unknown, and the object is not written again.
 */
import { randomBytes } from 'node:crypto';
import { fromLatin1 } from '../../src/base/bytes.ts';
import {
  DeleteRangeRequest,
  KVService,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../src/pb/index.ts';
import type { Request } from '../load/request-set.ts';
import { checkNotStale, checkWritten } from '../load/responses.ts';
import { EventLeases } from './event-leases.ts';
import type { KubernetesModel, Resource } from './kubernetes-model.ts';
import { ObjectQueue } from './object-queue.ts';
import { objectKey, PODS_PREFIX } from './objects.ts';
import { keysPerBatch } from './preload.ts';
import { guardedWrite, type OnWrite } from './registry.ts';

interface ResourceState extends Resource {
  readonly index: number;
  /** Objects without a write in flight, least recently written first; none if it has no updates. */
  readonly idle: ObjectQueue | undefined;
  nextId: number;
}

interface Operation {
  readonly resource: ResourceState;
  readonly verb: 'create' | 'update' | 'delete';
  readonly perSecond: number;
  /** Of the weighted round robin. */
  credit: number;
}

/** etcd keeps its last 5,000 raft entries in memory: larger batches would cost it gigabytes. */
const PRELOAD_BATCH_BYTES = 64 * 1024;
const GET = RangeRequest.encode(RangeRequest.create({ key: fromLatin1(PODS_PREFIX), limit: 1 }));

/** When the write of `value` was due, by `performance.now()`. */
export function dueAtMsOf(value: Uint8Array): number {
  return new DataView(value.buffer, value.byteOffset).getFloat64(0);
}

export class ModelRequests {
  readonly #resources: readonly ResourceState[];
  readonly #operations: readonly Operation[];
  readonly #writesPerSecond: number;
  readonly #leases = new EventLeases();
  /** The highest revision that was acknowledged. */
  #revision = 0;
  /** Keys that the store must have, by the acknowledged writes. */
  keys = 0;
  /** Called for each acknowledged write of {@link write}, with the index of its resource. */
  onWrite: OnWrite = () => undefined;

  constructor({ resources, writesPerSecond }: KubernetesModel) {
    this.#writesPerSecond = writesPerSecond;
    this.#resources = resources.map((resource, index) => ({
      ...resource,
      index,
      idle: resource.updatesPerSecond > 0 ? new ObjectQueue() : undefined,
      nextId: 0,
    }));
    this.#operations = this.#resources
      .flatMap((resource): Operation[] => [
        { resource, verb: 'create', perSecond: resource.createsPerSecond, credit: 0 },
        { resource, verb: 'update', perSecond: resource.updatesPerSecond, credit: 0 },
        { resource, verb: 'delete', perSecond: resource.deletesPerSecond, credit: 0 },
      ])
      .filter(({ perSecond }) => perSecond > 0);
  }

  /**
   * The requests that store the initial objects. Each must be acknowledged before the next one is
   * generated, so that the first events have a lease.
   */
  *preload(): Generator<Request, void> {
    for (const resource of this.#resources) {
      const batch = keysPerBatch(resource.valueBytes, PRELOAD_BATCH_BYTES);
      while (resource.nextId < resource.count) {
        const nowMs = performance.now();
        if (resource.isEvents && this.#leases.isGrantDue(nowMs)) yield this.#leases.grant(nowMs);
        yield this.#batch(resource, Math.min(batch, resource.count - resource.nextId));
      }
    }
  }

  /** The next write of the mix. A lease grant takes the place of one event in a thousand. */
  write(dueAtMs: number): Request {
    const { resource, verb } = this.#nextOperation();
    if (resource.isEvents && this.#leases.isGrantDue(dueAtMs)) return this.#leases.grant(dueAtMs);
    const existing = verb === 'create' ? undefined : resource.idle?.shift();
    // If a stall has left no idle object, creating one keeps the rate.
    const { id, modRevision } = existing ?? { id: resource.nextId++, modRevision: 0 };
    const key = objectKey(resource.prefix, id);
    const isDelete = verb === 'delete' && existing !== undefined;
    const operation = isDelete
      ? RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) })
      : this.#put(resource, key, dueAtMs);
    return this.#transaction(guardedWrite(key, modRevision, operation), (revision) => {
      if (isDelete) this.keys--;
      else resource.idle?.push(id, revision);
      if (existing === undefined) this.keys++;
      this.onWrite(resource.index, revision);
    });
  }

  /** A linearizable get of the current revision, which must reflect all acknowledged writes. */
  get(): Request {
    const { path } = KVService.methods.Range;
    const check = checkNotStale(this.#revision);
    return { kind: { path, writes: false, streaming: false, check }, body: GET };
  }

  /** Smooth weighted round robin: each operation is spread evenly over time. */
  #nextOperation(): Operation {
    for (const operation of this.#operations) operation.credit += operation.perSecond;
    const next = this.#operations.reduce((best, one) => (one.credit > best.credit ? one : best));
    next.credit -= this.#writesPerSecond;
    return next;
  }

  #batch(resource: ResourceState, length: number): Request {
    const ids = Array.from({ length }, () => resource.nextId++);
    const success = ids.map((id) => this.#put(resource, objectKey(resource.prefix, id), 0));
    return this.#transaction(TxnRequest.encode(TxnRequest.create({ success })), (revision) => {
      this.keys += length;
      for (const id of ids) resource.idle?.push(id, revision);
    });
  }

  #put({ valueBytes, isEvents }: Resource, key: Uint8Array, dueAtMs: number): RequestOp {
    const value = randomBytes(valueBytes);
    value.writeDoubleBE(dueAtMs);
    const lease = isEvents ? this.#leases.attach() : 0n;
    return RequestOp.create({ requestPut: PutRequest.create({ key, value, lease }) });
  }

  #transaction(body: Uint8Array, onAcknowledged: (revision: number) => void): Request {
    const check = checkWritten((_, revision) => {
      this.#revision = Math.max(this.#revision, revision);
      onAcknowledged(revision);
    });
    const { path } = KVService.methods.Txn;
    return { kind: { path, writes: true, streaming: false, check }, body };
  }
}
