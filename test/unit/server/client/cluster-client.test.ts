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
import type { CallFailure, RemoteCall } from '../../../../src/server/client/remote-call.ts';
import { dialTls } from '../../../../src/server/net/tls/dialled-tls.ts';
import { realClock, realScheduler } from '../../../../src/server/platform/real-ports.ts';
import { RpcServer } from '../../../support/grpc/rpc-servers.ts';
import { authority, server as serverPair } from '../../../support/tls/secured-listener.ts';

const takesAnyServer: DialTls = (to) =>
  dialTls(to, {
    context: {},
    trusted: undefined,
    serverName: '',
    allowed: { allowedCommonNames: [], allowedHostnames: [] },
  });
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const bytes = (value: string): Uint8Array => Uint8Array.from(Buffer.from(value));

/** Servers that answer with their number, and a client of all of them. */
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

/** Records what a call tells its user. */
class Told {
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

/** Waits until `holds`; a test that waits in vain is ended by its runner. */
async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 2));
}

const who = async (client: ClusterClient): Promise<string> =>
  text(await client.call('/t.T/Who', bytes('')));

describe('calls with one answer', () => {
  it('request, metadata and time get there; the answer comes back', async () => {
    const methods: Methods = () => ({
      '/t.T/Tell': {
        kind: 'unary',
        handler: (call, request) =>
          call.reply(bytes(`${text(request)} ${call.metadata('token')} ${call.timeoutMs}`)),
      },
    });
    await withCluster({ methods }, async ({ client }) => {
      const options = { metadata: { token: 'abc' }, timeoutMs: 60_000 };
      const answer = await client.call('/t.T/Tell', bytes('x'), options);
      assert.match(text(answer), /^x abc (?:60000|59\d{3}\.?\d*)$/);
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

  it('no answer in time -> DeadlineExceeded, and the server sees the call cancelled', async () => {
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
      await until(() => cancelled);
    });
  });

  it('an answer that is too large -> ResourceExhausted', async () => {
    await withCluster({ messageBytesMax: 7 }, async ({ client }) => {
      await assert.rejects(who(client), { code: 'ResourceExhausted', message: /8 vs\. 7/ });
    });
  });
});

describe('streams', () => {
  it('messages sent before there is a connection arrive first; both ends may close', async () => {
    await withCluster({}, async ({ client }) => {
      const told = new Told();
      const call = client.open('/t.T/Echo', {}, told);
      assert.equal(call.send(bytes('a')), false);
      call.send(bytes('b'));
      await until(() => told.drains === 1);
      assert.equal(call.send(bytes('c')), true);
      call.halfClose();
      assert.equal(await told.end, undefined);
      assert.deepEqual(told.messages, ['a', 'b', 'c']);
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
      const told = new Told();
      const call = client.open('/t.T/Pour', {}, told);
      call.pause();
      await new Promise((resolve) => setTimeout(resolve, 200));
      assert.equal(told.messages.length, 0);
      assert.ok(sent > 0 && sent < 20, `${sent} were sent to a reader that takes none`);
      call.resume();
      assert.equal(await told.end, undefined);
      assert.equal(told.messages.length, 100);
    });
  });

  it('a server that takes nothing -> send says so, and onDrain when it does again', async () => {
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
      const told = new Told();
      const call = client.open('/t.T/Take', {}, told);
      await until(() => served !== undefined);
      let sent = 1;
      while (call.send(new Uint8Array(1000))) sent++;
      const { drains } = told;
      served?.resume();
      await until(() => told.drains > drains);
      call.halfClose();
      await told.end;
      assert.equal(received, sent);
    });
  });

  it('cancelled -> the server hears of it, and nothing more is told', async () => {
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
      const told = new Told();
      let ended = false;
      void told.end.then(() => {
        ended = true;
      });
      const call = client.open('/t.T/Wait', {}, told);
      await until(() => told.messages.length === 1);
      call.cancel();
      await until(() => cancelled);
      assert.equal(ended, false);
    });
  });
});

