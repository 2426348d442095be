/**
 * Sends corrupted HTTP/1.1 and JSON to the client port. Each connection must get a valid response
 * or be closed, no handler may throw, buffering stays bounded, and later clients are served.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { EMPTY_BYTES } from '../../../src/base/bytes.ts';
import { utf8Bytes } from '../../../src/base/utf8.ts';
import type {
  BidiCall,
  ServerStreamCall,
  ServiceMethod,
  ServiceTable,
} from '../../../src/grpc/index.ts';
import { type ApiMethod, ROUTES } from '../../../src/server/http/json/api-paths.ts';
import { jsonFromMessage } from '../../../src/server/http/json/json-from-message.ts';
import { JSON_DEPTH_MAX } from '../../../src/server/http/json/value-scanner.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { arbitraryMessage } from '../../support/core/pb/arbitrary-message.ts';
import { damaged } from '../../support/faults/damage.ts';
import { JsonEndpoint } from '../../support/server/json-endpoint.ts';

const SEED = Number(process.env['SEED'] ?? 20261219);
const CONNECTIONS = Number(process.env['CONNECTIONS'] ?? 400);
const CONCURRENCY = 20;

/** A method that responds with an empty message. */
function stubMethod({ requestStream, responseStream }: ApiMethod): ServiceMethod {
  if (!responseStream) return { kind: 'unary', handler: (call) => call.reply(EMPTY_BYTES) };
  if (!requestStream) {
    const handler = (call: ServerStreamCall): void => {
      call.send(EMPTY_BYTES);
      call.end();
    };
    return { kind: 'server-stream', handler };
  }
  const handler = (call: BidiCall): void => {
    call.onMessage(() => void call.send(EMPTY_BYTES));
    call.onHalfClose(() => call.end());
  };
  return { kind: 'bidi', handler };
}

const TABLE: ServiceTable = new Map(
  [...ROUTES.values()].map((method) => [method.path, stubMethod(method)]),
);

const random = new SeededRandom(SEED);

async function randomRequest(): Promise<Uint8Array> {
  const routes = [...ROUTES];
  const [path, { request }] = routes[random.below(routes.length)] as [string, ApiMethod];
  const [pair] = await fc.sample(arbitraryMessage(request), {
    seed: random.below(2 ** 31),
    numRuns: 1,
  });
  const body = [...jsonFromMessage(request, request.encode(pair?.message ?? {}))].join('');
  const length = `Content-Length: ${Buffer.byteLength(body)}`;
  const text = `POST ${path} HTTP/1.1\r\nHost: a\r\nGrpc-Timeout: 1S\r\n${length}\r\n\r\n${body}`;
  let bytes: Uint8Array = utf8Bytes(text);
  for (let times = random.below(4); times > 0; times--) bytes = damaged(bytes, random);
  return bytes;
}

/** Sends `request`, half-closes the connection, and returns everything that the server sends. */
async function exchange(port: number, request: Uint8Array): Promise<string> {
  const socket = connect(port, '127.0.0.1');
  socket.on('error', () => socket.destroy());
  socket.end(request);
  let text = '';
  for await (const chunk of socket) text += String(chunk);
  return text;
}

describe(`hostile HTTP (SEED=${SEED})`, () => {
  let endpoint: JsonEndpoint;
  before(async () => {
    endpoint = await JsonEndpoint.open(TABLE);
  });
  after(() => endpoint.close());

  it('GATEWAY-I8: corrupt requests get 200, 4xx, 501 or a close, and no crash', async (t) => {
    const statuses = new Map<string, number>();
    for (let made = 0; made < CONNECTIONS; made += CONCURRENCY) {
      const requests = await Promise.all(Array.from({ length: CONCURRENCY }, randomRequest));
      const responses = await Promise.all(requests.map((each) => exchange(endpoint.port, each)));
      for (const [at, response] of responses.entries()) {
        const status = /^HTTP\/1\.1 ((?:200|4\d\d|501) )/.exec(response)?.[1] ?? 'none';
        assert.ok(status !== 'none' || response === '', `${String(requests[at])}\n${response}`);
        statuses.set(status, (statuses.get(status) ?? 0) + 1);
      }
    }
    assert.deepEqual(endpoint.escaped, []);
    assert.equal((await endpoint.post('/v3/kv/put')).status, 200);
    assert.ok((statuses.get('200 ') ?? 0) > 0 && (statuses.get('400 ') ?? 0) > 0);
    t.diagnostic(JSON.stringify([...statuses]));
  });

  it('GATEWAY-I8: an unterminated JSON value is rejected at the size or depth limit', async () => {
    const socket = connect(endpoint.port, '127.0.0.1');
    socket.on('error', () => socket.destroy());
    socket.write('POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n');
    socket.write('1\r\n"\r\n');
    let response = '';
    socket.on('data', (bytes: Buffer) => {
      response += bytes.toString();
    });
    const plain = Buffer.from(`10000\r\n${'a'.repeat(0x10000)}\r\n`);
    for (let sent = 0; response === ''; sent++) {
      assert.ok(sent < 1000, 'the value was never rejected');
      if (!socket.write(plain)) await once(socket, 'drain');
      await sleep(0);
    }
    assert.match(response, /^HTTP\/1\.1 429 /);
    assert.match(response, /received JSON value larger than max/);
    socket.destroy();
    const deep = await endpoint.post('/v3/kv/put', '['.repeat(JSON_DEPTH_MAX + 1));
    assert.match(await deep.text(), /exceeded max depth/);
  });
});
