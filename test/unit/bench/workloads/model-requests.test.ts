import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Request } from '../../../../bench/load/request-set.ts';
import { kubernetesModel } from '../../../../bench/workloads/kubernetes-model.ts';
import { dueAtMsOf, ModelRequests } from '../../../../bench/workloads/model-requests.ts';
import { latin1 } from '../../../../src/base/bytes.ts';
import { ResponseHeader, TxnRequest, TxnResponse } from '../../../../src/pb/index.ts';

const MODEL = kubernetesModel({ nodes: 5000, dataScale: 0.001, rateScale: 1 });

function respond({ kind }: Request, revision: number): void {
  const header = ResponseHeader.create({ revision });
  const response = TxnResponse.encode(TxnResponse.create({ header, succeeded: true }));
  kind.check(response, 0, response.length, 0);
}

/** A reference store that asserts every comparison, preloaded with the model's objects. */
class Store {
  readonly requests = new ModelRequests(MODEL);
  readonly modRevisions = new Map<string, number>();
  /** By resource and operation, since the preload. */
  readonly counts = new Map<string, number>();
  readonly leaseKeys = new Map<bigint, number>();
  revision = 1;

  constructor() {
    for (const request of this.requests.preload()) this.apply(request);
    this.counts.clear();
  }

  apply(request: Request): void {
    if (request.kind.writes) this.#transact(TxnRequest.decode(request.body));
    respond(request, this.revision);
  }

  #transact({ compare, success }: TxnRequest): void {
    for (const { key, modRevision } of compare) {
      assert.equal(modRevision, this.modRevisions.get(latin1(key)) ?? 0);
    }
    this.revision++;
    for (const { requestPut, requestDeleteRange } of success) {
      const key = latin1((requestPut ?? requestDeleteRange ?? assert.fail()).key);
      const put = this.modRevisions.has(key) ? 'update' : 'create';
      increment(this.counts, `${key.split('/')[2]} ${requestPut === undefined ? 'delete' : put}`);
      if (requestPut === undefined) this.modRevisions.delete(key);
      else this.modRevisions.set(key, this.revision);
      if (key.includes('/events/')) increment(this.leaseKeys, requestPut?.lease ?? 0n);
    }
  }
}

function increment<Key>(counts: Map<Key, number>, key: Key): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}

describe('ModelRequests', () => {
  it('the preload creates every object once', () => {
    const { requests, modRevisions } = new Store();
    const count = MODEL.resources.reduce((sum, resource) => sum + resource.count, 0);
    assert.deepEqual([modRevisions.size, requests.keys], [count, count]);
  });

  it('generates the write mix of the model, with a new lease per 1,000 events', () => {
    const store = new Store();
    for (let write = 0; write < 4850; write++) store.apply(store.requests.write(performance.now()));
    assert.deepEqual(Object.fromEntries(store.counts), {
      'leases update': 1500,
      'minions update': 50,
      'pods create': 300,
      'pods update': 1500,
      'pods delete': 300,
      // One write was a lease grant.
      'events create': 1199,
    });
    assert.deepEqual(
      [...store.leaseKeys],
      [
        [1n, 1000],
        [2n, 919],
      ],
    );
    assert.equal(store.requests.keys, store.modRevisions.size);
  });

  it('grants a new lease for events after a minute', () => {
    const store = new Store();
    const dueAtMs = performance.now() + 60_000;
    for (let write = 0; write < 20; write++) store.apply(store.requests.write(dueAtMs));
    assert.deepEqual([...store.leaseKeys.keys()], [1n, 2n]);
  });

  it('more writes in flight than objects, reordered and partly lost -> no comparison fails', () => {
    const store = new Store();
    for (let stall = 0; stall < 3; stall++) {
      const inFlight = Array.from({ length: 500 }, () => store.requests.write(performance.now()));
      for (const request of inFlight.slice(50).reverse()) store.apply(request);
    }
    assert.equal(store.requests.keys, store.modRevisions.size);
  });

  it('embeds the scheduled send time of a put in its value', () => {
    const [operation] = TxnRequest.decode(new Store().requests.write(12.5).body).success;
    assert.equal(dueAtMsOf(operation?.requestPut?.value ?? assert.fail()), 12.5);
  });

  it('a get that misses an acknowledged write -> BENCH_ANSWER', () => {
    const { requests, revision } = new Store();
    respond(requests.get(), revision);
    assert.throws(() => respond(requests.get(), revision - 1), { code: 'BENCH_ANSWER' });
  });
});
