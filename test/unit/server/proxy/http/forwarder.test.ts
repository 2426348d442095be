/** What passes through a proxy for the v2 API, between clients and members of node:http. */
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
import { PeerAgents } from '../../../../../src/server/client/peer-agents.ts';
import { MetricsPage } from '../../../../../src/server/metrics/metrics-page.ts';
import { realClock, realScheduler } from '../../../../../src/server/platform/real-ports.ts';
import { Endpoints } from '../../../../../src/server/proxy/http/endpoints.ts';
import { Forwarder, type ForwardLimits } from '../../../../../src/server/proxy/http/forwarder.ts';
import { proxyHandler } from '../../../../../src/server/proxy/http/proxy-handler.ts';
import { ProxyMeters } from '../../../../../src/server/proxy/http/proxy-meters.ts';
import { RecordingLogger } from '../../../../support/recording-logger.ts';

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

async function serving(handler: RequestListener): Promise<string> {
  const server = createServer(handler);
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** An address that nobody listens on. A connection holds the port: a free one may go to the proxy. */
async function silent(): Promise<string> {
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

/** URL of a proxy before these members. */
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
  return serving(proxyHandler({ endpoints, forwarder, metrics, isReadonly }));
}

const endpointsOf = async (proxy: string): Promise<unknown> =>
  (await fetch(`${proxy}/v2/config/local/proxy`)).json();

/** A member that answers with what it was asked. */
const echo: RequestListener = (asked, response) => {
  let body = '';
  asked.on('data', (chunk) => {
    body += String(chunk);
  });
  asked.on('end', () => {
    const { method, url, rawHeaders: headers } = asked;
    response.writeHead(201, ['X-Etcd-Index', '7', 'Keep-Alive', 'timeout=9', 'Set-Cookie', 'a']);
    response.end(JSON.stringify({ method, url, headers, body }));
  });
};

describe('forwarder: what passes', () => {
  it('method, path, query, body, status and header fields, but for those of a connection', async () => {
    const proxy = await proxyFor({ members: [await serving(echo)] });
    const sent = request(`${proxy}/v2/keys/a%2Fb?x=%20y&x`, {
      method: 'PUT',
      headers: [
        ['Host', 'etcd.example', 'X-Forwarded-For', '10.0.0.9', 'X-Own', '1', 'X-Own', '2'],
        ['TE', 'trailers', 'Proxy-Authorization', 'secret', 'Keep-Alive', 'timeout=5'],
        ['Content-Length', '7', 'Authorization', 'Basic x'],
      ].flat(),
    });
    sent.end('value=1');
    const [answer] = (await once(sent, 'response')) as [IncomingMessage];
    assert.equal(answer.statusCode, 201);
    assert.equal(answer.headers['x-etcd-index'], '7');
    assert.deepEqual(answer.headers['set-cookie'], ['a']);
    assert.notEqual(answer.headers['keep-alive'], 'timeout=9');
    const [text] = (await once(answer, 'data')) as [Buffer];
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

  it('bodies without a length, of any method; a POST without a body', async () => {
    const proxy = await proxyFor({ members: [await serving(echo)] });
    for (const method of ['GET', 'DELETE', 'POST']) {
      const sent = request(proxy, { method, headers: { 'Transfer-Encoding': 'chunked' } });
      sent.write('a');
      sent.end('b');
      const [answer] = (await once(sent, 'response')) as [IncomingMessage];
      const [text] = (await once(answer, 'data')) as [Buffer];
      assert.equal(JSON.parse(String(text)).body, 'ab');
    }
    const empty = await fetch(proxy, { method: 'POST' });
    const { headers } = (await empty.json()) as { headers: string[] };
    const names = headers.map((name) => name.toLowerCase());
    assert.equal(headers[names.indexOf('content-length') + 1], '0');
  });

  it('HTTPPROXY-I1: header and each part of an answer at once, as waits need it', async () => {
    const parts: ((part: string) => void)[] = [];
    const member = await serving((_, response) => {
      response.flushHeaders();
      parts.push((part) => void response.write(part));
    });
    const proxy = await proxyFor({ members: [member] });
    const answer = await fetch(`${proxy}/v2/keys/a?wait=true&stream=true`);
    const reader = answer.body?.getReader();
    for (const part of ['one\n', 'two\n']) {
      parts[0]?.(part);
      const read = await reader?.read();
      assert.equal(Buffer.from(read?.value ?? []).toString(), part);
    }
    await reader?.cancel();
  });

  it('HTTPPROXY-I1: a request is not read faster than the member takes it', async () => {
    let taken: IncomingMessage | undefined;
    const member = await serving((asked, response) => {
      taken = asked;
      asked.on('end', () => response.end('all'));
    });
    const proxy = await proxyFor({ members: [member] });
    const sent = request(proxy, { method: 'POST' });
    const chunk = Buffer.alloc(1 << 20);
    let bytes = 0;
    while (sent.write(chunk) || (await drained(sent))) {
      bytes += chunk.length;
      assert.ok(bytes < 200 << 20, 'somebody keeps it all');
    }
    taken?.resume();
    sent.end();
    const [answer] = (await once(sent, 'response')) as [IncomingMessage];
    assert.equal(answer.statusCode, 200);
    answer.resume();
  });

  it('a client that leaves -> the member is told', async () => {
    let gone: Promise<unknown> | undefined;
    const member = await serving((_, response) => {
      gone = once(response, 'close');
      response.flushHeaders();
    });
    const proxy = await proxyFor({ members: [member] });
    const stop = new AbortController();
    await fetch(proxy, { signal: stop.signal });
    stop.abort();
    await gone;
  });

  it('HTTPPROXY-I3: an answer that breaks off does so for the client', async () => {
    let breakOff = (): unknown => assert.fail();
    const member = await serving((_, response) => {
      response.write('half');
      breakOff = () => response.destroy();
    });
    const proxy = await proxyFor({ members: [member] });
    const answer = await fetch(proxy);
    breakOff();
    await assert.rejects(answer.text());
  });
});

/** Whether the other side takes more within a while. */
async function drained(sent: ReturnType<typeof request>): Promise<boolean> {
  const drain = once(sent, 'drain').then(() => true);
  return Promise.race([drain, new Promise<boolean>((r) => setTimeout(() => r(false), 300))]);
}

describe('forwarder: members that fail', () => {
  it('one that cannot be reached is left out, and the next one gets the request, writes too', async () => {
    const dead = await silent();
    const alive = await serving(echo);
    const proxy = await proxyFor({ members: [dead, alive] });
    assert.deepEqual(await endpointsOf(proxy), { endpoints: [dead, alive] });
    const answer = await fetch(proxy, { method: 'PUT', body: 'value=1' });
    assert.equal(((await answer.json()) as { body: string }).body, 'value=1');
    assert.deepEqual(await endpointsOf(proxy), { endpoints: [alive] });
  });

  it('HTTPPROXY-I2: a write that a member may have done goes to no other one', async () => {
    const asked: string[] = [];
    const noting =
      (name: string, answer: RequestListener): RequestListener =>
      (message, response) => {
        asked.push(`${name} ${message.method}`);
        answer(message, response);
      };
    const dying = await serving(noting('dying', (message) => message.socket.destroy()));
    const alive = await serving(noting('alive', echo));
    for (const [method, status, whom] of [
      ['POST', 502, ['dying POST']],
      ['GET', 201, ['dying GET', 'alive GET']],
    ] as const) {
      asked.length = 0;
      const proxy = await proxyFor({ members: [dying, alive] });
      const answer = await fetch(proxy, { method, ...(method === 'POST' ? { body: 'x' } : {}) });
      assert.equal(answer.status, status);
      assert.deepEqual(asked, whom);
    }
  });

  it('any answer counts, also one of a member in trouble', async () => {
    const busy = await serving((_, response) => response.writeHead(503).end('busy'));
    const proxy = await proxyFor({ members: [busy, await serving(echo)] });
    const answer = await fetch(proxy);
    assert.deepEqual([answer.status, await answer.text()], [503, 'busy']);
  });

  it('nobody there -> 502, then 503, as JSON, and counted', async () => {
    const proxy = await proxyFor({ members: [await silent()] });
    for (const [status, message] of [
      [502, 'httpproxy: unable to get response from 1 endpoint(s)'],
      [503, 'httpproxy: zero endpoints currently available'],
    ] as const) {
      const answer = await fetch(`${proxy}/v2/keys/a`);
      assert.equal(answer.headers.get('content-type'), 'application/json');
      assert.deepEqual([answer.status, await answer.text()], [status, JSON.stringify({ message })]);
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

  it('--proxy-read-timeout: a member that falls silent', async () => {
    const member = await serving(() => undefined);
    const proxy = await proxyFor({ members: [member], limits: { readTimeoutMs: 50 } });
    assert.equal((await fetch(proxy)).status, 502);
  });

  it('--proxy-write-timeout: a member that takes nothing', async () => {
    const member = await serving(() => undefined);
    const proxy = await proxyFor({ members: [member], limits: { writeTimeoutMs: 100 } });
    const answer = await fetch(proxy, { method: 'POST', body: Buffer.alloc(32 << 20) });
    assert.equal(answer.status, 502);
  });
});

describe('proxy handler: readonly', () => {
  it('anything but GET -> 501, empty', async () => {
    const proxy = await proxyFor({ members: [await serving(echo)], isReadonly: true });
    assert.equal((await fetch(proxy)).status, 201);
    for (const method of ['PUT', 'POST', 'DELETE', 'HEAD', 'OPTIONS']) {
      const answer = await fetch(`${proxy}/v2/keys/a`, { method });
      assert.deepEqual([answer.status, await answer.text()], [501, '']);
    }
  });

  it('/v2/config/local/proxy takes GET alone', async () => {
    const proxy = await proxyFor({ members: [] });
    const answer = await fetch(`${proxy}/v2/config/local/proxy`, { method: 'PUT' });
    assert.deepEqual([answer.status, answer.headers.get('allow')], [405, 'GET']);
    const got = await fetch(`${proxy}/v2/config/local/proxy`);
    assert.equal(await got.text(), '{"endpoints":[]}\n');
  });
});
