import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import {
  awaitPostAccepted,
  RESPONSE_BYTES_MAX,
} from '../../../../../src/server/peer/dial/response.ts';

async function post(listener: RequestListener): Promise<void> {
  const server = createServer(listener);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const req = request({ port, host: '127.0.0.1', method: 'POST', agent: false });
  req.end('x');
  try {
    await awaitPostAccepted(req);
  } finally {
    req.destroy();
    server.closeAllConnections();
    server.close();
  }
}

describe('responses to POSTs', () => {
  it('204 -> resolves', async () => {
    await post((_, response) => response.writeHead(204).end());
  });

  for (const [status, text, message] of [
    [412, 'cluster ID mismatch\n', 'cluster ID mismatch'],
    [412, 'incompatible version\n', 'incompatible version'],
    [412, 'what\n', 'unhandled error "what\\n" when precondition failed'],
    [403, '', 'unexpected http status Forbidden'],
    [500, 'error processing raft message\n', 'unexpected http status Internal Server Error'],
    [200, '', 'unexpected http status OK'],
  ] as const) {
    it(`${status} ${text.trim()} -> PEER_REFUSED`, async () => {
      const result = post((_, response) => response.writeHead(status).end(text));
      await assert.rejects(result, { code: 'PEER_REFUSED', message });
    });
  }

  it('a missing or truncated response -> rejects', async () => {
    await assert.rejects(post((req) => req.socket.destroy()));
    await assert.rejects(
      post((req, response) => {
        response.writeHead(500, { 'Content-Length': 100 });
        response.write('half', () => req.socket.destroy());
      }),
    );
  });

  it('a body larger than RESPONSE_BYTES_MAX -> CLIENT_TOO_LARGE', async () => {
    const result = post((_, response) => {
      response.writeHead(500).end(Buffer.alloc(RESPONSE_BYTES_MAX + 1));
    });
    await assert.rejects(result, { code: 'CLIENT_TOO_LARGE' });
  });
});
