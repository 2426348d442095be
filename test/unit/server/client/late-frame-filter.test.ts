import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { ServerHttp2Stream } from 'node:http2';
import type { AddressInfo, OnReadOpts, Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { connect, createServer } from 'node:tls';
import { FrameType } from '../../../../src/http2/frame.ts';
import { LateFrameFilter } from '../../../../src/server/client/late-frame-filter.ts';
import {
  ignore,
  PATH,
  ScriptedChannel,
  send,
} from '../../../support/core/grpc/scripted-members.ts';
import { data, frame, join, paddedData, ping, reset } from '../../../support/core/http2/frames.ts';
import { authority, server as serverPair } from '../../../support/tls/secured-listener.ts';
import { until } from '../../../support/until.ts';

const BODY = Uint8Array.of(1, 2, 3);
const header = (streamId: number): Uint8Array => frame({ type: FrameType.HEADERS, streamId }, BODY);
const more = (streamId: number): Uint8Array =>
  frame({ type: FrameType.CONTINUATION, streamId }, BODY);

/** A filter whose only open stream is 3. */
async function connected() {
  const [passed, returned]: [Buffer[], number[]] = [[], []];
  const socket = new Duplex({
    read: ignore,
    write(update: Buffer, _encoding, done) {
      assert.equal(update.toString('hex', 0, 9), '000004080000000000');
      returned.push(update.readUInt32BE(9));
      done();
    },
  });
  let onread!: OnReadOpts;
  const filter = new LateFrameFilter(
    (options) => {
      onread = options.onread;
      return socket as Socket;
    },
    () => 0,
  ).on('data', (bytes) => passed.push(Buffer.from(bytes)));
  /** Reads as a socket does. */
  const read = (bytes: Uint8Array): void => {
    const buffer = (onread.buffer as () => Buffer)();
    buffer.fill(255, 0, 256).set(bytes);
    onread.callback(bytes.length, buffer);
  };
  filter.openStreams.add(3);
  socket.emit('connect');
  await turn();
  return { read, filter, passed, returned };
}

describe('CLIENT-I5: frames of streams that have been reset', () => {
  it('are dropped wherever a read ends, and their window is returned', async () => {
    const frames = [
      [header(1), true],
      [more(1), true],
      [data(1, BODY, 'open'), false],
      [header(3), true],
      [header(5), false],
      [more(5), false],
      [data(3, BODY, 'open'), true],
      [paddedData(5, BODY, 20), false],
      [reset(5), true],
      [data(1, new Uint8Array(0), 'end'), false],
      [ping(), true],
    ] as const;
    const input = Buffer.from(join(frames.map(([bytes]) => bytes)));
    const expected = join(frames.flatMap(([bytes, isPassed]) => (isPassed ? [bytes] : [])));
    for (let size = 1; size <= input.length; size++) {
      const { read, passed, returned } = await connected();
      for (let at = 0; at < input.length; at += size) read(input.subarray(at, at + size));
      await turn();
      assert.deepEqual([join(passed), returned.reduce((a, b) => a + b)], [expected, 3 + 24]);
    }
  });

  it('are dropped too if they arrived before the reset, while the session did not read', async () => {
    const { read, filter, passed } = await connected();
    filter.pause();
    read(data(3, BODY, 'open'));
    read(ping());
    await turn();
    filter.openStreams.delete(3);
    filter.resume();
    await turn();
    assert.deepEqual(join(passed), ping());
  });

  it('the session pauses during the TLS handshake -> the handshake completes', async (t) => {
    const tls = { cert: serverPair.certificate, key: serverPair.key };
    const server = createServer(tls, (socket) => socket.on('error', ignore).pipe(socket));
    t.after(() => server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const to = { host: '127.0.0.1', port, ca: authority.certificate };
    const passed: Buffer[] = [];
    const filter = new LateFrameFilter(
      (options) => connect({ ...to, ...options }),
      () => 0,
    );
    t.after(() => filter.destroy());
    filter.on('data', (bytes) => passed.push(Buffer.from(bytes)));
    await once(filter.socket, 'connect');
    // The session does not read while it writes.
    filter.pause().write(Buffer.from(header(1)), () => filter.resume());
    await until('the echo', () => passed.length > 0);
    assert.deepEqual(Buffer.concat(passed), Buffer.from(header(1)));
  });

  it('thousands of late responses, larger than the window together -> the connection stays', async (t) => {
    const channel = await ScriptedChannel.start(t, { streamsMax: 10_000 });
    const { a, client } = channel;
    assert.equal(await channel.call(), 'a');
    for (let round = 0; round < 30; round++) {
      const streams: ServerHttp2Stream[] = [];
      a.onCall = (stream) => streams.push(stream);
      const events = { onMessage: ignore, onEnd: ignore };
      const calls = Array.from({ length: 25 }, () => client.open(PATH, {}, events));
      await until('the calls', () => streams.length === calls.length);
      a.freeze();
      for (const call of calls) call.cancel();
      for (const stream of streams) send(stream, new Uint8Array(32_000));
      await turn();
      a.thaw();
      await Promise.all(streams.map((stream) => once(stream, 'close')));
    }
    a.onCall = a.serve;
    assert.deepEqual([await channel.call(), a.dials, channel.logger.lines], ['a', 1, []]);
  });

  it('a connection is lost -> that is logged once', async (t) => {
    const channel = await ScriptedChannel.start(t);
    channel.a.onCall = () => channel.a.disconnect();
    assert.match(await channel.call(), /^Unavailable/);
    await until('the log line', () => channel.logger.lines.length > 0);
    assert.deepEqual(
      channel.logger.lines.map(({ message }) => message),
      ['lost a connection to an endpoint'],
    );
  });
});
