import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, it } from 'node:test';
import { connect as connectTls, createServer as createTlsServer, type TLSSocket } from 'node:tls';
import type { BidiCall, ServiceMethod, ServiceTable } from '../../../../src/grpc/index.ts';
import {
  ClusterClient,
  type ClusterClientOptions,
} from '../../../../src/server/client/cluster-client.ts';
import type { DialTls } from '../../../../src/server/client/peer-agents.ts';
import type { RemoteCall } from '../../../../src/server/client/remote-call.ts';
import type { CallFailure } from '../../../../src/server/client/retry-rules.ts';
import { dialTls } from '../../../../src/server/net/tls/dialled-tls.ts';
import { realClock, realScheduler } from '../../../../src/server/platform/real-ports.ts';
import { RpcServer } from '../../../support/core/grpc/rpc-servers.ts';
import { authority, server as serverPair } from '../../../support/tls/secured-listener.ts';
import { until } from '../../../support/until.ts';

const skipVerify: DialTls = (to) =>
  dialTls(to, {
    context: {},
    trusted: undefined,
    serverName: '',
    allowed: { allowedCommonNames: [], allowedHostnames: [] },
  });
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const bytes = (value: string): Uint8Array => Uint8Array.from(Buffer.from(value));

/** Test servers that respond with their index, and a client for all of them. */
interface Cluster {
  readonly client: ClusterClient;
  readonly servers: readonly RpcServer[];
}

/** The methods of the server with number `at`. */
type Methods = (at: number) => Record<string, ServiceMethod>;

const named: Methods = (at) => ({
  '/t.T/Who': { kind: 'unary', handler: (call) => call.reply(bytes(`server ${at}`)) },
  '/t.T/Echo': { kind: 'bidi', handler: echo },
});

function echo(call: BidiCall): void {
  call.onMessage((message) => call.send(message));
  call.onHalfClose(() => call.end());
}

async function withCluster(
  {
    methods = named,
    count = 1,
    ...options
  }: Partial<ClusterClientOptions> & {
    methods?: Methods;
    count?: number;
  },
  use: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  const servers: RpcServer[] = [];
  for (let at = 0; at < count; at++) {
    const table: ServiceTable = new Map(Object.entries(methods(at)));
    servers.push(await RpcServer.start(table));
  }
  const client = clientOf({ endpoints: servers.map((one) => one.endpoint), ...options });
  try {
    await use({ client, servers });
  } finally {
    client.close();
    for (const server of servers) await server.kill();
  }
}

function clientOf(
  options: Partial<ClusterClientOptions> & Pick<ClusterClientOptions, 'endpoints'>,
): ClusterClient {
  const ports = { clock: realClock, scheduler: realScheduler };
  return new ClusterClient({ dialTimeoutMs: 5000, ...options }, ports);
}

/** Records the events of a call. */
class RecordedEvents {
  readonly messages: string[] = [];
  drains = 0;
  #end: (failure: CallFailure | undefined) => void = () => undefined;
  readonly end: Promise<CallFailure | undefined> = new Promise((resolve) => {
    this.#end = resolve;
  });

  onMessage(message: Uint8Array): void {
    this.messages.push(text(message));
  }

  onDrain(): void {
    this.drains++;
  }

  onEnd(failure: CallFailure | undefined): void {
    this.#end(failure);
  }
}

const who = async (client: ClusterClient): Promise<string> =>
  text(await client.call('/t.T/Who', bytes('')));

describe('unary calls', () => {
  it('sends the request, metadata and timeout, and returns the response', async () => {
    const methods: Methods = () => ({
      '/t.T/Tell': {
        kind: 'unary',
        handler: (call, request) =>
          call.reply(bytes(`${text(request)} ${call.metadata('token')} ${call.timeoutMs}`)),
      },
    });
    await withCluster({ methods }, async ({ client }) => {
      const options = { metadata: { token: 'abc' }, timeoutMs: 60_000 };
      const startMs = performance.now();
      const result = await client.call('/t.T/Tell', bytes('x'), options);
      const elapsedMs = Math.ceil(performance.now() - startMs);
      const [request, token, leftMs] = text(result).split(' ');
      assert.deepEqual([request, token], ['x', 'abc']);
      const usedMs = options.timeoutMs - Number(leftMs);
      assert.ok(usedMs >= 0 && usedMs <= elapsedMs + 1, `${leftMs} ms left after ${elapsedMs} ms`);
    });
  });

  it('a failure -> RpcError with the code and the exact text', async () => {
    const failure = { code: 'OutOfRange', message: 'etcdserver: 100% "größe"\n' } as const;
    const methods: Methods = () => ({
      '/t.T/Who': { kind: 'unary', handler: (call) => call.fail(failure) },
    });
    await withCluster({ methods }, async ({ client }) => {
      await assert.rejects(who(client), { name: 'RpcError', ...failure });
      await assert.rejects(client.call('/t.T/Other', bytes('')), {
        code: 'Unimplemented',
        message: 'unknown method Other for service t.T',
      });
    });
  });

  it('a timeout -> DeadlineExceeded, and the server sees the call cancelled', async () => {
    let cancelled = false;
    const methods: Methods = (at) => ({
      ...named(at),
      '/t.T/Wait': {
        kind: 'unary',
        handler: (call) =>
          call.onCancel(() => {
            cancelled = true;
          }),
      },
    });
    await withCluster({ methods }, async ({ client }) => {
      // Connects first, so that the time limit is not spent on the connection.
      await who(client);
      await assert.rejects(client.call('/t.T/Wait', bytes(''), { timeoutMs: 50 }), {
        code: 'DeadlineExceeded',
        message: 'context deadline exceeded',
      });
      await until('the cancellation', () => cancelled);
    });
  });

  it('an oversized response -> ResourceExhausted', async () => {
    await withCluster({ messageBytesMax: 7 }, async ({ client }) => {
      await assert.rejects(who(client), { code: 'ResourceExhausted', message: /8 vs\. 7/ });
    });
  });
});

