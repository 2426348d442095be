import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { describe, it } from 'node:test';
import { TcpProxy } from '../../../../src/proxy/tcp/tcp-proxy.ts';
import { realRandom, realScheduler } from '../../../../src/server/platform/real-ports.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { until } from '../../../support/until.ts';

interface Setup {
  /** Ports, by ascending priority. */
  readonly ports: readonly number[];
  readonly retryDelayMs?: number;
}

interface Running {
  readonly proxy: TcpProxy;
  readonly log: RecordingLogger;
  readonly dial: () => Socket;
}

async function withProxy(
  { ports, retryDelayMs = 60_000 }: Setup,
  use: (running: Running) => Promise<void>,
): Promise<void> {
  const log = new RecordingLogger();
  const proxy = await TcpProxy.start(
    {
      listenUrl: { scheme: 'http', host: '127.0.0.1', port: 0, text: '127.0.0.1:0' },
      targets: ports.map((port, priority) => ({ host: '127.0.0.1', port, priority, weight: 0 })),
      retryDelayMs,
    },
    { random: realRandom, scheduler: realScheduler, logger: log },
  );
  const { port } = proxy.address as AddressInfo;
  const dial = (): Socket =>
    connect({ host: '127.0.0.1', port, allowHalfOpen: true }).on('error', () => undefined);
  try {
    await use({ proxy, log, dial });
  } finally {
    await proxy.stop();
  }
}

async function startServer(serve: (socket: Socket) => void, port = 0): Promise<Server> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', () => undefined);
    serve(socket);
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return server;
}

const portOf = (server: Server): number => (server.address() as AddressInfo).port;

/** Reads until EOF. */
async function textOf(socket: Socket): Promise<string> {
  let text = '';
  socket.on('data', (chunk) => {
    text += String(chunk);
  });
  await once(socket, 'end');
  return text;
}

describe('TcpProxy', () => {
  it('a client that half-closes still receives the response', async () => {
    const server = await startServer((socket) => {
      void textOf(socket).then((text) => socket.end(`got ${text}`));
    });
    await withProxy({ ports: [portOf(server)] }, async ({ dial }) => {
      const client = dial();
      client.end('question');
      assert.equal(await textOf(client), 'got question');
    });
    server.close();
  });

  it('a server that half-closes still receives data from the client', async () => {
    let received = '';
    const server = await startServer((socket) => {
      socket.end('hello');
      void textOf(socket).then((text) => {
        received = text;
      });
    });
    await withProxy({ ports: [portOf(server)] }, async ({ dial }) => {
      const client = dial();
      client.resume();
      await once(client, 'end');
      client.end('late');
      await until('the late data', () => received === 'late');
    });
    server.close();
  });

  it('a reset on either side closes the other side', async () => {
    const sockets: Socket[] = [];
    const server = await startServer((socket) => sockets.push(socket.resume()));
    await withProxy({ ports: [portOf(server)] }, async ({ dial }) => {
      const client = dial();
      await until('a connection', () => sockets.length === 1);
      client.resetAndDestroy();
      await until(
        'the close',
        () => sockets[0]?.destroyed === true || sockets[0]?.readableEnded === true,
      );
      const other = dial();
      other.resume();
      await until('a second connection', () => sockets.length === 2);
      sockets[1]?.resetAndDestroy();
      await once(other, 'end');
      for (const socket of sockets) socket.destroy();
    });
    server.close();
  });

  it('a paused client applies backpressure to the server, and loses no data', async () => {
    const chunk = Buffer.alloc(256 * 1024, 'x');
    const chunks = 200;
    let sent = 0;
    const server = await startServer((socket) => {
      const writeUntilFull = (): void => {
        while (sent < chunks) {
          sent++;
          if (!socket.write(chunk)) {
            socket.once('drain', writeUntilFull);
            return;
          }
        }
        socket.end();
      };
      writeUntilFull();
    });
    await withProxy({ ports: [portOf(server)] }, async ({ dial }) => {
      const client = dial();
      client.pause();
      await new Promise((resolve) => setTimeout(resolve, 300));
      // The chunks sent so far are in the kernel buffers of the two connections.
      assert.ok(sent < chunks / 2, `${sent} of ${chunks} chunks were sent to a paused client`);
      let bytes = 0;
      client.on('data', (data: Buffer) => {
        bytes += data.length;
      });
      client.resume();
      await once(client, 'end');
      assert.equal(bytes, chunks * chunk.length);
    });
    server.close();
  });

  it('a target that is down is skipped, probed, and used again after it recovers', async () => {
    const gone = await startServer(() => undefined);
    const port = portOf(gone);
    gone.close();
    await once(gone, 'close');
    const second = await startServer((socket) => socket.end('second'));
    const setup = { ports: [port, portOf(second)], retryDelayMs: 20 };
    await withProxy(setup, async ({ dial, log }) => {
      assert.equal(await textOf(dial()), 'second');
      const [warning] = log.lines.filter(({ message }) => message === 'deactivated endpoint');
      assert.equal(warning?.fields?.['address'], `127.0.0.1:${port}`);
      const first = await startServer((socket) => socket.end('first'), port);
      await until('the activation', () => log.lines.some(({ message }) => message === 'activated'));
      assert.equal(await textOf(dial()), 'first');
      first.close();
    });
    second.close();
  });

  it('disconnects a client while all targets are down, and retries for the next', async () => {
    const gone = await startServer(() => undefined);
    const port = portOf(gone);
    gone.close();
    await once(gone, 'close');
    await withProxy({ ports: [port] }, async ({ dial }) => {
      assert.equal(await textOf(dial()), '');
      const back = await startServer((socket) => socket.end('back'), port);
      assert.equal(await textOf(dial()), 'back');
      back.close();
    });
  });
});
