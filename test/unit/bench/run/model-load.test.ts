import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { MemorySampler } from '../../../../bench/run/memory-sampler.ts';
import { type PhaseAction, underModelLoad } from '../../../../bench/run/model-load.ts';
import { kubernetesModel } from '../../../../bench/workloads/kubernetes-model.ts';
import { ModelRequests } from '../../../../bench/workloads/model-requests.ts';
import type { ServiceMethod } from '../../../../src/grpc/index.ts';
import { KVService } from '../../../../src/pb/index.ts';
import { SmallStore, serveStore } from '../../../support/bench/small-store.ts';
import { until } from '../../../support/until.ts';

const MODEL = { ...kubernetesModel({ nodes: 1000, dataScale: 1, rateScale: 1 }), apiServers: 1 };

/** One phase on an empty store; by default until the store has 20 keys. */
async function run(store: Pick<SmallStore, 'table' | 'keys'>, action?: PhaseAction) {
  const server = await serveStore(store);
  const memory = new MemorySampler([process]);
  const requests = new ModelRequests(MODEL);
  const load = { model: MODEL, requests, endpoints: server.endpoints, memory, warmUpMs: 0 };
  try {
    const only = action ?? (() => until('20 keys', async () => store.keys >= 20));
    return { ...(await underModelLoad(load, { only })), keys: requests.keys };
  } finally {
    memory.close();
    await server.dispose();
  }
}

describe('underModelLoad', () => {
  it('reports write, get and event latencies, and the key count of the store', async () => {
    const store = new SmallStore();
    const { phases, doubtful, keys } = await run(store);
    assert.deepEqual([doubtful, keys], [0, store.keys]);
    const { writes, gets, eventDelay } = phases.only;
    for (const figures of [writes, gets, eventDelay]) assert.ok((figures?.maxMs ?? 0) > 0);
  });

  it('a lost event -> BENCH_ANSWER', async () => {
    const expected = { code: 'BENCH_ANSWER', message: /no event of revision/ };
    await assert.rejects(run(new SmallStore({ dropEvent: 5 })), expected);
  });

  it('the load fails -> the phase is aborted, and has completed before the error is thrown', async () => {
    // A Txn response without a header is wrong, whereas an error status would only be counted.
    const wrong: ServiceMethod = {
      kind: 'unary',
      handler: (call) => call.reply(new Uint8Array(0)),
    };
    const table = new Map(new SmallStore().table).set(KVService.methods.Txn.path, wrong);
    let isRunning = false;
    const action: PhaseAction = async (signal) => {
      isRunning = true;
      await pause(600_000, undefined, { signal }).catch(() => pause(20));
      isRunning = false;
    };
    await assert.rejects(run({ table, keys: 0 }, action), { code: 'BENCH_ANSWER' });
    assert.equal(isRunning, false);
  });
});
