import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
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

it('the first peer URL fails -> later requests start with the one that worked', async (t) => {
  const fail = t.mock.fn<RequestListener>((request) => request.destroy());
  const peerURLs: string[] = [];
  for (const server of [createServer(fail), createServer((_, response) => response.end('ok'))]) {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    peerURLs.push(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  }
  const client = new ExtensionRpcClient(1n, 60_000);
  t.after(() => client.close());
  const peer = { id: 2n, name: 'b', peerURLs, clientURLs: [], isLearner: false };
  for (let call = 0; call < 3; call++)
    assert.equal(await client.callText(peer, 'health', ''), 'ok');
  assert.equal(fail.mock.callCount(), 1);
});
