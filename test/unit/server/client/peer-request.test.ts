import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import { PeerAgents } from '../../../../src/server/client/peer-agents.ts';
import { requestPeer } from '../../../../src/server/client/peer-request.ts';

const STALLS: Record<string, RequestListener> = {
  'before the headers': () => undefined,
  'in the body': (_request, response) => response.write('first chunk'),
};

describe('requestPeer', () => {
  for (const [where, listener] of Object.entries(STALLS)) {
    it(`a response stalls ${where} -> CLIENT_TIMEOUT, and the connection is closed`, async (t) => {
      const server = createServer(listener);
      const closed = once(server, 'connection').then(([socket]) => once(socket, 'close'));
      await once(server.listen(0, '127.0.0.1'), 'listening');
      t.after(() => server.close());
      const peerURL = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      const request = { peerURL, path: '/', method: 'GET', timeoutMs: 300 } as const;
      await assert.rejects(requestPeer(request, new PeerAgents(undefined)), {
        code: 'CLIENT_TIMEOUT',
      });
      await closed;
    });
  }
});
