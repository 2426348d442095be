// run: long, with and without threads

/** KV.RangeStream with slow clients, against a member process. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { ClientHttp2Session, ClientHttp2Stream, IncomingHttpHeaders } from 'node:http2';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { memoryMib, observe } from '../../support/clients/bystander.ts';
import {
  call,
  decodeResponse,
  encodeRequest,
  type Fields,
  type GrpcClient,
  grpcClient,
  KV,
} from '../../support/clients/grpc-client.ts';
import { beginCall, grpcFrame, http2Session } from '../../support/clients/http2-client.ts';
import { MemberProcess } from '../../support/processes.ts';

const RANGE = '/etcdserverpb.KV/Range';
const RANGE_STREAM = '/etcdserverpb.KV/RangeStream';
const MIB = 1024 * 1024;
const KEYS = 1024;
const VALUE_BYTES = MIB / 16;
const SLOW_CLIENTS = 40;
/** A chunk of 1.5 MiB, and the same again on its way. */
const MIB_EACH_MAX = 3;
/** What V8 has not collected yet, and what the writes of the others take. */
const MIB_MORE_MAX = 100;
/** CPU time that the member may spend on others during one put of the bystander. */
const STALL_MS_MAX = 1000;
const ALL = { key: 'k', rangeEnd: 'l' };
/** Before each gRPC message: a flag, and the length. */
const PREFIX_BYTES = 5;

let member: MemberProcess;
let client: GrpcClient;
let session: ClientHttp2Session;

/** A stream that nobody reads yet: the member may send what a window holds. */
function open(request: Fields): ClientHttp2Stream {
  const stream = beginCall(session, RANGE_STREAM);
  stream.end(grpcFrame(encodeRequest(RANGE_STREAM, request)));
  return stream;
}

/** What its chunks say together, and how it ended. */
async function read(stream: ClientHttp2Stream): Promise<Fields> {
  let trailers: IncomingHttpHeaders = {};
  stream.on('trailers', (fields) => {
    trailers = fields;
  });
  const pieces: Buffer[] = [];
  for await (const piece of stream) pieces.push(piece as Buffer);
  const bytes = Buffer.concat(pieces);
  const kvs: unknown[] = [];
  let last: Fields = {};
  for (let at = 0; at < bytes.length;) {
    const end = at + PREFIX_BYTES + bytes.readUInt32BE(at + 1);
    const chunk = decodeResponse(RANGE_STREAM, bytes.subarray(at + PREFIX_BYTES, end));
    last = chunk['rangeResponse'] as Fields;
    kvs.push(...(last['kvs'] as unknown[]));
    at = end;
  }
  return { ...last, kvs, status: trailers['grpc-status'], message: trailers['grpc-message'] };
}

describe('range streams', () => {
  before(async () => {
    member = await MemberProcess.start({ kind: 'etcd-ts' });
    client = grpcClient(member.endpoint);
    session = http2Session(member.endpoint);
    for (let n = 0; n < KEYS; n++) {
      const value = Buffer.alloc(VALUE_BYTES, String(n));
      await KV.put(client, Buffer.from(`k${KEYS + n}`), value);
    }
  });
  after(async () => {
    client.close();
    session.destroy();
    await member.dispose();
  });

  it('API-I19: unread streams use little memory, block nobody, and later complete', async (t) => {
    const expected = await call(client, RANGE, ALL);
    const beforeMib = memoryMib(member);
    let streams: ClientHttp2Stream[] = [];
    const { calls, slowestMs, highestMib } = await observe(member, async () => {
      streams = Array.from({ length: SLOW_CLIENTS }, () => open({ ...ALL, serializable: true }));
      await Promise.all(streams.map((stream) => once(stream, 'readable')));
      // Time for a member that ignores backpressure to buffer more.
      await sleep(2000);
    });
    t.diagnostic(`${calls} puts, slowest ${Math.round(slowestMs)} ms`);
    t.diagnostic(`memory ${beforeMib} MiB before, ${highestMib} at most`);
    assert.ok(slowestMs <= STALL_MS_MAX, `a put took ${slowestMs} ms`);
    const heldMib = highestMib - beforeMib;
    assert.ok(heldMib <= SLOW_CLIENTS * MIB_EACH_MAX + MIB_MORE_MAX, `${heldMib} MiB are held`);
    await KV.put(client, Buffer.from('k'), Buffer.from('came later'));
    for (const stream of streams.splice(3)) stream.close();
    for (const { kvs, more, count, status } of await Promise.all(streams.map(read))) {
      const { kvs: wanted } = expected;
      assert.deepEqual(
        { kvs, more, count, status },
        { kvs: wanted, more: false, count: String(KEYS), status: '0' },
      );
    }
  });

  it('a compaction during the stream -> OutOfRange, and a retry succeeds', async () => {
    const stream = open(ALL);
    await once(stream, 'readable');
    const revision = await KV.put(client, Buffer.from('z'), Buffer.from('v'));
    await call(client, '/etcdserverpb.KV/Compact', { revision, physical: true });
    const { kvs, header, ...ending } = await read(stream);
    assert.ok((kvs as unknown[]).length > 0 && header === null);
    assert.equal(ending['status'], String(status.OUT_OF_RANGE));
    assert.equal(ending['message'], 'etcdserver: mvcc: required revision has been compacted');
    const { count } = await read(open(ALL));
    assert.equal(count, String(KEYS + 1));
  });
});
