/** Tests the v2 proxy between `node:http` clients and fake members. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  request,
  type Server,
} from 'node:http';
import { type AddressInfo, connect, createServer as createTcpServer } from 'node:net';
import { after, describe, it } from 'node:test';
import { Endpoints } from '../../../../src/proxy/v2/endpoints.ts';
import { Forwarder, type ForwardLimits } from '../../../../src/proxy/v2/forwarder.ts';
import { proxyHandler } from '../../../../src/proxy/v2/proxy-handler.ts';
import { ProxyMeters } from '../../../../src/proxy/v2/proxy-meters.ts';
import { PeerAgents } from '../../../../src/server/client/peer-agents.ts';
import { MetricsPage } from '../../../../src/server/metrics-page/metrics-page.ts';
import { realClock, realScheduler } from '../../../../src/server/platform/real-ports.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const LIMITS: ForwardLimits = { dialTimeoutMs: 1000, writeTimeoutMs: 5000, readTimeoutMs: 0 };

const servers: { close(): unknown }[] = [];
const agents = new PeerAgents(undefined, { keepAlive: true });
after(() => {
  agents.destroy();
  for (const server of servers) {
    server.close();
    if ('closeAllConnections' in server) (server as Server).closeAllConnections();
  }
});

async function startServer(handler: RequestListener): Promise<string> {
  const server = createServer(handler);
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A URL without a listener. A client socket reserves the port, so the proxy cannot bind it. */
async function unreachableUrl(): Promise<string> {
  const server = createTcpServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const holder = connect({ port, host: '127.0.0.1', localAddress: '127.0.0.1' });
  servers.push(server, { close: () => holder.destroy() });
  await once(holder, 'connect');
  return `http://127.0.0.1:${holder.localPort}`;
}

interface Setup {
  /** In the order in which they are tried. */
  readonly members: readonly string[];
  readonly limits?: Partial<ForwardLimits>;
  readonly isReadonly?: boolean;
}

/** Starts a proxy in front of `members`, and returns its URL. */
async function proxyFor({ members, limits, isReadonly = false }: Setup): Promise<string> {
  const random = { below: (bound: number) => bound - 1 };
  const ports = { clock: realClock, random, logger: new RecordingLogger() };
  const endpoints = new Endpoints(60_000, ports);
  endpoints.replace(members);
  const meters = new ProxyMeters(realClock);
  const forwarder = new Forwarder(
    { ...LIMITS, ...limits },
    { endpoints, agents, meters, scheduler: realScheduler },
  );
  const metrics = new MetricsPage([meters.series]);
  return startServer(proxyHandler({ endpoints, forwarder, metrics, isReadonly }));
}

const endpointsOf = async (proxy: string): Promise<unknown> =>
  (await fetch(`${proxy}/v2/config/local/proxy`)).json();

/** A fake member that echoes the request as JSON. */
const echo: RequestListener = (received, response) => {
  let body = '';
  received.on('data', (chunk) => {
    body += String(chunk);
  });
  received.on('end', () => {
    const { method, url, rawHeaders: headers } = received;
    response.writeHead(201, ['X-Etcd-Index', '7', 'Keep-Alive', 'timeout=9', 'Set-Cookie', 'a']);
    response.end(JSON.stringify({ method, url, headers, body }));
  });
};

