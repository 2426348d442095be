import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { concatBytes } from '../../../src/base/bytes.ts';
import { BLOCK_BYTES } from '../../../src/base/spool.ts';
import {
  framedMessage,
  type ServiceTable,
  SharedMessages,
  SpooledSender,
  type UnaryCall,
} from '../../../src/grpc/index.ts';
import { ErrorCode } from '../../../src/http2/index.ts';
import { realClock, realScheduler } from '../../../src/server/platform/real-ports.ts';
import { FakeServer } from '../../support/core/grpc/fake-server.ts';
import { fakeSpools } from '../../support/fakes/fake-spool.ts';
import { joinedRelay } from '../../support/faults/joined-relay.ts';
import { until } from '../../support/until.ts';

const LONG = new Uint8Array(randomBytes(20 * BLOCK_BYTES + 1));
const SHORT = Uint8Array.of(7);

async function settle(): Promise<void> {
  for (let turns = 0; turns < 50; turns++) await nextTurn();
}

/** A call of a client that does not read yet. A stream gets a short message after the long one. */
async function stalledCall(kind: 'unary' | 'server-stream', isRelayed: boolean, copies = 1) {
  const { files, spool: newSpool } = fakeSpools();
  const spool = newSpool();
  const parts = spool.add([LONG]);
  await spool.written;
  const handler = (call: Pick<UnaryCall, 'abort' | 'sendPart' | 'end'>): void => {
    const sender = new SpooledSender(call, {
      whole: () => assert.fail(),
      idle: () => call.end?.(),
    });
    sender.add(Array.from({ length: copies }, () => parts).flat());
    if (kind !== 'unary') sender.add(SHORT);
  };
  const table: ServiceTable = new Map([['/t.T/M', { kind, handler }]]);
  const relay = joinedRelay(table, {
    time: { ...realClock, ...realScheduler },
    shared: new SharedMessages(1024),
    delay: setImmediate,
    onHandlerError: assert.ifError,
  });
  const server = new FakeServer(isRelayed ? relay.table : table);
  const { stream, user } = server.begin();
  stream.hasRoom = false;
  user.onData(framedMessage(0, SHORT));
  user.onEnd();
  await settle();
  const read = async (): Promise<void> => {
    stream.hasRoom = true;
    user.onDrain();
    await until('the spool is closed', () => files[0]?.isClosed === true);
    await settle();
  };
  return { server, stream, user, read, file: files[0] ?? assert.fail() };
}

for (const isRelayed of [false, true]) {
  describe(`GRPC-I9: a spooled message${isRelayed ? ' through a relay' : ''}`, () => {
    for (const kind of ['unary', 'server-stream'] as const) {
      it(`of a ${kind} call is read back only as fast as the client reads`, async () => {
        const { server, stream, read, file } = await stalledCall(kind, isRelayed);
        assert.equal(file.bytesRead, BLOCK_BYTES);
        await read();
        const messages = kind === 'unary' ? [LONG] : [LONG, SHORT];
        assert.deepEqual(
          stream.body,
          concatBytes(messages.map((bytes) => framedMessage(0, bytes))),
        );
        assert.deepEqual([stream.status, file.isClosed], ['0 ', true]);
        server.time.endTurn();
        const spooledBytes = kind === 'unary' ? LONG.length : undefined;
        assert.equal(server.records[0]?.calls[0]?.spooledBytes, spooledBytes);
      });
    }

    it('is dropped when the client cancels', async () => {
      const { user, file } = await stalledCall('server-stream', isRelayed);
      user.onCancel();
      await settle();
      assert.deepEqual([file.isClosed, file.bytesRead], [true, BLOCK_BYTES]);
    });

    it('fails its call if it exceeds 2 GiB, as in etcd', async () => {
      const { stream, file } = await stalledCall('unary', isRelayed, 2000);
      assert.match(stream.status, /^8 grpc: trying to send message larger than max/);
      assert.deepEqual([stream.body.length, file.isClosed], [0, true]);
    });

    it('fails its call if it is corrupt, and sends no corrupt bytes', async () => {
      const { stream, read, file } = await stalledCall('unary', isRelayed);
      file.bytes.fill(0, 5 * BLOCK_BYTES, 6 * BLOCK_BYTES);
      await read();
      assert.match(stream.status, /^14 failed to read a spooled response: checksum mismatch/);
      assert.deepEqual(stream.body, framedMessage(0, LONG).subarray(0, stream.body.length));
    });
  });
}

it('GRPC-I9: the parts of a spooled message grow only while there is memory', async () => {
  for (const [memoryBytesMax = 0, blocks] of [
    [0, 1],
    [16 * BLOCK_BYTES, 8],
  ]) {
    let longest = 0;
    const sendPart = async ({ length }: Uint8Array) => (longest = Math.max(longest, length)) > 0;
    await new Promise<void>((idle) => {
      const sender = new SpooledSender(
        { sendPart, abort: () => assert.fail() },
        { whole: () => assert.fail(), idle },
      );
      sender.add(fakeSpools({ memoryBytesMax }).spool().add([LONG]));
    });
    assert.equal(Math.floor(longest / BLOCK_BYTES), blocks);
  }
});

describe('GRPC-I9: a response that is sent while it is built', () => {
  const framed = framedMessage(0, LONG);

  function begun() {
    const calls: UnaryCall[] = [];
    const server = new FakeServer(
      new Map([['/t.T/M', { kind: 'unary', handler: (call) => void calls.push(call) }]]),
    );
    const { stream, user } = server.begin();
    user.onData(framedMessage(0, SHORT));
    stream.hasRoom = false;
    const call = calls[0] ?? assert.fail();
    void call.sendPart?.([framed.subarray(0, 3), framed.subarray(3, 1000)]);
    return { server, stream, user, call };
  }

  it('its duration has the time to build all parts, but not the waits for its client', () => {
    const { server, stream, user, call } = begun();
    server.time.pass(400);
    user.onDrain();
    server.time.pass(30);
    void call.sendPart?.([framed.subarray(1000)]);
    call.end?.();
    server.time.endTurn();
    assert.equal(Buffer.compare(stream.body, framed), 0);
    assert.equal(server.records[0]?.calls[0]?.readyMs, 30);
  });

  it('Unavailable within the message -> a read is reset so that it is retried; a write never is', () => {
    const resetCodes = (['range', undefined] as const).map((reads) => {
      const { stream, call } = begun();
      call.reads = reads;
      call.abort({ code: 'Unavailable', message: 'stopped' });
      return stream.resetCode;
    });
    assert.deepEqual(resetCodes, [ErrorCode.REFUSED_STREAM, undefined]);
  });
});
