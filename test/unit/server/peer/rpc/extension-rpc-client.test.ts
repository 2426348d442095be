import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { it } from 'node:test';
import { ExtensionRpcClient } from '../../../../../src/server/peer/rpc/extension-rpc-client.ts';

it('a high-latency peer -> networkMs is added to the timeout', async (t) => {
  const server = createServer((_, response) => setTimeout(() => response.end('late'), 200));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const peerURLs = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const peer = { id: 2n, name: 'far', peerURLs, clientURLs: [], isLearner: false };
  const ask = (networkMs: number): Promise<Uint8Array> => {
    const client = new ExtensionRpcClient(1n, networkMs);
    return client.ask(peer, 'report', new Uint8Array(), 20).finally(() => client.close());
  };
  assert.equal(Buffer.from(await ask(60_000)).toString(), 'late');
  await assert.rejects(ask(0), { code: 'Unavailable' });
});