describe('forwarder: requests and responses', () => {
  it('forwards method, path, query, body, status and all but hop-by-hop headers', async () => {
    const proxy = await proxyFor({ members: [await startServer(echo)] });
    const sent = request(`${proxy}/v2/keys/a%2Fb?x=%20y&x`, {
      method: 'PUT',
      headers: [
        ['Host', 'etcd.example', 'X-Forwarded-For', '10.0.0.9', 'X-Own', '1', 'X-Own', '2'],
        ['TE', 'trailers', 'Proxy-Authorization', 'secret', 'Keep-Alive', 'timeout=5'],
        ['Content-Length', '7', 'Authorization', 'Basic x'],
      ].flat(),
    });
    sent.end('value=1');
    const [reply] = (await once(sent, 'response')) as [IncomingMessage];
    assert.equal(reply.statusCode, 201);
    assert.equal(reply.headers['x-etcd-index'], '7');
    assert.deepEqual(reply.headers['set-cookie'], ['a']);
    assert.notEqual(reply.headers['keep-alive'], 'timeout=9');
    const [text] = (await once(reply, 'data')) as [Buffer];
    assert.deepEqual(JSON.parse(String(text)), {
      method: 'PUT',
      url: '/v2/keys/a%2Fb?x=%20y&x',
      headers: [
        ['Host', 'etcd.example', 'X-Own', '1', 'X-Own', '2', 'Content-Length', '7'],
        ['Authorization', 'Basic x', 'X-Forwarded-For', '10.0.0.9, 127.0.0.1'],
        ['Connection', 'keep-alive'],
      ].flat(),
      body: 'value=1',
    });
  });

  it('forwards chunked bodies with any method, and an empty POST with length 0', async () => {
    const proxy = await proxyFor({ members: [await startServer(echo)] });
    for (const method of ['GET', 'DELETE', 'POST']) {
      const sent = request(proxy, { method, headers: { 'Transfer-Encoding': 'chunked' } });
      sent.write('a');
      sent.end('b');
      const [reply] = (await once(sent, 'response')) as [IncomingMessage];
      const [text] = (await once(reply, 'data')) as [Buffer];
      assert.equal(JSON.parse(String(text)).body, 'ab');
    }
    const empty = await fetch(proxy, { method: 'POST' });
    const { headers } = (await empty.json()) as { headers: string[] };
    const names = headers.map((name) => name.toLowerCase());
    assert.equal(headers[names.indexOf('content-length') + 1], '0');
  });

  it('HTTPPROXY-I1: response headers and chunks are forwarded without buffering', async () => {
    const parts: ((part: string) => void)[] = [];
    const member = await startServer((_, response) => {
      response.flushHeaders();
      parts.push((part) => void response.write(part));
    });
    const proxy = await proxyFor({ members: [member] });
    const reply = await fetch(`${proxy}/v2/keys/a?wait=true&stream=true`);
    const reader = reply.body?.getReader();
    for (const part of ['one\n', 'two\n']) {
      parts[0]?.(part);
      const read = await reader?.read();
      assert.equal(Buffer.from(read?.value ?? []).toString(), part);
    }
    await reader?.cancel();
  });

  it('HTTPPROXY-I1: a slow member applies backpressure to the request body', async () => {
    let incoming: IncomingMessage | undefined;
    const member = await startServer((received, response) => {
      incoming = received;
      received.on('end', () => response.end('all'));
    });
    const proxy = await proxyFor({ members: [member] });
    const sent = request(proxy, { method: 'POST' });
    const chunk = Buffer.alloc(1 << 20);
    let bytes = 0;
    while (sent.write(chunk) || (await drained(sent))) {
      bytes += chunk.length;
      assert.ok(bytes < 200 << 20, 'the body is buffered without limit');
    }
    incoming?.resume();
    sent.end();
    const [reply] = (await once(sent, 'response')) as [IncomingMessage];
    assert.equal(reply.statusCode, 200);
    reply.resume();
  });

  it('a client disconnect closes the upstream request', async () => {
    let closed: Promise<unknown> | undefined;
    const member = await startServer((_, response) => {
      closed = once(response, 'close');
      response.flushHeaders();
    });
    const proxy = await proxyFor({ members: [member] });
    const stop = new AbortController();
    await fetch(proxy, { signal: stop.signal });
    stop.abort();
    await closed;
  });

  it("HTTPPROXY-I3: a truncated upstream response aborts the client's response", async () => {
    let abort = (): unknown => assert.fail();
    const member = await startServer((_, response) => {
      response.write('half');
      abort = () => response.destroy();
    });
    const proxy = await proxyFor({ members: [member] });
    const reply = await fetch(proxy);
    abort();
    await assert.rejects(reply.text());
  });
});

/** Whether the request emits 'drain' within 300 ms. */
async function drained(sent: ReturnType<typeof request>): Promise<boolean> {
  const drain = once(sent, 'drain').then(() => true);
  return Promise.race([drain, new Promise<boolean>((r) => setTimeout(() => r(false), 300))]);
}

