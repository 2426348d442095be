import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type ClientHttp2Session, constants, type ServerHttp2Stream } from 'node:http2';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { FrameType } from '../../../../src/http2/frame.ts';
import { DIALLING } from '../../../../src/server/platform/dialling.ts';
import {
  ignore,
  PATH,
  ScriptedChannel,
  send,
} from '../../../support/core/grpc/scripted-members.ts';
import { frame, reset, settings } from '../../../support/core/http2/frames.ts';
import { until } from '../../../support/until.ts';

const WAITS = { waitForReady: 'always' } as const;

describe('CLIENT-I2: waiting for a connection', () => {
  it('the only endpoint returns -> the call is sent once, with the time that is left', async (t) => {
    const channel = await ScriptedChannel.start(t, WAITS);
    channel.a.isDown = true;
    const call = channel.call({ timeoutMs: 1e7 });
    await channel.pass(10_000);
    assert.ok(channel.a.dials <= 17, `${channel.a.dials} dials in 10 s`);
    channel.a.isDown = false;
    assert.equal(await channel.settled(call), 'a');
    assert.match(channel.a.calls.map((each) => each['grpc-timeout']).join(), /^9\d{6}m$/);
  });

  it('more calls cause no more dials, and time out with the cause', async (t) => {
    const channel = await ScriptedChannel.start(t, WAITS);
    channel.a.isDown = true;
    const calls = [channel.call({ timeoutMs: 10 })];
    await until('the failed dial', () => channel.logger.lines.length > 0);
    while (calls.length < 10) {
      calls.push(channel.call({ timeoutMs: 10 }));
      await channel.pass(5, 5);
    }
    channel.time.advance(25);
    for (const call of calls) assert.match(await call, /^DeadlineExceeded: .*Error while dialing/);
    assert.equal(channel.a.dials, 1);
  });

  it('a cancelled or expired call is never sent, and frees its share of the queue', async (t) => {
    const channel = await ScriptedChannel.start(t, { ...WAITS, waitingBytesMax: 8000 });
    channel.a.isDown = true;
    let cancel = ignore;
    const cancelled = channel.call({ caller: { onCancel: (listener) => (cancel = listener) } });
    const expired = channel.call({ timeoutMs: 50 });
    assert.match(await channel.call(), /^Unavailable: too many calls are waiting/);
    cancel();
    assert.match(await cancelled, /^Canceled/);
    assert.match(await channel.settled(expired), /^DeadlineExceeded/);
    channel.a.isDown = false;
    assert.deepEqual(await channel.settled(Promise.all([channel.call(), channel.call()])), [
      'a',
      'a',
    ]);
    assert.equal(channel.a.calls.length, 2);
  });

  it('a tool fails at once for a wrong address, but waits for a restart', async (t) => {
    const channel = await ScriptedChannel.start(t, { waitForReady: 'once-connected' });
    const { a } = channel;
    a.isDown = true;
    assert.match(await channel.call(), /^Unavailable: .*Error while dialing/);
    a.isDown = false;
    assert.equal(await channel.call(), 'a');
    a.isDown = true;
    a.disconnect();
    const call = channel.call({ isRepeatable: true });
    await channel.settled(until('more dials', () => a.dials > 4));
    a.isDown = false;
    assert.equal(await channel.settled(call), 'a');
  });

  it('GOAWAY follows the handshake at once -> a tool fails, and a proxy backs off', async (t) => {
    const greeting = Buffer.concat([
      settings(),
      frame({ type: FrameType.GOAWAY }, new Uint8Array(8)),
    ]);
    let dials = 0;
    const server = createServer((socket) => {
      // Ends the test if the channel dials without a pause.
      if (++dials > 30) socket.destroy();
      else socket.on('error', ignore).resume().write(greeting);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const [tool, proxy] = [await ScriptedChannel.start(t), await ScriptedChannel.start(t, WAITS)];
    for (const { client } of [tool, proxy])
      client.useEndpoints([`127.0.0.1:${(server.address() as AddressInfo).port}`]);
    assert.match(await tool.call(), /^Unavailable: .*Error while dialing/);
    assert.equal(dials, 1);
    assert.match(await proxy.settled(proxy.call({ timeoutMs: 5000 })), /^DeadlineExceeded/);
    assert.ok(dials <= 12, `${dials} dials in 5 s`);
  });

  it('close() fails the waiting calls, and leaves no timer', async (t) => {
    const channel = await ScriptedChannel.start(t, { ...WAITS, checksHealth: true });
    channel.a.isDown = true;
    const call = channel.call();
    await channel.pass(300);
    channel.client.close();
    assert.deepEqual([await call, channel.time.timers], ['Unavailable: no endpoints', 0]);
  });

  it('a name that does not resolve yet is looked up again', async (t) => {
    const channel = await ScriptedChannel.start(t, WAITS);
    const { lookup } = DIALLING;
    let lookups = 0;
    const lateLookup: typeof lookup = (_name, options, done) => {
      if (++lookups < 3) done(new Error('no such host'), []);
      else lookup('127.0.0.1', options, done);
    };
    t.mock.method(DIALLING, 'lookup', lateLookup);
    channel.client.useEndpoints([channel.a.endpoint.replace('127.0.0.1', 'localhost')]);
    assert.deepEqual([await channel.settled(channel.call()), lookups], ['a', 3]);
  });
});

describe('CLIENT-I3: the limits of a connection', () => {
  it('long calls take all streams -> further connections, which close when they are idle', async (t) => {
    const channel = await ScriptedChannel.start(t, { streamsMax: 4 });
    const { a, client } = channel;
    a.onCall = (stream) => send(stream, new Uint8Array(1_500_000));
    const calls = Array.from({ length: 8 }, () =>
      client.open(PATH, {}, { onMessage: ignore, onEnd: ignore }),
    );
    for (const call of calls) call.pause();
    await until('all calls', () => a.calls.length === 8);
    a.onCall = a.serve;
    assert.deepEqual([await channel.call(), a.dials], ['a', 3]);
    for (const call of calls) call.cancel();
    await channel.settled(
      until('one connection', () => a.sessions.size === 1),
      30_000,
    );
  });

  /** One open call, on a connection whose server side the test reads and writes as bytes. */
  async function rawConnection(t: TestContext) {
    const sockets: Socket[] = [];
    const server = createServer((socket) => {
      sockets.push(socket);
      socket.on('error', ignore).resume().write(settings());
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const { client } = await ScriptedChannel.start(t);
    client.useEndpoints([`127.0.0.1:${(server.address() as AddressInfo).port}`]);
    const calls = { ended: 0 };
    const open = (metadata = {}) =>
      client.open(PATH, { metadata }, { onMessage: ignore, onEnd: () => calls.ended++ });
    const watch = open();
    await until('the connection', () => watch.endpoint !== undefined);
    const [socket = assert.fail()] = sockets;
    t.after(() => socket.destroy());
    return { socket, sockets, open, calls };
  }

  it("more calls at once than fit into nghttp2's queue of frames -> none fails", async (t) => {
    const { socket, sockets, open, calls } = await rawConnection(t);
    // nghttp2 checks the queue when a frame arrives, here before Node has sent the calls.
    await turn();
    let received = Buffer.alloc(0);
    socket.on('data', (bytes: Buffer) => (received = Buffer.concat([received, bytes])));
    socket.write(frame({ type: FrameType.PING }, Buffer.from('held 123')));
    for (let count = 0; count < 6000; count++) open();
    await until('the response to the ping', () => calls.ended > 0 || received.includes('held 123'));
    assert.deepEqual([calls.ended, sockets.length], [0, 1]);
  });

  it('that many calls wait for a server that does not read -> its frames are still read', async (t) => {
    const { socket, sockets, open, calls } = await rawConnection(t);
    socket.pause();
    // Headers are outside flow control. These exceed the buffers of both sockets.
    for (let count = 0; count < 400; count++) open({ token: `${count}`.padEnd(100_000, '~') });
    await until('the first headers', () => socket.readableLength > 10_000);
    for (let count = 0; count < 6000; count++) open();
    socket.write(reset(1));
    await until('the end of the first call', () => calls.ended > 0);
    assert.deepEqual([calls.ended, sockets.length], [1, 1]);
  });

  it('paused calls do not use up the flow-control window of their connection', async (t) => {
    const channel = await ScriptedChannel.start(t);
    const { a, client } = channel;
    let written = 0;
    a.onCall = (stream) => send(stream, '').write(new Uint8Array(1_000_000), () => written++);
    for (let count = 1; count <= 20; count++) {
      client.open(PATH, {}, { onMessage: ignore, onEnd: ignore }).pause();
      await until('the response is sent', () => written === count);
    }
  });

  it('metadata of 100 kB is sent, as members accept it', async (t) => {
    const channel = await ScriptedChannel.start(t);
    // The server's limit applies once the client has acknowledged its SETTINGS.
    await channel.call();
    const metadata = { token: 't'.repeat(50_000), authorization: 'a'.repeat(50_000) };
    assert.deepEqual(
      [await channel.settled(channel.call({ metadata })), channel.a.dials],
      ['a', 1],
    );
  });

  it('the stream IDs run out -> another connection, and no call fails', async (t) => {
    const http2 = createRequire(import.meta.url)('node:http2') as { connect(): ClientHttp2Session };
    const { mock } = t.mock.method(http2, 'connect');
    syncBuiltinESMExports();
    const channel = await ScriptedChannel.start(t);
    await channel.call();
    const session = mock.calls[0]?.result as unknown as { setNextStreamID(id: number): void };
    mock.restore();
    syncBuiltinESMExports();
    session.setNextStreamID(2 ** 31 - 5);
    const results = await Promise.all(Array.from({ length: 10 }, () => channel.call()));
    assert.deepEqual([results.join(''), channel.a.dials], ['a'.repeat(10), 2]);
  });

  it('GOAWAY -> the open call completes, and later ones use a new connection', async (t) => {
    const channel = await ScriptedChannel.start(t);
    const { a } = channel;
    const open = channel.call();
    const stream = await new Promise<ServerHttp2Stream>((resolve) => (a.onCall = resolve));
    a.onCall = a.serve;
    stream.session?.goaway();
    await until('a new connection', async () => {
      assert.equal(await channel.settled(channel.call()), 'a');
      return a.dials === 2;
    });
    send(stream, 'late').end();
    assert.equal(await open, 'late');
  });
});

describe('keepalive', () => {
  const keepAlive = { timeMs: 1, timeoutMs: 2000 };

  for (const withoutCalls of [false, true]) {
    it(`an idle connection is ${withoutCalls ? 'pinged after 10 s if permitted' : 'not pinged'}`, async (t) => {
      const channel = await ScriptedChannel.start(t, { keepAlive: { ...keepAlive, withoutCalls } });
      const pings: number[] = [];
      for (const ms of [0, 9000, 11_000]) {
        channel.time.advance(ms);
        await channel.call();
        pings.push(channel.a.pings);
      }
      assert.deepEqual(pings, [0, 0, Number(withoutCalls)]);
    });
  }

  for (const isDraining of [false, true]) {
    it(`a long call${isDraining ? ' after a GOAWAY' : ''} fails only once the server is silent`, async (t) => {
      const channel = await ScriptedChannel.start(t, {
        keepAlive: { timeMs: 1, timeoutMs: 100_000 },
      });
      const call = channel.call();
      const stream = await new Promise<ServerHttp2Stream>(
        (resolve) => (channel.a.onCall = resolve),
      );
      if (isDraining) stream.session?.goaway();
      assert.equal(await Promise.race([call, channel.pass(200_000, 2000)]), undefined);
      channel.a.freeze();
      assert.match(await channel.settled(call, 5000), /^Unavailable: .*keepalive ping failed/);
    });
  }

  it('too_many_pings doubles the interval', async (t) => {
    const channel = await ScriptedChannel.start(t, {
      keepAlive: { ...keepAlive, withoutCalls: true },
    });
    const { a } = channel;
    await channel.call();
    for (const session of a.sessions)
      session.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM, 0, Buffer.from('too_many_pings'));
    await until('the warning', () => channel.logger.lines.length > 0);
    const pings: number[] = [];
    for (const ms of [0, 19_000, 21_000]) {
      channel.time.advance(ms);
      await channel.call();
      pings.push(a.pings);
    }
    assert.deepEqual(pings, [0, 0, 1]);
  });
});

describe("CLIENT-I5: a member's limit of resets", () => {
  it('cancellations approach it -> new calls use another connection, and open streams stay', async (t) => {
    let [dials, hasEnded] = [0, false];
    const server = createServer((socket) => {
      dials++;
      socket.on('error', ignore).resume().write(settings());
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const { client, time } = await ScriptedChannel.start(t, { resetsMax: 1000 });
    client.useEndpoints([`127.0.0.1:${(server.address() as AddressInfo).port}`]);
    const events = { onMessage: ignore, onEnd: () => (hasEnded = true) };
    const watch = client.open(PATH, {}, events);
    await until('the connection', () => watch.endpoint !== undefined);
    const cancel = async (count: number): Promise<void> => {
      for (let done = 0; done < count; done++) client.open(PATH, {}, events).cancel();
      await turn();
    };
    await cancel(900);
    time.advance(1000);
    await cancel(900);
    assert.equal(watch.subchannel?.isReady, true);
    await cancel(100);
    client.open(PATH, {}, events);
    await until('another connection', () => dials === 2);
    assert.equal(hasEnded, false);
  });
});

describe('a member resets a call with CANCEL', () => {
  for (const [afterMs, expected] of [
    [50, /^Canceled/],
    [101, /^DeadlineExceeded/],
  ] as const) {
    it(`${afterMs} ms into a timeout of 101 ms -> ${expected}`, async (t) => {
      const channel = await ScriptedChannel.start(t);
      channel.a.onCall = (stream) => {
        channel.time.advance(afterMs);
        stream.close(constants.NGHTTP2_CANCEL);
      };
      assert.match(await channel.call({ timeoutMs: 101 }), expected);
    });
  }
});
