/** Tests the JSON gateway over HTTP and WebSockets, in front of handlers made for the tests. */
import assert from 'node:assert/strict';
import { constants } from 'node:buffer';
import { once } from 'node:events';
import { connect } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import WebSocket from 'ws';
import { EMPTY_BYTES } from '../../../../../src/base/bytes.ts';
import type {
  BidiCall,
  ServerStreamCall,
  ServiceMethod,
  ServiceTable,
} from '../../../../../src/grpc/index.ts';
import {
  Event,
  KeyValue,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  PutRequest,
  PutResponse,
  RangeResponse,
  SnapshotResponse,
  WatchResponse,
} from '../../../../../src/pb/index.ts';
import { JSON_CHUNK_CHARACTERS } from '../../../../../src/server/http/json/json-from-message.ts';
import { jsonBytesMax } from '../../../../../src/server/http/json/json-gateway.ts';
import { SOCKET_WAITING_BYTES_MAX } from '../../../../../src/server/http/json/web-sockets.ts';
import { JsonEndpoint } from '../../../../support/server/json-endpoint.ts';
import { until } from '../../../../support/until.ts';

const KEYS = 3000;
/** The socket buffers of both ends of a connection hold less than this. */
const SYSTEM_BUFFERS_BYTES_MAX = 16 << 20;
const CHUNK = new Uint8Array(48 * 1024).fill(7);

/** Records when streams start and are cancelled. */
const events: string[] = [];
const snapshots: ServerStreamCall[] = [];
const watches: BidiCall[] = [];

function keepAlive(call: BidiCall): void {
  events.push(`begin ${call.metadata('authorization') ?? ''}`);
  call.onMessage((message) => {
    const { ID } = LeaseKeepAliveRequest.decode(message);
    if (ID === 13n) call.fail({ code: 'NotFound', message: 'etcdserver: "13" <not> found' });
    else call.send(LeaseKeepAliveResponse.encode(LeaseKeepAliveResponse.create({ ID, TTL: 5 })));
  });
  call.onHalfClose(() => call.end());
  call.onCancel(() => events.push('cancelled'));
}

const KV = {
  key: Uint8Array.of(97),
  createRevision: 1,
  modRevision: 2,
  version: 1,
  value: EMPTY_BYTES,
  lease: 0n,
};

function keyValue(fields: Partial<KeyValue>): Uint8Array {
  return KeyValue.encode({ ...KV, ...fields });
}

const TABLE: ServiceTable = new Map<string, ServiceMethod>([
  [
    '/etcdserverpb.KV/Put',
    {
      kind: 'unary',
      handler: (call, request) => {
        const { key, value, lease } = PutRequest.decode(request);
        if (key.length === 0) call.fail({ code: 'InvalidArgument', message: 'no key' });
        else {
          const prevKv = keyValue({ key, value, lease });
          call.reply(PutResponse.encode(PutResponse.create({ prevKv })));
        }
      },
    },
  ],
  [
    '/etcdserverpb.KV/Range',
    {
      kind: 'unary',
      handler: (call) => {
        const kvs = Array.from({ length: KEYS }, () => keyValue({ value: CHUNK.subarray(0, 64) }));
        call.reply(RangeResponse.encode(RangeResponse.create({ kvs, count: KEYS })));
      },
    },
  ],
  ['/etcdserverpb.Lease/LeaseKeepAlive', { kind: 'bidi', handler: keepAlive }],
  ['/etcdserverpb.Watch/Watch', { kind: 'bidi', handler: (call) => void watches.push(call) }],
  [
    '/etcdserverpb.Maintenance/Snapshot',
    {
      kind: 'server-stream',
      handler: (call) => {
        call.onCancel(() => events.push('snapshot cancelled'));
        snapshots.push(call);
      },
    },
  ],
]);

let endpoint: JsonEndpoint;

/** The first byte of a final frame. */
const [TEXT, CLOSE, PONG] = [0x81, 0x88, 0x8a];

/** `frames` returns the first byte of each frame that has begun to arrive. */
async function openWebSocket(path: string) {
  const client = new WebSocket(endpoint.url(path).replace('http', 'ws'));
  const chunks: Buffer[] = [];
  const [[{ socket }]] = await Promise.all([once(client, 'upgrade'), once(client, 'open')]);
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  const frames = (): number[] => {
    const [bytes, firsts] = [Buffer.concat(chunks), [] as number[]];
    for (let at = 0; at < bytes.length;) {
      const short = bytes.readUInt8(at + 1);
      firsts.push(bytes.readUInt8(at));
      if (short === 127) at += 10 + bytes.readUIntBE(at + 4, 6);
      else at += short === 126 ? 4 + bytes.readUInt16BE(at + 2) : 2 + short;
    }
    return firsts;
  };
  return { client, frames, onBytes: () => once(socket, 'data') };
}

