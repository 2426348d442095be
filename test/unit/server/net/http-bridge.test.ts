import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { describe, it } from 'node:test';
import {
  type RequestHead,
  SEND_BUFFER_BYTES,
  type StreamUser,
} from '../../../../src/http2/index.ts';
import { originOf } from '../../../../src/server/net/connection-origin.ts';
import { BRIDGED_REQUESTS_MAX, HttpBridge } from '../../../../src/server/net/http-bridge.ts';
import { FakeAnswerStream } from '../../../support/server/fake-answer-stream.ts';

const MIB = 1024 * 1024;
const ORIGIN = { peer: '192.0.2.1:50000', clientCommonName: 'alice', isTls: true };

type Handler = (request: IncomingMessage, response: ServerResponse) => void;

interface Exchange {
  readonly stream: FakeAnswerStream;
  readonly user: StreamUser;
}

interface RequestSpec {
  readonly head?: Partial<RequestHead>;
  /** The whole body; undefined for a request without one. */
  readonly body?: Uint8Array;
}

function bridgeTo(handler: Handler): HttpBridge {
  return new HttpBridge(createServer(handler), ORIGIN);
}

function headOf(head: Partial<RequestHead> = {}): RequestHead {
  return { method: 'GET', scheme: 'http', authority: 'a:1', path: '/', fields: [], ...head };
}

function sendRequest(bridge: HttpBridge, { head, body }: RequestSpec = {}): Exchange {
  const stream = new FakeAnswerStream();
  const user = bridge.accept(stream, headOf(head), body === undefined);
  if (body !== undefined && body.length > 0) user.onData(body);
  user.onEnd();
  return { stream, user };
}

function startRequest(bridge: HttpBridge, head: Partial<RequestHead> = {}): Exchange {
  const stream = new FakeAnswerStream();
  return { stream, user: bridge.accept(stream, headOf({ method: 'POST', ...head }), false) };
}

