import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ConnectionGroup } from '../../../../bench/load/connection-group.ts';
import { Latencies } from '../../../../bench/load/latencies.ts';
import { RequestSet } from '../../../../bench/load/request-set.ts';
import { WatchLoop } from '../../../../bench/load/watch-loop.ts';
import { KeySpace } from '../../../../bench/workloads/key-space.ts';
import { putRequests } from '../../../../bench/workloads/requests.ts';
import { SmallStore, serveStore } from '../../../support/bench/small-store.ts';

/** Three watchers of one key, and as many puts as clients. */
async function run(puts: number): Promise<Latencies> {
  const clients = 4;
  const server = await serveStore(new SmallStore());
  const space = new KeySpace({ keys: clients, keyBytes: 32, valueBytes: 8 });
  const group = new ConnectionGroup(server.endpoints, 2);
  const latencies = new Latencies(1);
  try {
    const loop = new WatchLoop(group, {
      clients,
      watchStreams: 2,
      watchedKeys: [0, 0, 0].map((at) => space.present(at)),
      fanOut: 3,
      puts: new RequestSet(clients, putRequests(space, 1)),
    });
    await loop.open();
    await loop.run(puts, latencies);
    return latencies;
  } finally {
    group.close();
    await server.dispose();
  }
}

describe('WatchLoop', () => {
  it('records every event when there are no more distinct puts than clients', async () => {
    assert.equal((await run(500)).count, 1500);
  });
});