describe('several servers', () => {
  it('calls go to each in turn; one that is gone is passed over, and found again', async () => {
    await withCluster({ count: 3 }, async ({ client, servers }) => {
      const asked = new Set<string>();
      while (asked.size < 3) asked.add(await who(client));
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

  it('the server is lost in a call -> Unavailable, or another one if it is repeatable', async () => {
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
        const answer = await cluster.client.call('/t.T/Who', bytes(''), { isRepeatable: true });
        assert.equal(text(answer), 'alive');
      }
    });
  });

  it('a server that leaves: its streams go on, new calls go elsewhere', async () => {
    await withCluster({ count: 2 }, async ({ client, servers }) => {
      const streams: { readonly call: RemoteCall; readonly told: Told }[] = [];
      for (let at = 0; at < 2; at++) {
        const told = new Told();
        const call = client.open('/t.T/Echo', {}, told);
        call.send(bytes('before'));
        await until(() => told.messages.length === 1);
        streams.push({ call, told });
      }
      const left = servers[0]?.leave(5000);
      for (let calls = 0; calls < 10; calls++) {
        await new Promise((resolve) => setTimeout(resolve, 5));
        assert.equal(await who(client), 'server 1');
      }
      for (const { call, told } of streams) {
        call.send(bytes('after'));
        call.halfClose();
        assert.equal(await told.end, undefined);
        assert.deepEqual(told.messages, ['before', 'after']);
      }
      await left;
    });
  });

  it('other endpoints -> calls go there; those that run stay', async () => {
    await withCluster({ count: 2 }, async ({ client, servers }) => {
      const [first = '', second = ''] = servers.map((one) => one.endpoint);
      client.useEndpoints([first]);
      const told = new Told();
      const call = client.open('/t.T/Echo', {}, told);
      call.send(bytes('x'));
      await until(() => told.messages.length === 1);
      client.useEndpoints([second]);
      for (let calls = 0; calls < 3; calls++) assert.equal(await who(client), 'server 1');
      call.halfClose();
      assert.equal(await told.end, undefined);
    });
  });
});

describe('no server', () => {
  it('nobody listens, or somebody who says nothing -> Unavailable, with the reason', async () => {
    const silent = createServer().listen(0, '127.0.0.1');
    await once(silent, 'listening');
    const { port } = silent.address() as AddressInfo;
    const endpoints = ['127.0.0.1:1', `127.0.0.1:${port}`];
    const client = clientOf({ endpoints, dialTimeoutMs: 500 });
    try {
      const message = /dialing: connect ECONNREFUSED 127\.0\.0\.1:1; no response within 500 ms/;
      await assert.rejects(who(client), { code: 'Unavailable', message });
      const told = new Told();
      client.open('/t.T/Echo', {}, told);
      assert.equal((await told.end)?.progress, 'unreached');
    } finally {
      client.close();
      silent.close();
    }
    await assert.rejects(who(client), { code: 'Unavailable', message: 'no endpoints' });
  });

  it('closed -> its calls end', async () => {
    await withCluster({}, async ({ client }) => {
      const told = new Told();
      client.open('/t.T/Echo', {}, told).send(bytes('x'));
      await until(() => told.messages.length === 1);
      client.close();
      assert.equal((await told.end)?.code, 'Unavailable');
    });
  });
});

describe('TLS', () => {
  it('a server whose authority is trusted is called, another one not', async () => {
    const tls = { cert: serverPair.certificate, key: serverPair.key };
    const server = await RpcServer.start(new Map(Object.entries(named(0))), { tls });
    const trusting = clientOf({
      endpoints: [server.endpoint],
      tls: (to) => connectTls({ ...to, ca: authority.certificate }),
    });
    assert.equal(await who(trusting), 'server 0');
    const wary = clientOf({ endpoints: [`https://${server.endpoint}`] });
    await assert.rejects(who(wary), {
      code: 'Unavailable',
      message: /signed by unknown authority/,
    });
    trusting.close();
    wary.close();
    await server.kill();
  });

  it('the server is told by which name it was called, for proxies with many behind them', async () => {
    const tls = { cert: serverPair.certificate, key: serverPair.key };
    const server = createTlsServer({ ...tls, ALPNProtocols: ['h2'] });
    await once(server.listen(0, 'localhost'), 'listening');
    const { port } = server.address() as AddressInfo;
    const client = clientOf({ endpoints: [`https://localhost:${port}`], tls: takesAnyServer });
    const failed = assert.rejects(who(client));
    const [socket] = (await once(server, 'secureConnection')) as [TLSSocket];
    assert.equal((socket as { servername?: string }).servername, 'localhost');
    socket.destroy();
    await failed;
    client.close();
    server.close();
  });
});