async function bodyOf(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

/** Responds with a JSON description of the request. */
const echo: Handler = (request, response) => {
  void bodyOf(request).then((body) => {
    const { method, url, headers, httpVersion } = request;
    response.end(JSON.stringify({ method, url, headers, httpVersion, body: body.length }));
  });
};

async function fetchEcho(spec: RequestSpec): Promise<Record<string, unknown>> {
  const { stream } = sendRequest(bridgeTo(echo), spec);
  assert.equal(await stream.ended(), 'complete');
  assert.equal(stream.status, '200');
  return JSON.parse(stream.body.toString()) as Record<string, unknown>;
}

describe('HttpBridge: requests', () => {
  it('method, path, authority and headers are forwarded as HTTP/1.1', async () => {
    const fields = [
      { name: 'x-one', value: '1' },
      { name: 'accept', value: 'caf\xe9' },
    ];
    const head = { method: 'DELETE', path: '/a/b?c=d%20e', fields };
    assert.deepEqual(await fetchEcho({ head }), {
      method: 'DELETE',
      url: '/a/b?c=d%20e',
      headers: { host: 'a:1', 'x-one': '1', accept: 'caf\xe9', connection: 'close' },
      httpVersion: '1.1',
      body: 0,
    });
  });

  it('UTF-8 in the path -> forwarded percent-encoded', async () => {
    assert.equal((await fetchEcho({ head: { path: '/a?b=\xc3\xa9' } }))['url'], '/a?b=%c3%a9');
  });

  it('Host comes from :authority, falling back to the host header', async () => {
    const fields = [{ name: 'host', value: 'b:2' }];
    const hostOf = async (authority: string): Promise<unknown> =>
      ((await fetchEcho({ head: { authority, fields } }))['headers'] as { host: string }).host;
    assert.equal(await hostOf(''), 'b:2');
    assert.equal(await hostOf('a:1'), 'a:1');
  });

  it('cookie headers are joined; hop-by-hop headers and expect are dropped', async () => {
    const fields = [
      { name: 'cookie', value: 'a=1' },
      { name: 'te', value: 'trailers' },
      { name: 'cookie', value: 'b=2' },
      { name: 'expect', value: '100-continue' },
      { name: 'upgrade', value: 'websocket' },
    ];
    const { headers } = await fetchEcho({ head: { fields } });
    assert.deepEqual(headers, { host: 'a:1', cookie: 'a=1; b=2', connection: 'close' });
  });

  for (const method of ['GET', 'POST', 'DELETE', 'OPTIONS']) {
    it(`${method} with or without content-length -> no smuggling (BRIDGE-I1)`, async () => {
      const body = Buffer.from('GET /smuggled HTTP/1.1\r\nhost: x\r\n\r\n');
      const length = [{ name: 'content-length', value: String(body.length) }];
      for (const fields of [[], length]) {
        const seen = await fetchEcho({ head: { method, fields }, body });
        assert.deepEqual([seen['method'], seen['body']], [method, body.length]);
      }
      const empty = await fetchEcho({ head: { method }, body: new Uint8Array(0) });
      assert.equal(empty['body'], 0);
    });
  }

  it('a POST without a body -> content-length: 0', async () => {
    const { headers } = await fetchEcho({ head: { method: 'POST' } });
    assert.deepEqual(headers, { host: 'a:1', 'content-length': '0', connection: 'close' });
  });

  it('every character HTTP/2 allows in a path or value -> forwarded', async () => {
    for (let unit = 0x21; unit <= 0xff; unit++) {
      if (unit === 0x7f) continue;
      const character = String.fromCharCode(unit);
      const { headers } = await fetchEcho({ head: { fields: [{ name: 'x', value: character }] } });
      assert.equal((headers as { x?: string }).x, character);
      const { stream } = sendRequest(bridgeTo(echo), { head: { path: `/${character}` } });
      assert.equal(await stream.ended(), 'complete');
      assert.equal(stream.status, '200');
    }
  });

  it('the handler sees the origin of the HTTP/2 connection', async () => {
    const { stream } = sendRequest(
      bridgeTo(({ socket }, response) => {
        response.end(JSON.stringify(originOf(socket)));
      }),
    );
    await stream.ended();
    assert.deepEqual(JSON.parse(stream.body.toString()), ORIGIN);
  });
});

describe('HttpBridge: responses', () => {
  it('status, headers and body are relayed, without hop-by-hop headers', async () => {
    const { stream } = sendRequest(
      bridgeTo((_request, response) => {
        response.sendDate = false;
        response.writeHead(418, [
          ['X-Tea', 'green'],
          ['Set-Cookie', 'a=1'],
          ['Set-Cookie', 'b=2'],
          ['Keep-Alive', 'timeout=5'],
        ] as never);
        response.write('short and ');
        response.end('stout');
      }),
    );
    assert.equal(await stream.ended(), 'complete');
    assert.deepEqual(stream.fields, [
      [':status', '418'],
      ['x-tea', 'green'],
      ['set-cookie', 'a=1'],
      ['set-cookie', 'b=2'],
    ]);
    assert.equal(stream.body.toString(), 'short and stout');
  });

  for (const [name, method, status] of [
    ['HEAD', 'HEAD', 200],
    ['204', 'GET', 204],
    ['304', 'GET', 304],
  ] as const) {
    it(`${name} -> no body`, async () => {
      const { stream } = sendRequest(
        bridgeTo((_request, response) => {
          if (method === 'HEAD') response.setHeader('Content-Length', 5);
          response.writeHead(status).end('hello');
        }),
        { head: { method } },
      );
      assert.equal(await stream.ended(), 'complete');
      assert.deepEqual([stream.status, stream.body.length], [String(status), 0]);
      assert.equal(stream.field('content-length'), method === 'HEAD' ? '5' : undefined);
    });
  }

  it('1xx responses are not relayed', async () => {
    const { stream } = sendRequest(
      bridgeTo((_request, response) => {
        response.writeProcessing();
        response.end('ok');
      }),
    );
    await stream.ended();
    assert.deepEqual([stream.status, stream.body.toString()], ['200', 'ok']);
  });

  it('a streamed response is relayed before the handler ends it', async () => {
    const { stream } = sendRequest(
      bridgeTo((_request, response) => {
        response.write('first');
        void stream.headers().then(() => response.end(' second'));
      }),
    );
    await stream.ended();
    assert.equal(stream.body.toString(), 'first second');
  });

  it('a response before the body ends -> relayed; the remaining body is ignored', async () => {
    const bridge = bridgeTo((_request, response) => response.writeHead(413).end('too much'));
    const { stream, user } = startRequest(bridge);
    user.onData(new Uint8Array(100_000));
    assert.equal(await stream.ended(), 'complete');
    user.onData(new Uint8Array(100_000));
    user.onEnd();
    assert.deepEqual([stream.status, stream.body.toString()], ['413', 'too much']);
  });

  it('the handler aborts before or during its response -> INTERNAL_ERROR', async () => {
    for (const hasStarted of [false, true]) {
      const bridge = bridgeTo((_request, response) => {
        if (hasStarted) response.write('some');
        setImmediate(() => response.destroy());
      });
      const { stream } = sendRequest(bridge);
      assert.equal(await stream.ended(), 'INTERNAL_ERROR');
      assert.equal(stream.body.toString(), hasStarted ? 'some' : '');
    }
  });

  it('CONNECT, which the server does not support -> INTERNAL_ERROR', async () => {
    const { stream } = startRequest(bridgeTo(echo), { method: 'CONNECT', path: '', scheme: '' });
    assert.equal(await stream.ended(), 'INTERNAL_ERROR');
  });
});

describe('HttpBridge: flow control', () => {
  it('a large body is delivered in full, and credited as the handler reads it', async () => {
    const { stream, user } = startRequest(bridgeTo(echo));
    for (let at = 0; at < 64; at++) user.onData(new Uint8Array(65_536));
    user.onEnd();
    assert.equal(await stream.ended(), 'complete');
    assert.equal((JSON.parse(stream.body.toString()) as { body: number }).body, 4 * MIB);
    assert.equal(stream.credited, 4 * MIB);
  });

  it('body chunks are copied, so the handler does not pin the read buffer', async () => {
    const sizes: number[] = [];
    const { stream, user } = startRequest(
      bridgeTo((request, response) => {
        request.on('data', (chunk: Buffer) => sizes.push(chunk.buffer.byteLength));
        request.on('end', () => response.end());
      }),
    );
    const chunk = new Uint8Array(MIB);
    user.onData(chunk.subarray(5, 9));
    user.onEnd();
    await stream.ended();
    assert.ok(sizes.length > 0 && Math.max(...sizes) < MIB);
  });

  it('a handler that does not read -> backpressure on the client (BRIDGE-I2)', async () => {
    let pending: IncomingMessage | undefined;
    const bridge = bridgeTo((request, response) => {
      pending = request;
      request.on('end', () => response.end());
      request.pause();
    });
    const { stream, user } = startRequest(bridge);
    for (let at = 0; at < 64; at++) user.onData(new Uint8Array(16_384));
    user.onEnd();
    for (let turn = 0; turn < 100; turn++) await new Promise(setImmediate);
    assert.ok(stream.credited <= 128 * 1024, `${stream.credited} bytes were credited`);
    assert.ok(pending);
    pending.resume();
    await stream.ended();
    assert.equal(stream.credited, MIB);
  });

  it('a client that does not read -> backpressure on the handler (BRIDGE-I2)', async () => {
    const CHUNK = Buffer.alloc(16_384, 'x');
    const CHUNKS = 256;
    let written = 0;
    const bridge = bridgeTo((_request, response) => {
      const writeMore = (): void => {
        while (written < CHUNKS) {
          written += 1;
          if (!response.write(CHUNK)) return void response.once('drain', writeMore);
        }
        response.end();
      };
      writeMore();
    });
    const stream = new FakeAnswerStream();
    stream.isOpen = false;
    const user = bridge.accept(stream, headOf(), true);
    user.onEnd();
    for (let turn = 0; turn < 100; turn++) await new Promise(setImmediate);
    assert.equal(stream.waitingMost, SEND_BUFFER_BYTES);
    assert.ok(written <= 16, `${written} chunks were written`);
    stream.isOpen = true;
    user.onDrain();
    assert.equal(await stream.ended(), 'complete');
    assert.equal(stream.body.length, CHUNKS * CHUNK.length);
  });
});

describe('HttpBridge: cancellation and limits', () => {
  for (const [name, act] of [
    ['before the response', () => undefined],
    ['during the response', (response: ServerResponse) => void response.write('some')],
    [
      'while the request is paused',
      (_: ServerResponse, request: IncomingMessage) => void request.pause(),
    ],
  ] as const) {
    it(`the client cancels ${name} -> the handler is notified (BRIDGE-I2)`, async () => {
      let closed: Promise<unknown> | undefined;
      await new Promise<void>((resolve) => {
        const bridge = bridgeTo((request, response) => {
          request.on('error', () => undefined);
          closed = once(response, 'close');
          act(response, request);
          setImmediate(() => pending.user.onCancel());
          resolve();
        });
        const pending = startRequest(bridge);
        pending.user.onData(new Uint8Array(50_000));
      });
      await closed;
    });
  }

  it(`over ${BRIDGED_REQUESTS_MAX} in flight -> REFUSED_STREAM until one ends`, async () => {
    const waiting: ServerResponse[] = [];
    const bridge = bridgeTo((_request, response) => void waiting.push(response));
    const pending = Array.from({ length: BRIDGED_REQUESTS_MAX }, () => sendRequest(bridge));
    const rejected = startRequest(bridge);
    rejected.user.onData(new Uint8Array(1));
    rejected.user.onEnd();
    assert.equal(rejected.stream.end, 'REFUSED_STREAM');
    while (waiting.length < BRIDGED_REQUESTS_MAX) await new Promise(setImmediate);
    waiting[0]?.end();
    pending[1]?.user.onCancel();
    await pending[0]?.stream.ended();
    for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate);
    assert.equal(sendRequest(bridge).stream.end, undefined);
    assert.equal(sendRequest(bridge).stream.end, undefined);
    assert.equal(sendRequest(bridge).stream.end, 'REFUSED_STREAM');
    for (const response of waiting) response.end();
    await Promise.all(pending.slice(2).map(({ stream }) => stream.ended()));
  });
});