describe('forwarder: members that fail', () => {
  it('an unreachable member is marked unavailable, and even a write fails over', async () => {
    const dead = await unreachableUrl();
    const alive = await startServer(echo);
    const proxy = await proxyFor({ members: [dead, alive] });
    assert.deepEqual(await endpointsOf(proxy), { endpoints: [dead, alive] });
    const reply = await fetch(proxy, { method: 'PUT', body: 'value=1' });
    assert.equal(((await reply.json()) as { body: string }).body, 'value=1');
    assert.deepEqual(await endpointsOf(proxy), { endpoints: [alive] });
  });

  it('HTTPPROXY-I2: a write that a member may have executed is not retried', async () => {
    const received: string[] = [];
    const recording =
      (name: string, handler: RequestListener): RequestListener =>
      (message, response) => {
        received.push(`${name} ${message.method}`);
        handler(message, response);
      };
    const dying = await startServer(recording('dying', (message) => message.socket.destroy()));
    const alive = await startServer(recording('alive', echo));
    for (const [method, status, expected] of [
      ['POST', 502, ['dying POST']],
      ['GET', 201, ['dying GET', 'alive GET']],
    ] as const) {
      received.length = 0;
      const proxy = await proxyFor({ members: [dying, alive] });
      const reply = await fetch(proxy, { method, ...(method === 'POST' ? { body: 'x' } : {}) });
      assert.equal(reply.status, status);
      assert.deepEqual(received, expected);
    }
  });

  it("a member's 503 is forwarded, not retried", async () => {
    const busy = await startServer((_, response) => response.writeHead(503).end('busy'));
    const proxy = await proxyFor({ members: [busy, await startServer(echo)] });
    const reply = await fetch(proxy);
    assert.deepEqual([reply.status, await reply.text()], [503, 'busy']);
  });

  it('no reachable member -> JSON errors 502, then 503, both counted in metrics', async () => {
    const proxy = await proxyFor({ members: [await unreachableUrl()] });
    for (const [status, message] of [
      [502, 'httpproxy: unable to get response from 1 endpoint(s)'],
      [503, 'httpproxy: zero endpoints currently available'],
    ] as const) {
      const reply = await fetch(`${proxy}/v2/keys/a`);
      assert.equal(reply.headers.get('content-type'), 'application/json');
      assert.deepEqual([reply.status, await reply.text()], [status, JSON.stringify({ message })]);
    }
    const metrics = await (await fetch(`${proxy}/metrics`)).text();
    for (const line of [
      'etcd_proxy_requests_total{method="GET"} 2',
      'etcd_proxy_dropped_total{method="GET",proxying_error="zero_endpoints"} 1',
      'etcd_proxy_dropped_total{method="GET",proxying_error="failed_sending_request"} 1',
      'etcd_proxy_dropped_total{method="GET",proxying_error="failed_getting_response"} 1',
    ]) {
      assert.ok(metrics.split('\n').includes(line), `${line} in\n${metrics}`);
    }
  });

  it('--proxy-read-timeout: a member that does not respond -> 502', async () => {
    const member = await startServer(() => undefined);
    const proxy = await proxyFor({ members: [member], limits: { readTimeoutMs: 50 } });
    assert.equal((await fetch(proxy)).status, 502);
  });

  it('--proxy-write-timeout: a member that does not read -> 502', async () => {
    const member = await startServer(() => undefined);
    const proxy = await proxyFor({ members: [member], limits: { writeTimeoutMs: 100 } });
    const reply = await fetch(proxy, { method: 'POST', body: Buffer.alloc(32 << 20) });
    assert.equal(reply.status, 502);
  });
});

describe('proxy handler: readonly', () => {
  it('anything but GET -> 501, empty', async () => {
    const proxy = await proxyFor({ members: [await startServer(echo)], isReadonly: true });
    assert.equal((await fetch(proxy)).status, 201);
    for (const method of ['PUT', 'POST', 'DELETE', 'HEAD', 'OPTIONS']) {
      const reply = await fetch(`${proxy}/v2/keys/a`, { method });
      assert.deepEqual([reply.status, await reply.text()], [501, '']);
    }
  });

  it('/v2/config/local/proxy allows only GET', async () => {
    const proxy = await proxyFor({ members: [] });
    const reply = await fetch(`${proxy}/v2/config/local/proxy`, { method: 'PUT' });
    assert.deepEqual([reply.status, reply.headers.get('allow')], [405, 'GET']);
    const got = await fetch(`${proxy}/v2/config/local/proxy`);
    assert.equal(await got.text(), '{"endpoints":[]}\n');
  });
});
