import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { PauseDetector } from '../../../../../src/base/pause-detector.ts';
import { PeerAgents } from '../../../../../src/server/client/peer-agents.ts';
import {
  LeasePipelines,
  PIPELINES_MAX,
  PIPELINING_HEADER,
  RENEW_PATH,
  TIME_TO_LIVE_PATH,
} from '../../../../../src/server/peer/rpc/lease-pipelines.ts';
import { PIPELINE_DEPTH_MAX } from '../../../../../src/server/peer/rpc/pipelined-connection.ts';
import { until } from '../../../../support/until.ts';

const ok = (body: string, fields = '') =>
  `HTTP/1.1 200 OK\r\n${fields}Content-Length: ${body.length}\r\n\r\n${body}`;

/** A leader that only records requests. Their bodies are numbers in brackets. */
async function setUp(t: TestContext, requestMs = 3_600_000) {
  const received = new Map<Socket, string>();
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (bytes) =>
      received.set(socket, `${received.get(socket) ?? ''}${bytes.toString()}`),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const pipelines = new LeasePipelines(new PeerAgents(undefined), { requestMs, dialMs: 20_000 });
  t.after(() => {
    pipelines.close();
    server.close();
  });
  const requests = () =>
    [...received].flatMap(([socket, text]) =>
      (text.match(/\[\d+\]/g) ?? []).map((body) => ({ socket, body })),
    );
  const arrived = async (count: number) => {
    await until(`${count} requests arrive`, () => requests().length === count);
    return requests();
  };
  const post = async (id: number, path = RENEW_PATH) =>
    (
      await pipelines.post(url, { path, body: Buffer.from(`[${id}]`), headers: {} })
    ).body.toString();
  return { post, arrived, received };
}

/** Stops the clock by which connections decide that a response is late, until the test advances it. */
function stopClock(t: TestContext): { nowMs: number } {
  const clock = { nowMs: performance.now() };
  t.mock.method(performance, 'now', () => clock.nowMs);
  // Its jumps are no pauses of the process, whose timers other tests may have left running.
  t.mock.method(PauseDetector.prototype, 'tick', () => undefined);
  t.mock.method(PauseDetector.prototype, 'pausedMsSince', () => 0);
  return clock;
}

describe('pipelined lease renewals', () => {
  it('1,000 requests are in flight on few connections, and each gets its own response', async (t) => {
    const { post, arrived, received } = await setUp(t);
    const responses = Promise.all(Array.from({ length: 1000 }, (_, id) => post(id)));
    for (const { socket, body } of await arrived(1000)) socket.write(ok(body));
    assert.deepEqual(
      await responses,
      Array.from({ length: 1000 }, (_, id) => `[${id}]`),
    );
    assert.equal(received.size, PIPELINES_MAX);
  });

  it('a renewal does not queue after TTL lookups', async (t) => {
    const { post, arrived, received } = await setUp(t);
    for (let id = 0; id < 100; id++) post(id, TIME_TO_LIVE_PATH).catch(() => undefined);
    const renewal = post(100);
    const request = (await arrived(101)).find(({ body }) => body === '[100]');
    assert.ok(request !== undefined);
    assert.deepEqual(received.get(request.socket)?.match(/POST \S+/g), ['POST /leases']);
    request.socket.write(ok(request.body));
    assert.equal(await renewal, '[100]');
  });

  it('a backlog is sent as responses arrive', async (t) => {
    const { post, arrived } = await setUp(t);
    const window = PIPELINES_MAX * PIPELINE_DEPTH_MAX;
    for (let id = 0; id < 2 * window; id++) post(id).catch(() => undefined);
    const [first] = await arrived(window);
    first?.socket.write(ok('').repeat(3));
    await arrived(window + 3);
  });

  it('a response that arrives byte by byte is read whole, even with a blank line in it', async (t) => {
    const { post, arrived } = await setUp(t);
    const response = post(1);
    const [request] = await arrived(1);
    for (const character of ok('a\r\n\r\nb')) {
      request?.socket.write(character);
      await nextTurn();
    }
    assert.equal(await response, 'a\r\n\r\nb');
  });

  for (const [name, response] of Object.entries({
    'a chunked response': 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n',
    'a response without a length': 'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n\r\n',
    'an oversized response header': 'x'.repeat(20_000),
  })) {
    it(`${name} rejects the request`, async (t) => {
      const { post, arrived } = await setUp(t);
      const rejected = assert.rejects(post(1), { code: 'PEER_UNREACHABLE' });
      (await arrived(1))[0]?.socket.write(response);
      await rejected;
    });
  }

  it('responses that trickle in do not keep a late renewal on its connection', async (t) => {
    const clock = stopClock(t);
    const { post, arrived, received } = await setUp(t, 7000);
    const depth = 20;
    const outcomes = Promise.allSettled(
      Array.from({ length: depth * PIPELINES_MAX }, (_, id) => post(id)),
    );
    await arrived(depth * PIPELINES_MAX);
    // As etcd responds while it revokes many expired leases.
    const trickle = setInterval(() => {
      clock.nowMs += 200;
      for (const socket of received.keys()) socket.write(ok(''));
    }, 200);
    t.after(() => clearInterval(trickle));
    assert.equal((await outcomes).at(-1)?.status, 'rejected');
  });

  it('a silent connection closes early, unless the leader sent the pipelining header', async (t) => {
    const clock = stopClock(t);
    for (const fields of ['', `${PIPELINING_HEADER}: 1\r\n`]) {
      const { post, arrived } = await setUp(t, 3500);
      const first = post(1);
      const [request] = await arrived(1);
      request?.socket.write(ok('first', fields));
      await first;
      const second = post(2).catch(() => 'rejected');
      await arrived(2);
      clock.nowMs += 800;
      await (fields === '' ? second : sleep(800));
      request?.socket.write(ok('second'));
      assert.equal(await second, fields === '' ? 'rejected' : 'second');
    }
  });
});
