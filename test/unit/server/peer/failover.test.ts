import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { describe, it, type TestContext } from 'node:test';
import { Message, MessageType } from '../../../../src/pb/index.ts';
import { PeerClient } from '../../../../src/server/peer/dial/peer-client.ts';
import {
  DIAL_BACKOFF_MS,
  DIAL_RETRY_MS,
  QUICK_DIALS_MAX,
} from '../../../../src/server/peer/dial/stream-reader.ts';
import { HEARTBEATS_PER_POST } from '../../../../src/server/peer/peer.ts';
import { ManualTime } from '../../../support/peer/manual-time.ts';
import { TestMember } from '../../../support/peer/test-member.ts';
import { until } from '../../../support/until.ts';

const A = 0xan;
const B = 0xbn;
const BOUND = Message.create({ type: MessageType.MsgProp, from: A, to: B, term: 1 });

/** Two members with all four streams. */
async function pair(t: TestContext) {
  const time = new ManualTime();
  const [a, b] = [await TestMember.start(A, { time }), await TestMember.start(B, { time })];
  t.after(() => Promise.all([a.stop(), b.stop()]));
  a.transport.addPeer(B, [b.url]);
  b.transport.addPeer(A, [a.url]);
  const streams = () => a.logger.lines.filter(({ message }) => message.startsWith('established'));
  await until('all streams', () => streams().length === 4);
  return { a, b, time };
}

function redialUntil(time: ManualTime, what: string, condition: () => boolean): Promise<unknown> {
  return until(what, () => {
    time.advance(DIAL_RETRY_MS);
    return condition();
  });
}

function failedDials({ logger }: TestMember): number {
  return logger.lines.filter(({ fields }) => String(fields?.['error']).includes('to dial')).length;
}

async function failRedials(member: TestMember, time: ManualTime): Promise<void> {
  const before = failedDials(member);
  await redialUntil(time, 'failed redials', () => failedDials(member) > before + 6);
}

