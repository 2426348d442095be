import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, type RequestListener, request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { originOf } from '../../../../src/server/net/connection-origin.ts';
import {
  HTTP_HEADER_BYTES_MAX,
  httpServer,
  PROBE_MS_MAX,
} from '../../../../src/server/net/http-server.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { openListener, portOf } from '../../../support/tls/listeners.ts';
import { withTls } from '../../../support/tls/secured-listener.ts';

describe('httpServer', () => {
  const bug = new TypeError('planted');
  const throwBug = (): never => {
    throw bug;
  };
  const faulty: Record<string, RequestListener> = {
    'the handler': throwBug,
    'a listener for the body': (req) => req.on('data', throwBug),
    'a listener of the response': (_req, response) => response.on('drain', throwBug).emit('drain'),
  };
  for (const [name, handler] of Object.entries(faulty)) {
    it(`an exception in ${name} -> destroys that connection, and is a contained error`, async (t) => {
      const log = Object.assign(new RecordingLogger(), { containedErrors: [] });
      const listener = await openListener({ log });
      t.after(() => listener.close());
      const http = httpServer((req, response) =>
        req.method === 'POST' ? handler(req, response) : response.end('served'),
      );
      listener.serve({ http, http2: (socket) => socket.destroy() });
      const url = `http://127.0.0.1:${portOf(listener)}`;
      await assert.rejects(fetch(url, { method: 'POST', body: 'x' }));
      assert.equal(await (await fetch(url)).text(), 'served');
      assert.deepEqual(log.containedErrors, [{ scope: 'request', error: bug }]);
    });
  }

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
    ['/proxy/health', 'soon', /late$/],
    ['/raft/probing', 'soon', /late$/],
    ['/downgrade/enabled', 'soon', /late$/],
    ['/trial', 'soon', /late$/],
    ['/v2/machines', 'soon', /late$/],
    ['http://a/health', 'soon', /late$/],
    ['/health', 'slowly', /late$/],
    ['/metrics', 'never', /^$/],
    ['/v2/keys/health?wait=true', 'soon', /^$/],
    ['/v3/lock/lock', 'soon', /^$/],
  ] as const) {
    it(`a client half-closes after ${path}, whose response comes ${delay} -> reads ${expected}`, async (t) => {
      const listener = await openListener({});
      t.after(() => listener.close());
      t.mock.timers.enable({ apis: ['setTimeout'] });
      const delayMs = { soon: 0, slowly: 7000, never: PROBE_MS_MAX }[delay];
      const http = httpServer(({ socket }, response) => {
        socket.once('end', () => {
          t.mock.timers.tick(delayMs);
          queueMicrotask(() => response.end('late'));
        });
      });
      listener.serve({ http, http2: (socket) => socket.destroy() });
      const client = connect(portOf(listener), '127.0.0.1');
      client.end(`GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`);
      assert.match(await text(client), expected);
    });
  }

  it('a probe half-closes over TLS -> reads the response', async () => {
    const http = httpServer(({ socket }, response) => {
      socket.once('end', () => setImmediate(() => response.end('late')));
    });
    await withTls({ http }, async ({ dial }) => {
      const client = dial();
      await once(client, 'secureConnect');
      assert.match(await text(client.end('GET /health HTTP/1.1\r\nHost: a\r\n\r\n')), /late$/);
    });
  });
});

describe('httpServer: requests that Go accepts', () => {
  const head = (target: string, fields = '') =>
    `PUT ${target} HTTP/1.1\r\nHost: a\r\n${fields}\r\n`;

  /** The server responds with the target, the client's address and the length of the body. */
  async function connectToEcho(t: TestContext) {
    const listener = await openListener({});
    t.after(() => listener.close());
    const http = httpServer((req, response) => {
      if (req.url?.startsWith('/watch') === true) return response.flushHeaders();
      const from = `${req.url} ${originOf(req.socket).peer}`;
      void text(req).then((body) => response.end(`${from} ${body.length}`));
    });
    listener.serve({ http, http2: (socket) => socket.destroy() });
    return { http, client: connect(portOf(listener), '127.0.0.1') };
  }

  for (const earlier of [0, 2])
    it(`UTF-8 in the target after ${earlier} requests -> served percent-encoded, with its body`, async (t) => {
      const { client } = await connectToEcho(t);
      for (let left = earlier; left > 0; left--) {
        client.write(head('/'));
        await once(client, 'data');
      }
      client.write(head('/é?v=ü', 'Content-Length: 1000000\r\n') + 'é'.repeat(500_000));
      const expected = /^HTTP\/1\.1 200 .*\r\n\/%c3%a9\?v=%c3%bc 127\.0\.0\.1:\d+ 500000$/s;
      assert.match(await text(client), expected);
    });

  it('a watch with UTF-8 in its target outlasts the header timeout, and ends with its client', async (t) => {
    const { http, client } = await connectToEcho(t);
    const accepted = once(http, 'connection');
    const requested = once(http, 'request');
    client.write(head('/watch?é'));
    await once(client, 'data');
    const [socket] = (await accepted) as [Socket];
    assert.ok(http.emit('clientError', { code: 'ERR_HTTP_REQUEST_TIMEOUT' }, socket));
    client.destroy();
    await once((await requested)[1] as Socket, 'close');
  });

  for (const [name, sent, status] of [
    ['an empty Expect', head('/', 'Expect:\r\nConnection: close\r\n'), 200],
    ['an unknown Expect', head('/', 'Expect: x\r\nConnection: close\r\n'), 417],
    ['a control character in the target', head('/?é\x01'), 400],
    ['UTF-8 and two lengths', head('/?é', 'Content-Length: 1\r\nContent-Length: 2\r\n'), 400],
    ['a repeated Content-Length', head('/', 'Content-Length: 0\r\n'.repeat(2)), 400],
    ['a folded header', head('/', 'A: b\r\n c\r\n'), 400],
    ['bare line feeds', head('/').replaceAll('\r', ''), 400],
  ] as const)
    it(`${name} -> ${status}`, async (t) => {
      const { client } = await connectToEcho(t);
      client.write(sent);
      assert.equal((await text(client)).slice(0, 12), `HTTP/1.1 ${status}`);
    });
});
