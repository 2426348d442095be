import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { Agent, createServer, get, type IncomingMessage, request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { ServiceTable } from '../../../../src/grpc/index.ts';
import type { ClientListener } from '../../../../src/server/net/client-listener.ts';
import { ListenError } from '../../../../src/server/net/listen-on.ts';
import { SOCKET_PATH_BYTES_MAX } from '../../../../src/server/platform/dialling.ts';
import { BytesClient } from '../../../support/core/grpc/bytes-client.ts';
import { GrpcEndpoint } from '../../../support/core/grpc/grpc-endpoint.ts';
import { type ListenerSetup, openListener, portOf } from '../../../support/tls/listeners.ts';

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
/** An empty SETTINGS frame, which must follow the client's preface. */
const SETTINGS = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);

const ECHO: ServiceTable = new Map([
  ['/t.T/Echo', { kind: 'unary', handler: (call, bytes) => call.reply(bytes) }],
  ['/t.T/Peer', { kind: 'unary', handler: (call) => call.reply(Buffer.from(call.peer)) }],
]);

interface Ports {
  readonly listener: ClientListener;
  readonly port: number;
  /** Opens a connection, which is destroyed at the end of the test. */
  readonly dial: () => Socket;
}

async function withListener(
  setup: ListenerSetup,
  use: (ports: Ports) => Promise<void>,
): Promise<void> {
  const grpc = new GrpcEndpoint(ECHO);
  const http = createServer((incoming, response) => {
    incoming.resume().on('end', () => response.end(`${incoming.method} ${incoming.url}`));
  });
  const listener = await openListener(setup);
  listener.serve({ http2: (connection, from) => grpc.injectConnection(connection, from), http });
  const port = portOf(listener);
  const sockets: Socket[] = [];
  try {
    await use({
      listener,
      port,
      dial: () => {
        const socket = connect(port, '127.0.0.1').on('error', () => undefined);
        sockets.push(socket);
        return socket;
      },
    });
  } finally {
    listener.checkInvariants();
    for (const socket of sockets) socket.destroy();
    await listener.close();
    listener.checkInvariants();
    await grpc.shutdown(0);
  }
}

async function bodyOf(response: IncomingMessage): Promise<string> {
  let body = '';
  for await (const chunk of response) body += String(chunk);
  return body;
}

async function httpGet(port: number, path: string, agent?: Agent): Promise<string> {
  const options = { port, path, host: '127.0.0.1', ...(agent === undefined ? {} : { agent }) };
  const [response] = (await once(get(options), 'response')) as [IncomingMessage];
  return bodyOf(response);
}

/** Everything the server sends until it closes. */
async function readUntilClose(socket: Socket): Promise<string> {
  let text = '';
  socket.on('data', (chunk: Buffer) => {
    text += chunk.toString('latin1');
  });
  await once(socket, 'close');
  return text;
}

describe('ClientListener: protocols', () => {
  it('gRPC and HTTP/1 on one port, also at the same time', async () => {
    await withListener({}, async ({ port }) => {
      const client = new BytesClient(port);
      const [rpc, page] = await Promise.all([
        client.unary('/t.T/Echo', 'hello'),
        httpGet(port, '/version'),
      ]);
      assert.deepEqual([rpc.messages, page], [['hello'], 'GET /version']);
      client.close();
    });
  });

  it('HTTP/1: serves several requests on one connection, one with a body', async () => {
    await withListener({}, async ({ port }) => {
      const agent = new Agent({ keepAlive: true, maxSockets: 1 });
      assert.equal(await httpGet(port, '/a', agent), 'GET /a');
      assert.equal(await httpGet(port, '/b', agent), 'GET /b');
      const post = request({ port, host: '127.0.0.1', path: '/c', method: 'POST', agent });
      post.end(Buffer.alloc(200_000));
      const [response] = (await once(post, 'response')) as [IncomingMessage];
      assert.equal(await bodyOf(response), 'POST /c');
      agent.destroy();
    });
  });

  it('HTTP/1: a client that half-closes after its request gets a response', async () => {
    await withListener({}, async (ports) => {
      const socket = ports.dial();
      socket.end('GET /x HTTP/1.0\r\n\r\n');
      assert.match(await readUntilClose(socket), /GET \/x$/);
    });
  });

  for (const [name, opening, isResponse] of [
    ['HTTP/2', Buffer.concat([Buffer.from(PREFACE), SETTINGS]), (first: Buffer) => first[3] === 4],
    [
      'HTTP/1',
      Buffer.from('PROPFIND /slow HTTP/1.1\r\nhost: a\r\n\r\n'),
      (first: Buffer) => first.indexOf('HTTP/1.1 ') === 0,
    ],
  ] as const) {
    it(`${name}: byte by byte -> recognised, no byte lost`, async () => {
      await withListener({}, async (ports) => {
        const socket = ports.dial().setNoDelay(true);
        await once(socket, 'connect');
        const firstData = once(socket, 'data') as Promise<[Buffer]>;
        for (const byte of opening) {
          socket.write(Uint8Array.of(byte));
          await new Promise(setImmediate);
        }
        const [first] = await firstData;
        assert.ok(isResponse(first), first.toString('latin1'));
      });
    });
  }

  it('an unknown protocol -> 400 and close; other clients are served', async () => {
    await withListener({}, async (ports) => {
      const socket = ports.dial();
      socket.write('\u0017\u0003\u0001 no such thing\r\n\r\n');
      assert.match(await readUntilClose(socket), /^HTTP\/1\.1 400 /);
      assert.equal(await httpGet(ports.port, '/ok'), 'GET /ok');
    });
  });

  it('a TLS ClientHello on a plaintext port -> closed; other clients are served', async () => {
    await withListener({}, async (ports) => {
      const socket = ports.dial();
      socket.write(Buffer.from([0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3]));
      assert.equal(await readUntilClose(socket), '');
      assert.equal(await httpGet(ports.port, '/ok'), 'GET /ok');
    });
  });

  it('garbage after the HTTP/2 preface -> closed; other clients are served', async () => {
    await withListener({}, async (ports) => {
      const socket = ports.dial();
      socket.write(`${PREFACE}${'\u00ff'.repeat(64)}`);
      await readUntilClose(socket);
      assert.equal(await httpGet(ports.port, '/ok'), 'GET /ok');
    });
  });

  it('EOF before the protocol is detected -> closed', async () => {
    await withListener({}, async (ports) => {
      for (const opening of ['', 'P', 'PRI * HTTP']) {
        const socket = ports.dial();
        socket.end(opening);
        assert.equal(await readUntilClose(socket), '');
      }
    });
  });
});

