import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { HTTP_HEADER_BYTES_MAX, httpServer } from '../../../../src/server/net/http-server.ts';
import { openListener, portOf } from '../../../support/tls/listeners.ts';

describe('httpServer', () => {
  it('headers up to HTTP_HEADER_BYTES_MAX are accepted; longer ones get 431', async () => {
    const listener = await openListener({});
    const http = httpServer((req, response) => {
      response.end(String(req.headers.authorization?.length));
    });
    listener.serve({ http, http2: (socket) => socket.destroy() });
    for (const [length, status] of [
      [HTTP_HEADER_BYTES_MAX - 1000, 200],
      [HTTP_HEADER_BYTES_MAX + 1000, 431],
    ] as const) {
      const headers = { authorization: 'x'.repeat(length) };
      const req = request({ host: '127.0.0.1', port: portOf(listener), headers, agent: false });
      // The server may close the connection while the client still sends.
      req.on('error', () => undefined).end();
      const [response] = (await once(req, 'response')) as [IncomingMessage];
      assert.equal(response.statusCode, status);
      response.destroy();
    }
    await listener.close();
  });

  it('an idle keep-alive connection has no timeout', async () => {
    const listener = await openListener({});
    const http = httpServer((_request, response) => response.end());
    listener.serve({ http, http2: (socket) => socket.destroy() });
    const accepted = once(http, 'connection');
    const client = connect(portOf(listener), '127.0.0.1');
    client.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
    const [rawResponse] = (await once(client, 'data')) as [Buffer];
    const [socket] = (await accepted) as [Socket];
    assert.doesNotMatch(String(rawResponse), /keep-alive: timeout/i);
    assert.equal(socket.timeout ?? 0, 0);
    client.destroy();
    await listener.close();
  });

  for (const [path, delay, expected] of [
    ['/metrics', 'soon', /^HTTP\/1\.1 200 .*late$/s],
    ['/readyz/data_corruption?verbose', 'soon', /late$/],
    ['/metrics', 'never', /^$/],
    ['/v3/lock/lock', 'soon', /^$/],
  ] as const) {
    it(`a client half-closes after ${path}, whose response comes ${delay} -> reads ${expected}`, async (t) => {
      const listener = await openListener({});
      t.after(() => listener.close());
      const http = httpServer(({ socket }, response) => {
        if (delay === 'soon') socket.once('end', () => queueMicrotask(() => response.end('late')));
      });
      listener.serve({ http, http2: (socket) => socket.destroy() });
      const client = connect(portOf(listener), '127.0.0.1');
      client.end(`GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`);
      assert.match(await text(client), expected);
    });
  }
});