describe('streams', () => {
  it('delivers messages queued before connecting in order, then half-closes', async () => {
    await withCluster({}, async ({ client }) => {
      const events = new RecordedEvents();
      const call = client.open('/t.T/Echo', {}, events);
      assert.equal(call.send(bytes('a')), false);
      call.send(bytes('b'));
      await until('a drain', () => events.drains === 1);
      assert.equal(call.send(bytes('c')), true);
      call.halfClose();
      assert.equal(await events.end, undefined);
      assert.deepEqual(events.messages, ['a', 'b', 'c']);
    });
  });

  it('a slow reader -> applies backpressure to the sender, and receives every message', async () => {
    let sent = 0;
    const message = new Uint8Array(100_000).fill(120);
    const pour = (call: BidiCall): void => {
      while (sent < 100) {
        sent++;
        if (!call.send(message)) return;
      }
      call.end();
    };
    const methods: Methods = () => ({
      '/t.T/Pour': {
        kind: 'bidi',
        handler: (call) => {
          call.onDrain(() => pour(call));
          pour(call);
        },
      },
    });
    await withCluster({ methods }, async ({ client }) => {
      const events = new RecordedEvents();
      const call = client.open('/t.T/Pour', {}, events);
      call.pause();
      await new Promise((resolve) => setTimeout(resolve, 200));
      assert.equal(events.messages.length, 0);
      assert.ok(sent > 0 && sent < 20, `${sent} were sent to a reader that takes none`);
      call.resume();
      assert.equal(await events.end, undefined);
      assert.equal(events.messages.length, 100);
    });
  });

  it('send() returns false while the server is paused; onDrain fires on resume', async () => {
    let served: BidiCall | undefined;
    let received = 0;
    const methods: Methods = () => ({
      '/t.T/Take': {
        kind: 'bidi',
        handler: (call) => {
          served = call;
          call.pause();
          call.onMessage(() => received++);
          call.onHalfClose(() => call.end());
        },
      },
    });
    await withCluster({ methods }, async ({ client }) => {
      const events = new RecordedEvents();
      const call = client.open('/t.T/Take', {}, events);
      await until('the call', () => served !== undefined);
      let sent = 1;
      while (call.send(new Uint8Array(1000))) sent++;
      const { drains } = events;
      served?.resume();
      await until('a drain', () => events.drains > drains);
      call.halfClose();
      await events.end;
      assert.equal(received, sent);
    });
  });

  it('cancel() reaches the server, and onEnd is not called', async () => {
    let cancelled = false;
    const methods: Methods = () => ({
      '/t.T/Wait': {
        kind: 'bidi',
        handler: (call) => {
          call.onCancel(() => {
            cancelled = true;
          });
          call.send(bytes('begun'));
        },
      },
    });
    await withCluster({ methods }, async ({ client }) => {
      const events = new RecordedEvents();
      let ended = false;
      void events.end.then(() => {
        ended = true;
      });
      const call = client.open('/t.T/Wait', {}, events);
      await until('a message', () => events.messages.length === 1);
      call.cancel();
      await until('the cancellation', () => cancelled);
      assert.equal(ended, false);
    });
  });
});