describe('ClientListener: header timeout', () => {
  for (const opening of ['', 'PRI *', 'GET / HTTP/1.1\r\nhost:']) {
    it(`${JSON.stringify(opening)} and then silence -> closed`, async () => {
      await withListener({ readHeaderTimeoutMs: 30 }, async (ports) => {
        const socket = ports.dial();
        socket.write(opening);
        // Node's limit for HTTP/1 headers is due at the same time, and may come first.
        assert.match(
          await readUntilClose(socket),
          opening.startsWith('GET') ? /^$|^HTTP\/1.1 408/ : /^$/,
        );
      });
    });
  }

  it('a whole request, half a header and then silence -> 408, closed', async () => {
    await withListener({ readHeaderTimeoutMs: 300 }, async (ports) => {
      const socket = ports.dial();
      socket.write('GET /a HTTP/1.1\r\nhost: x\r\n\r\n');
      await once(socket, 'data');
      socket.write('GET /b HTTP/1.1\r\nhost:');
      assert.match(await readUntilClose(socket), /^HTTP\/1.1 408 /);
    });
  });

  it('connections that sent a header in time stay open past the timeout', async () => {
    await withListener({ readHeaderTimeoutMs: 150 }, async (ports) => {
      const client = new BytesClient(ports.port);
      const { messages: peer } = await client.unary('/t.T/Peer', '');
      const agent = new Agent({ keepAlive: true, maxSockets: 1 });
      await httpGet(ports.port, '/a', agent);
      const late = ports.dial();
      await readUntilClose(late);
      // The silent connection has timed out, so both older connections are past the timeout too.
      assert.deepEqual((await client.unary('/t.T/Peer', '')).messages, peer);
      assert.equal(Object.values(agent.freeSockets).flat()[0]?.destroyed, false);
      assert.equal(await httpGet(ports.port, '/b', agent), 'GET /b');
      agent.destroy();
      client.close();
    });
  });
});

describe('ClientListener: before it serves', () => {
  it('a client that connects early -> waits until serving begins', async () => {
    const listener = await openListener({});
    const port = portOf(listener);
    const pendingResponse = once(get({ host: '127.0.0.1', port }), 'response');
    const other = connect(port, '127.0.0.1');
    await once(other, 'connect');
    listener.checkInvariants();
    const http = createServer((_request, response) => response.end('late but served'));
    listener.serve({ http2: (socket) => socket.destroy(), http });
    const [response] = (await pendingResponse) as [IncomingMessage];
    assert.equal(response.statusCode, 200);
    response.destroy();
    listener.checkInvariants();
    await listener.close();
  });
});

describe('ClientListener: split traffic', () => {
  const SPLIT = { urls: ['http://127.0.0.1:0'], httpUrls: ['http://[::1]:0'] };

  it('the URLs for HTTP serve HTTP/1 only, the others gRPC only', async () => {
    await withListener(SPLIT, async ({ listener, port, dial }) => {
      const httpPort = portOf(listener, 1);
      const client = new BytesClient(port);
      assert.equal((await client.unary('/t.T/Echo', 'a')).code, 0);
      client.close();
      const [response] = (await once(
        get({ host: '::1', port: httpPort, path: '/x' }),
        'response',
      )) as [IncomingMessage];
      assert.equal(await bodyOf(response), 'GET /x');
      const http1 = dial();
      http1.write('GET /version HTTP/1.1\r\nhost: a\r\n\r\n');
      assert.equal(await readUntilClose(http1), '');
      const http2 = connect(httpPort, '::1');
      http2.write(PREFACE);
      assert.equal(await readUntilClose(http2), '');
    });
  });
});

