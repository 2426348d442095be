import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { listPrefixes } from '../../../../bench/load/prefix-lists.ts';
import { objectPuts, PODS_PREFIX } from '../../../../bench/workloads/objects.ts';
import { writePuts } from '../../../../bench/workloads/preload.ts';
import { prefixEnd } from '../../../../bench/workloads/registry.ts';
import { SmallStore, serveStore } from '../../../support/bench/small-store.ts';

async function list(store: SmallStore, count: number): Promise<number> {
  const server = await serveStore(store);
  const { endpoints } = server;
  const valueBytes = 8;
  try {
    const clients = { connections: 1, clients: 100 };
    await writePuts(endpoints, objectPuts({ count, valueBytes }), count, clients);
    const prefixes = [PODS_PREFIX, '/empty/'].map((prefix) => ({
      prefix,
      rangeEnd: prefixEnd(prefix),
      valueBytes,
    }));
    return await listPrefixes({ endpoint: endpoints[0] ?? assert.fail(), prefixes });
  } finally {
    await server.dispose();
  }
}

describe('listPrefixes', () => {
  it('lists each key once across several pages', async () => {
    assert.equal(await list(new SmallStore(), 10_003), 10_003);
  });

  it('a truncated value -> BENCH_ANSWER', async () => {
    await assert.rejects(list(new SmallStore({ shortenValue: 7 }), 10), { code: 'BENCH_ANSWER' });
  });
});
