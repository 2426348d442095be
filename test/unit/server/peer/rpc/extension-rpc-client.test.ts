import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { it, type TestContext } from 'node:test';
import { ExtensionRpcClient } from '../../../../../src/server/peer/rpc/extension-rpc-client.ts';

it('a high-latency peer -> networkMs is added to the timeout', async (t) => {
  const server = createServer((_, response) => setTimeout(() => response.end('late'), 200));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const peerURLs = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const peer = { id: 2n, name: 'far', peerURLs, clientURLs: [], isLearner: false };
  const ask = (networkMs: number): Promise<Uint8Array> => {
    const client = new ExtensionRpcClient(1n, networkMs);
    return client
      .ask(peer, 'report', new Uint8Array(), { timeoutMs: 20 })
      .finally(() => client.close());
  };
  assert.equal(Buffer.from(await ask(60_000)).toString(), 'late');
  await assert.rejects(ask(0), { code: 'Unavailable' });
});

/** Returns a function that calls a peer with one URL for each listener. */
async function peerWith(t: TestContext, ...listeners: RequestListener[]) {
  const peerURLs: string[] = [];
  for (const server of listeners.map((listener) => createServer(listener))) {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    peerURLs.push(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  }
  const client = new ExtensionRpcClient(1n, 60_000);
  t.after(() => client.close());
  const peer = { id: 2n, name: 'b', peerURLs, clientURLs: [], isLearner: false };
  return () => client.callText(peer, 'health', '');
}

const succeed: RequestListener = (_, response) => response.end('ok');
const reset: RequestListener = (request) => request.destroy();

it('the first peer URL fails -> later requests start with the one that worked', async (t) => {
  const first = t.mock.fn(reset);
  const ask = await peerWith(t, first, succeed);
  for (let call = 0; call < 3; call++) assert.equal(await ask(), 'ok');
  assert.equal(first.mock.callCount(), 1);
});

it('a peer is down, and a stranger responds at its other URL -> the peer is asked again', async (t) => {
  const first = t.mock.fn(succeed);
  first.mock.mockImplementationOnce(reset);
  const ask = await peerWith(t, first, (_, response) => response.writeHead(404).end());
  await assert.rejects(ask(), { code: 'Unimplemented' });
  assert.equal(await ask(), 'ok');
});