/** Resolves to the URL of a listener that has no member behind it. */
async function sidecar(t: TestContext, onConnection: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => onConnection(socket.on('error', () => undefined)));
  t.after(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describe('the peer transport in a failover', () => {
  it('PEER-I5: a peer that stays down is dialled once a second, and at once when it makes contact', async (t) => {
    const time = new ManualTime();
    const [a, b] = [await TestMember.start(A, { time }), await TestMember.start(B, { time })];
    t.after(() => Promise.all([a.stop(), b.stop()]));
    a.transport.addPeer(B, [await sidecar(t, (socket) => socket.destroy())]);
    const { mock } = t.mock.method(PeerClient.prototype, 'open');
    for (let dials = 1; dials <= QUICK_DIALS_MAX; dials++) {
      await until('both dials fail', () => failedDials(a) === 2 * dials);
      mock.resetCalls();
      time.advance(DIAL_RETRY_MS);
    }
    time.advance(DIAL_BACKOFF_MS / 2);
    assert.equal(mock.callCount(), 0);
    const heartbeat = Message.create({ type: MessageType.MsgHeartbeat, from: A, to: B });
    const posts = () => mock.calls.filter(({ arguments: [one] }) => one.method === 'POST').length;
    a.transport.send(Array.from({ length: 2 * HEARTBEATS_PER_POST }, () => heartbeat));
    assert.equal(posts(), 2, 'some heartbeats still try the way there');
    a.transport.send([Message.create({ type: MessageType.MsgPreVote, from: A, to: B })]);
    assert.equal(posts(), 3, 'and all other messages');
    b.transport.addPeer(A, [a.url]);
    await until('the next dials', () => {
      time.advance(0);
      return failedDials(a) > 2 * QUICK_DIALS_MAX;
    });
  });

  it('PEER-I11: a term-bound proposal reaches a peer that supports failover, by stream and by POST', async (t) => {
    const { a, b } = await pair(t);
    const bound = () =>
      b.events.messages.filter(({ type, term }) => type === MessageType.MsgProp && term === 1);
    assert.ok(a.transport.supportsFailover(B));
    a.transport.send([BOUND]);
    await until('the proposal on the stream', () => bound().length === 1);
    await a.stopServing();
    await until('the loss', () =>
      a.logger.lines.some((line) => line.message.startsWith('lost TCP')),
    );
    a.transport.send([BOUND]);
    await until('the POST', () => bound().length === 2);
  });

  it('PEER-I11: a term-bound proposal is sent neither on the stream nor to /raft of a peer without failover support', async (t) => {
    const posts: unknown[] = [];
    const { a, b } = await pair(t);
    b.server.on(
      'request',
      ({ method, url }: IncomingMessage) => method === 'POST' && posts.push(url),
    );
    const sink = new PassThrough();
    a.transport.attach(B, 'message', sink, false);
    assert.equal(a.transport.supportsFailover(B), false);
    assert.equal(a.transport.isFullyStreamed, false);
    a.transport.send([BOUND]);
    await until('the POST', () => posts.length > 0);
    assert.deepEqual([posts, sink.readableLength], [['/etcd-ts/proposal'], 0]);
  });

  it('isFullyStreamed -> false while a peer lacks a stream, but not if it is down', async (t) => {
    const { a, b, time } = await pair(t);
    const seen = [a.transport.isFullyStreamed];
    await b.stopServing();
    await failRedials(a, time);
    seen.push(a.transport.isFullyStreamed);
    assert.deepEqual(seen, [true, false]);
    await b.transport.stop();
    await redialUntil(time, 'the peer is down', () => a.transport.isFullyStreamed);
  });

  it('PEER-I12: all connections are reset, and the redials succeed -> the peer is not gone', async (t) => {
    const { a, b, time } = await pair(t);
    for (const { server } of [a, b]) server.closeAllConnections();
    let dials = 0;
    b.server.on(
      'request',
      ({ url }: IncomingMessage) => (dials += Number(url?.includes('stream'))),
    );
    await redialUntil(time, 'new streams', () => dials >= 2);
    assert.deepEqual(a.events.gonePeers, []);
  });

  it('PEER-I12: redials fail -> the peer is gone only when its own streams close too', async (t) => {
    const { a, b, time } = await pair(t);
    await b.stopServing();
    await failRedials(a, time);
    assert.deepEqual(a.events.gonePeers, []);
    await b.transport.stop();
    await until('the report, without another dial', () => a.events.gonePeers.length > 0);
    await failRedials(a, time);
    assert.deepEqual(a.events.gonePeers, [B]);
  });

  for (const [name, onConnection] of Object.entries<(socket: Socket) => void>({
    'closes the connection': (socket) => socket.destroy(),
    'responds with 503': (socket) =>
      socket.resume().end('HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n'),
  })) {
    it(`PEER-I12: all streams have closed, and a sidecar ${name} -> the peer is gone`, async (t) => {
      const { a, b, time } = await pair(t);
      a.transport.updatePeer(B, [await sidecar(t, onConnection)]);
      await b.stop();
      await redialUntil(time, 'the report', () => a.events.gonePeers.length > 0);
    });
  }

  // The sidecar stays silent, so a TLS connection is never established.
  for (const [scheme, phase] of [
    ['http:', 'reading'],
    ['https:', 'connecting'],
  ] as const) {
    it(`PEER-I12: all streams have closed, and the redials time out while ${phase} -> the peer is not gone`, async (t) => {
      const { a, b, time } = await pair(t);
      const url = await sidecar(t, (socket) => socket.resume());
      a.transport.updatePeer(B, [url.replace('http:', scheme)]);
      await b.stop();
      await until('timeouts', () => {
        time.advance(500);
        return failedDials(a) > 2;
      });
      assert.deepEqual(a.events.gonePeers, []);
    });
  }

  it('PEER-I12: a peer that cannot be dialled replaces its stream, or is removed -> it is not gone', async (t) => {
    const { a, b, time } = await pair(t);
    await b.stop();
    await redialUntil(time, 'the report', () => a.events.gonePeers.length > 0);
    for (let times = 0; times < 2; times++) {
      a.transport.attach(B, 'message', new PassThrough(), true);
      await failRedials(a, time);
    }
    a.transport.removePeer(B);
    time.advance(DIAL_RETRY_MS);
    await new Promise(setImmediate);
    assert.deepEqual(a.events.gonePeers, [B]);
  });
});