describe('JSON gateway', () => {
  before(async () => {
    endpoint = await JsonEndpoint.open(TABLE);
  });
  after(() => endpoint.close());

  it('unary call: JSON in, JSON out, with the headers of etcd', async () => {
    const response = await endpoint.post('/v3/kv/put', { key: 'YWJj', value: 'eA==', lease: '77' });
    assert.equal(response.status, 200);
    assert.equal(response.headers.get('content-type'), 'application/json');
    assert.equal(response.headers.get('grpc-metadata-content-type'), 'application/grpc');
    const kv = '"key":"YWJj","create_revision":"1","mod_revision":"2","version":"1","value":"eA=="';
    const text = `{"prev_kv":{${kv},"lease":"77"}}`;
    assert.equal(await response.text(), text);
    assert.equal(response.headers.get('content-length'), String(text.length));
  });

  it('GATEWAY-I4: errors carry the gRPC code and message, and its HTTP status', async () => {
    const rejected = await endpoint.post('/v3/kv/put');
    assert.equal(rejected.status, 400);
    assert.deepEqual(await rejected.json(), { code: 3, message: 'no key' });
    const unknown = await endpoint.post('/v3/kv/nothing');
    assert.deepEqual(await unknown.json(), { code: 5, message: 'Not Found' });
    const viaGet = await fetch(endpoint.url('/v3/kv/put'));
    assert.deepEqual(
      [viaGet.status, await viaGet.json()],
      [501, { code: 12, message: 'Method Not Allowed' }],
    );
  });

  it('/v3alpha and /v3beta route to the same methods', async () => {
    for (const prefix of ['/v3alpha', '/v3beta']) {
      const response = await endpoint.post(`${prefix}/kv/put`, { key: 'YQ==' });
      assert.equal(response.status, 200);
    }
  });

  it('a response larger than JSON_CHUNK_CHARACTERS arrives complete', async () => {
    const text = await (await endpoint.post('/v3/kv/range')).text();
    assert.ok(text.length > 4 * JSON_CHUNK_CHARACTERS);
    const { kvs, count } = JSON.parse(text) as { kvs: unknown[]; count: string };
    assert.deepEqual([kvs.length, count], [KEYS, String(KEYS)]);
  });

  it('stream: concatenated requests -> one line per response, then the error', async () => {
    const response = await endpoint.post(
      '/v3/lease/keepalive',
      '{"ID":1}{"ID":"2"} {"ID":13}{"ID":3}',
    );
    assert.equal(response.status, 200);
    const lines = (await response.text()).split('\n');
    assert.deepEqual(lines, [
      '{"result":{"ID":"1","TTL":"5"}}',
      '{"result":{"ID":"2","TTL":"5"}}',
      '{"error":{"code":5,"message":"etcdserver: \\"13\\" <not> found"}}',
      '',
    ]);
  });

  it('a stream that fails before its first response gets an HTTP error status', async () => {
    const response = await endpoint.post('/v3/lease/keepalive', { ID: 13 });
    assert.equal(response.status, 404);
    assert.match(await response.text(), /^\{"error":\{"code":5,/);
  });

  it('GATEWAY-I5: a client that does not read applies backpressure to the call', async () => {
    const socket = connect(endpoint.port, '127.0.0.1');
    socket.write('POST /v3/maintenance/snapshot HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n');
    await until('a snapshot call', () => snapshots.length === 1);
    const [call] = snapshots.splice(0) as [ServerStreamCall];
    const chunk = SnapshotResponse.encode(SnapshotResponse.create({ blob: CHUNK }));
    let sent = 0;
    const fill = (): void => {
      do sent++;
      while (call.send(chunk));
    };
    call.onDrain(fill);
    fill();
    // Waits until the socket buffers are full, too, and nothing more is sent.
    for (let before = 0; before < sent; await sleep(200)) before = sent;
    assert.ok(sent * CHUNK.length < SYSTEM_BUFFERS_BYTES_MAX, `${sent} messages`);
    const held = sent;
    socket.resume();
    await until('more chunks', () => sent > 2 * held);
    socket.destroy();
    await until('the cancellation', () => events.includes('snapshot cancelled'));
  });

  it('WebSocket: relays messages and the token, and closing it cancels the call', async () => {
    events.length = 0;
    const url = endpoint.url('/v3/lease/keepalive').replace('http', 'ws');
    const client = new WebSocket(url, ['Bearer', 'abc.12']);
    await once(client, 'open');
    assert.equal(client.protocol, 'Bearer');
    client.send('{"ID":1}');
    assert.equal(String((await once(client, 'message'))[0]), '{"result":{"ID":"1","TTL":"5"}}');
    client.send('{"ID":2}');
    assert.equal(String((await once(client, 'message'))[0]), '{"result":{"ID":"2","TTL":"5"}}');
    client.close();
    await until('both events', () => events.length === 2);
    assert.deepEqual(events, ['begin abc.12', 'cancelled']);
  });

  it('WebSocket: a rejected call sends the error, then closes', async () => {
    const client = new WebSocket(endpoint.url('/v3/nothing').replace('http', 'ws'));
    const [[message], [code]] = await Promise.all([once(client, 'message'), once(client, 'close')]);
    assert.deepEqual([String(message), code], ['{"code":5,"message":"Not Found"}', 1000]);
  });

  it('a request that is too large fails with the limit, also in a stream or a WebSocket', async () => {
    const limit = jsonBytesMax(1024);
    const large = `{"ID":"${'0'.repeat(limit)}"}`;
    const response = await endpoint.post('/v3/lease/keepalive', `{"ID":1}${large}`);
    assert.deepEqual((await response.text()).split('\n'), [
      '{"result":{"ID":"1","TTL":"5"}}',
      `{"error":{"code":8,"message":"received JSON value larger than max (${limit} bytes)"}}`,
      '',
    ]);
    const client = new WebSocket(endpoint.url('/v3/lease/keepalive').replace('http', 'ws'));
    await once(client, 'open');
    client.send(large);
    const [code, reason] = await once(client, 'close');
    assert.equal(`${code} ${reason}`, `1009 received message larger than max (${limit} bytes)`);
  });

  it('no request may be longer than a string can be', () => {
    assert.equal(jsonBytesMax(2 ** 31), constants.MAX_STRING_LENGTH);
  });

  it('GATEWAY-I11: a long unary response is one frame', async () => {
    const { client, frames } = await openWebSocket('/v3/kv/range');
    client.send('{}');
    const [[message]] = await Promise.all([once(client, 'message'), once(client, 'close')]);
    assert.equal(String(message), await (await endpoint.post('/v3/kv/range')).text());
    assert.deepEqual(frames(), [TEXT, CLOSE]);
  });

  it('GATEWAY-I11: a ping and a close during a long message are answered after its frame', async () => {
    const { client, frames, onBytes } = await openWebSocket('/v3/watch');
    client.send('{}');
    await until('a watch call', () => watches.length === 1);
    const [call] = watches.splice(0) as [BidiCall];
    const event = Event.encode(Event.create({ kv: keyValue({ value: CHUNK }) }));
    const events = Array(Math.ceil(SYSTEM_BUFFERS_BYTES_MAX / CHUNK.length)).fill(event);
    call.send(WatchResponse.encode(WatchResponse.create({ events })));
    const received = Promise.all([once(client, 'message'), once(client, 'close')]);
    await onBytes();
    client.ping();
    client.close(1000);
    const [[message], [code]] = await received;
    assert.equal(JSON.parse(String(message)).result.events.length, events.length);
    assert.deepEqual([frames(), code], [[TEXT, PONG, CLOSE], 1000]);
  });

  it('WebSocket: backpressure starts at SOCKET_WAITING_BYTES_MAX', async () => {
    const client = new WebSocket(endpoint.url('/v3/maintenance/snapshot').replace('http', 'ws'));
    await once(client, 'open');
    client.send('{}');
    await until('a snapshot call', () => snapshots.length === 1);
    client.pause();
    const [call] = snapshots.splice(0) as [ServerStreamCall];
    const blob = new Uint8Array(2 * SOCKET_WAITING_BYTES_MAX);
    const chunk = SnapshotResponse.encode(SnapshotResponse.create({ blob }));
    let sent = 1;
    while (call.send(chunk)) {
      sent++;
      await sleep(0);
      assert.ok(sent < 500, 'send never signalled backpressure');
    }
    const sizes: number[] = [];
    client.on('message', (message: Buffer) => sizes.push(message.length));
    client.resume();
    call.end();
    await once(client, 'close');
    assert.equal(sizes.length, sent);
    assert.equal(new Set(sizes).size, 1);
  });

  it('an unsupported Upgrade header is ignored', async () => {
    const socket = connect(endpoint.port, '127.0.0.1');
    const body = '{"key":"YQ=="}';
    const upgradeRequest = (path: string, upgrade: string): string =>
      `POST ${path} HTTP/1.1\r\nHost: a\r\nConnection: Upgrade, HTTP2-Settings\r\n` +
      `Upgrade: ${upgrade}\r\nHTTP2-Settings: AAA\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
    socket.write(upgradeRequest('/v3/kv/put', 'h2c'));
    const [first] = (await once(socket, 'data')) as [Buffer];
    assert.match(String(first), /^HTTP\/1\.1 200 OK\r\n/);
    // The connection serves a second such request, too.
    socket.write(upgradeRequest('/nothing', 'websocket'));
    const [second] = (await once(socket, 'data')) as [Buffer];
    assert.match(String(second), /^HTTP\/1\.1 404 Not Found\r\n/);
    socket.destroy();
  });
});