describe('several servers', () => {
  it('balances round robin, skips a dead server, and reconnects when it returns', async () => {
    await withCluster({ count: 3 }, async ({ client, servers }) => {
      const seen = new Set<string>();
      while (seen.size < 3) seen.add(await who(client));
      const port = servers[1]?.port ?? 0;
      await servers[1]?.kill();
      const left = new Set<string>();
      for (let calls = 0; calls < 12; calls++) {
        left.add(text(await client.call('/t.T/Who', bytes(''), { isRepeatable: true })));
      }
      assert.deepEqual([...left].sort(), ['server 0', 'server 2']);
      const again = await RpcServer.start(new Map(Object.entries(named(7))), { port });
      while ((await who(client)) !== 'server 7') {
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
      await again.kill();
    });
  });

  it('connection lost during a call -> Unavailable, or a retry if it is repeatable', async () => {
    const servers: RpcServer[] = [];
    const methods: Methods = (at) => ({
      '/t.T/Who': {
        kind: 'unary',
        handler: (call) => {
          if (at === 0) void servers[0]?.kill();
          else call.reply(bytes('alive'));
        },
      },
    });
    await withCluster({ methods, count: 2 }, async (cluster) => {
      servers.push(...cluster.servers);
      cluster.client.useEndpoints([cluster.servers[0]?.endpoint ?? '']);
      await assert.rejects(who(cluster.client), { code: 'Unavailable' });
    });
    servers.length = 0;
    await withCluster({ methods, count: 2 }, async (cluster) => {
      servers.push(...cluster.servers);
      for (let calls = 0; calls < 4; calls++) {
        const result = await cluster.client.call('/t.T/Who', bytes(''), { isRepeatable: true });
        assert.equal(text(result), 'alive');
      }
    });
  });

  it('a server shuts down gracefully -> its streams continue, new calls go elsewhere', async () => {
    await withCluster({ count: 2 }, async ({ client, servers }) => {
      const streams: { readonly call: RemoteCall; readonly events: RecordedEvents }[] = [];
      for (let at = 0; at < 2; at++) {
        const events = new RecordedEvents();
        const call = client.open('/t.T/Echo', {}, events);
        call.send(bytes('before'));
        await until('a message', () => events.messages.length === 1);
        streams.push({ call, events });
      }
      const left = servers[0]?.leave(5000);
      for (let calls = 0; calls < 10; calls++) {
        await new Promise((resolve) => setTimeout(resolve, 5));
        assert.equal(await who(client), 'server 1');
      }
      for (const { call, events } of streams) {
        call.send(bytes('after'));
        call.halfClose();
        assert.equal(await events.end, undefined);
        assert.deepEqual(events.messages, ['before', 'after']);
      }
      await left;
    });
  });

  it('useEndpoints() redirects new calls, and leaves open streams running', async () => {
    await withCluster({ count: 2 }, async ({ client, servers }) => {
      const [first = '', second = ''] = servers.map((one) => one.endpoint);
      client.useEndpoints([first]);
      const events = new RecordedEvents();
      const call = client.open('/t.T/Echo', {}, events);
      call.send(bytes('x'));
      await until('a message', () => events.messages.length === 1);
      client.useEndpoints([second]);
      for (let calls = 0; calls < 3; calls++) assert.equal(await who(client), 'server 1');
      call.halfClose();
      assert.equal(await events.end, undefined);
    });
  });
});

describe('no server', () => {
  it('connection refused or dial timeout -> Unavailable, with the cause', async () => {
    const silent = createServer().listen(0, '127.0.0.1');
    await once(silent, 'listening');
    const { port } = silent.address() as AddressInfo;
    const endpoints = ['127.0.0.1:1', `127.0.0.1:${port}`];
    const client = clientOf({ endpoints, dialTimeoutMs: 500 });
    try {
      const message = /dialing: connect ECONNREFUSED 127\.0\.0\.1:1; no response within 500 ms/;
      await assert.rejects(who(client), { code: 'Unavailable', message });
      const events = new RecordedEvents();
      client.open('/t.T/Echo', {}, events);
      assert.equal((await events.end)?.progress, 'unreached');
    } finally {
      client.close();
      silent.close();
    }
    await assert.rejects(who(client), { code: 'Unavailable', message: 'no endpoints' });
  });

  it('close() fails open calls with Unavailable', async () => {
    await withCluster({}, async ({ client }) => {
      const events = new RecordedEvents();
      client.open('/t.T/Echo', {}, events).send(bytes('x'));
      await until('a message', () => events.messages.length === 1);
      client.close();
      assert.equal((await events.end)?.code, 'Unavailable');
    });
  });
});

describe('TLS', () => {
  it('connects only to a server whose CA is trusted', async () => {
    const tls = { cert: serverPair.certificate, key: serverPair.key };
    const server = await RpcServer.start(new Map(Object.entries(named(0))), { tls });
    const trusting = clientOf({
      endpoints: [server.endpoint],
      tls: (to) => connectTls({ ...to, ca: authority.certificate }),
    });
    assert.equal(await who(trusting), 'server 0');
    const untrusting = clientOf({ endpoints: [`https://${server.endpoint}`] });
    await assert.rejects(who(untrusting), {
      code: 'Unavailable',
      message: /signed by unknown authority/,
    });
    trusting.close();
    untrusting.close();
    await server.kill();
  });

  it('sends the host name as SNI', async () => {
    const tls = { cert: serverPair.certificate, key: serverPair.key };
    const server = createTlsServer({ ...tls, ALPNProtocols: ['h2'] });
    await once(server.listen(0, 'localhost'), 'listening');
    const { port } = server.address() as AddressInfo;
    const client = clientOf({ endpoints: [`https://localhost:${port}`], tls: skipVerify });
    const failed = assert.rejects(who(client));
    const [socket] = (await once(server, 'secureConnection')) as [TLSSocket];
    assert.equal((socket as { servername?: string }).servername, 'localhost');
    socket.destroy();
    await failed;
    client.close();
    server.close();
  });
});
