/**
 * The queue of waiters that locks and elections are built on, as in etcd's `concurrency` package.
 * Each contender puts the key `name/<lease in hex>` with that lease, and the key with the lowest
 * create revision wins. Every other contender watches only the key just before its own, so that a
 * release wakes one waiter and not all.
 */
import { concatBytes } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { RpcError } from '../../grpc/index.ts';
import {
  Compare,
  CompareResult,
  CompareTarget,
  Event,
  EventType,
  KeyValue,
  PutRequest,
  RangeRequest,
  RequestOp,
  type ResponseHeader,
  type ResponseOp,
  SortOrder,
  SortTarget,
} from '../../pb/index.ts';
import type { LocalClient } from './local-client.ts';

/** TTL of the lease granted to a contender that brings none. As in etcd, it is not kept alive. */
const SESSION_TTL_S = 60;

/** Whether a rule of `--limits-file` has rejected a step. etcd has no such failure. */
export function isLimited(error: unknown): boolean {
  return error instanceof RpcError && error.code === 'ResourceExhausted';
}

/**
 * Runs `work` with `lease`, or with a new one if that is 0. A limit's rejection revokes the new one, or
 * retries would use up `max-leases`.
 */
export async function withSession<Result>(
  client: LocalClient,
  lease: bigint,
  work: (lease: bigint) => Promise<Result>,
): Promise<Result> {
  if (lease !== 0n) return work(lease);
  const granted = await client.grantLease(SESSION_TTL_S);
  try {
    return await work(granted);
  } catch (error) {
    if (isLimited(error)) await client.revokeLease(granted);
    throw error;
  }
}

/** A contender's position in the queue, as {@link LockQueue.enter} found or created it. */
export interface Contender {
  readonly header: ResponseHeader | undefined;
  readonly key: Uint8Array;
  readonly createRevision: Revision;
  /** The existing key, if this lease was already in the queue. */
  readonly existing: KeyValue | undefined;
  /** The head of the queue at that revision: the lock holder or leader. */
  readonly first: KeyValue | undefined;
}

export class LockQueue {
  readonly #client: LocalClient;
  readonly #prefix: Uint8Array;

  constructor(client: LocalClient, name: Uint8Array) {
    this.#client = client;
    this.#prefix = concatBytes([name, utf8Bytes('/')]);
  }

  /** All keys of the queue, as a half-open range. */
  get range(): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
    const rangeEnd = Uint8Array.from(this.#prefix);
    // The prefix ends with '/', and '0' is the next byte.
    rangeEnd[rangeEnd.length - 1] = 0x30;
    return { key: this.#prefix, rangeEnd };
  }

  /** The request for the head of the queue: the key with the lowest create revision. */
  get firstRequest(): RangeRequest {
    return RangeRequest.create({
      ...this.range,
      limit: 1,
      sortTarget: SortTarget.CREATE,
      sortOrder: SortOrder.ASCEND,
    });
  }

  /** Enqueues this lease. If its key exists already, it keeps its value and its position. */
  async enter(lease: bigint, value: Uint8Array): Promise<Contender> {
    const key = concatBytes([this.#prefix, utf8Bytes(lease.toString(16))]);
    const getFirst = RequestOp.create({ requestRange: this.firstRequest });
    const { header, succeeded, responses } = await this.#client.txn({
      compare: [createdAt(key, 0)],
      success: [putOp({ key, value, lease }), getFirst],
      failure: [RequestOp.create({ requestRange: RangeRequest.create({ key }) }), getFirst],
    });
    // The key of a cancelled call would block the queue until its lease expires.
    if (succeeded && this.#client.isCancelled) await this.#client.deleteKey(key);
    this.#client.throwIfCancelled();
    const existing = succeeded ? undefined : rangedKey(responses[0]);
    const createRevision = existing?.createRevision ?? header?.revision ?? 0;
    return { header, key, createRevision, existing, first: rangedKey(responses[1]) };
  }

  /** Resolves when all keys of the queue that were created before `revision` are deleted. */
  async waitUntilFirst(revision: Revision): Promise<void> {
    for (;;) {
      const { header, kvs } = await this.#client.range({
        ...this.range,
        limit: 1,
        sortTarget: SortTarget.CREATE,
        sortOrder: SortOrder.DESCEND,
        maxCreateRevision: revision - 1,
      });
      const before = kvs[0];
      if (before === undefined) return;
      const { key } = KeyValue.decode(before);
      await this.#waitForDeletion(key, (header?.revision ?? 0) + 1);
    }
  }

  async #waitForDeletion(key: Uint8Array, startRevision: Revision): Promise<void> {
    using watch = this.#client.watch({ key, startRevision });
    for (;;) {
      const { events } = await watch.next();
      if (events.some((event) => Event.decode(event).type === EventType.DELETE)) return;
    }
  }
}

/** The comparison that `key` was created at `revision`; for 0, that it does not exist. */
export function createdAt(key: Uint8Array, revision: Revision): Compare {
  return Compare.create({
    key,
    target: CompareTarget.CREATE,
    result: CompareResult.EQUAL,
    createRevision: revision,
  });
}

export function putOp(request: Pick<PutRequest, 'key' | 'value' | 'lease'>): RequestOp {
  return RequestOp.create({ requestPut: PutRequest.create(request) });
}

function rangedKey(response: ResponseOp | undefined): KeyValue | undefined {
  const encoded = response?.responseRange?.kvs[0];
  return encoded === undefined ? undefined : KeyValue.decode(encoded);
}
