import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { MessageChannel } from 'node:worker_threads';
import type { HttpAccess } from '../../../../src/server/http/http-access.ts';
import { httpServer } from '../../../../src/server/net/http-server.ts';
import { PortSocket } from '../../../../src/server/threads/port-socket.ts';
import { threadHttpServer } from '../../../../src/server/threads/thread-http.ts';

const BODY = Buffer.alloc(8 * 1024 * 1024);
const upload = (version: string): string =>
  `POST /version HTTP/${version}\r\nHost: a\r\nContent-Length: ${BODY.length}\r\n\r\n`;

/** Connects to a thread's server. Its main thread responds with the path, and reads no body. */
async function connectToThread(t: TestContext) {
  const main = httpServer((request, response) => response.end(`path ${request.url}`));
  // Only the JSON gateway, which is not used here, asks for access.
  const thread = threadHttpServer({ access: {} as HttpAccess, gateway: undefined }, () => {
    const { port1, port2 } = new MessageChannel();
    main.emit('connection', new PortSocket(port2));
    return new PortSocket(port1);
  });
  const listener = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  const client = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
  const [served] = await once(listener, 'connection');
  thread.emit('connection', served);
  t.after(() => {
    client.destroy();
    served.destroy();
    listener.close();
  });
  let text = '';
  client.on('data', (chunk) => (text += chunk));
  const received = async (expected: string): Promise<void> => {
    while (!text.includes(expected)) await once(client, 'data');
  };
  return { client, served, received };
}

describe('HTTP/1 on a connection thread', { timeout: 60_000 }, () => {
  it('a last response during an upload -> reads on, then closes the connection', async (t) => {
    const { client, served, received } = await connectToThread(t);
    client.write(upload('1.0'));
    await once(served, 'finish');
    assert.deepEqual([served.destroyed, served.readableFlowing], [false, true]);
    await Promise.all([received('path /version'), once(served, 'close')]);
  });

  it('a proxied request with an unused body -> the next request is served', async (t) => {
    const { client, served, received } = await connectToThread(t);
    // This path makes the thread parse the connection, but belongs to the main thread.
    client.write('GET /v3-other HTTP/1.1\r\nHost: a\r\n\r\n');
    await received('path /v3-other');
    client.write(upload('1.1'));
    client.write(BODY);
    await received('path /version');
    client.write('GET /next HTTP/1.1\r\nHost: a\r\n\r\n');
    await received('path /next');
    assert.equal(served.destroyed, false);
  });
});