describe('ClientListener: ports', () => {
  const open = async (urls: readonly string[]): Promise<ClientListener> => openListener({ urls });

  it('several URLs -> all of them are served', async () => {
    const urls = ['http://127.0.0.1:0', 'http://localhost:0'];
    await withListener({ urls }, async ({ listener }) => {
      for (const address of listener.addresses) {
        assert.ok(typeof address === 'object');
        const { address: host, port } = address;
        const [response] = (await once(get({ host, port }), 'response')) as [IncomingMessage];
        assert.equal(await bodyOf(response), 'GET /');
      }
      assert.equal(listener.addresses.length, 2);
    });
  });

  it('0.0.0.0 -> IPv6 is served too, as Go does', async () => {
    await withListener({ urls: ['http://0.0.0.0:0'] }, async ({ port }) => {
      const [response] = (await once(get({ host: '::1', port, path: '/6' }), 'response')) as [
        IncomingMessage,
      ];
      assert.equal(await bodyOf(response), 'GET /6');
      assert.equal(await httpGet(port, '/4'), 'GET /4');
    });
  });

  it('a busy port -> LISTEN_ADDRESS_IN_USE, and no port of the others stays bound', async () => {
    const first = await open(['http://127.0.0.1:0']);
    const busy = `http://127.0.0.1:${portOf(first)}`;
    const free = await open(['http://127.0.0.1:0']);
    const freeUrl = `http://127.0.0.1:${portOf(free)}`;
    await free.close();
    await assert.rejects(
      open([freeUrl, busy]),
      (error) =>
        error instanceof ListenError &&
        error.code === 'LISTEN_ADDRESS_IN_USE' &&
        error.message.startsWith(busy),
    );
    const again = await open([freeUrl]);
    await again.close();
    await first.close();
  });

  it('an address of another machine -> LISTEN_ADDRESS_UNAVAILABLE', async () => {
    await assert.rejects(open(['http://192.0.2.1:2379']), { code: 'LISTEN_ADDRESS_UNAVAILABLE' });
  });

  it('a unix socket path that is too long -> LISTEN_FAILED, naming the URL', async () => {
    const url = `unix:///tmp/${'x'.repeat(SOCKET_PATH_BYTES_MAX - 4)}`;
    await assert.rejects(open([url]), {
      code: 'LISTEN_FAILED',
      message: `${url}: a unix socket path is limited to ${SOCKET_PATH_BYTES_MAX} bytes, but this one has ${SOCKET_PATH_BYTES_MAX + 1}`,
    });
  });

  it('a unix socket -> served, also where a dead process left its socket file', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-socket-'));
    const path = join(directory, 'client.sock');
    for (let attempt = 0; attempt < 2; attempt++) {
      // On the second attempt, the listener finds a stale socket file.
      if (attempt === 1) leaveSocketFile(path);
      await withListener({ urls: [`unix://${path}`] }, async () => {
        const [response] = (await once(
          get({ socketPath: path, path: '/x', agent: false }),
          'response',
        )) as [IncomingMessage];
        assert.equal(await bodyOf(response), 'GET /x');
      });
    }
    rmSync(directory, { recursive: true });
  });

  it('stopAccepting frees the port, and drops only connections without a header', async () => {
    await withListener({}, async ({ listener, port, dial }) => {
      const client = new BytesClient(port);
      await client.unary('/t.T/Echo', 'a');
      const silent = dial();
      await once(silent, 'connect');
      // This round trip ensures that the listener has accepted `silent`.
      await httpGet(port, '/');
      listener.stopAccepting();
      await readUntilClose(silent);
      assert.equal((await client.unary('/t.T/Echo', 'b')).code, 0);
      const reopened = await open([`http://127.0.0.1:${port}`]);
      await reopened.close();
      client.close();
    });
  });

  it('close destroys every connection and is idempotent', async () => {
    await withListener({}, async ({ listener, dial }) => {
      const socket = dial();
      socket.write('GET / HTTP/1.1\r\nhost: a\r\n\r\n');
      await once(socket, 'data');
      await listener.close();
      await readUntilClose(socket);
      await listener.close();
    });
  });
});

/** Creates a stale socket file by killing a listening process. */
function leaveSocketFile(path: string): void {
  const script = `require('net').createServer().listen(${JSON.stringify(path)}, () =>
    process.kill(process.pid, 'SIGKILL'))`;
  spawnSync(process.execPath, ['-e', script]);
  assert.ok(statSync(path).isSocket());
}
