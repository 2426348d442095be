import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { PassThrough } from 'node:stream';
import { describe, it, type TestContext } from 'node:test';
import { Message, MessageType } from '../../../../src/pb/index.ts';
import { ManualTime, until } from '../../../support/peer/manual-time.ts';
import { TestMember } from '../../../support/peer/test-member.ts';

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
  await until(() => streams().length === 4, 'all streams');
  return { a, b, time };
}

describe('the peer transport in a failover', () => {
  it('PEER-I11: a term-bound proposal reaches a peer that supports failover, by stream and by POST', async (t) => {
    const { a, b } = await pair(t);
    const bound = () =>
      b.events.messages.filter(({ type, term }) => type === MessageType.MsgProp && term === 1);
    assert.ok(a.transport.supportsFailover(B));
    a.transport.send([BOUND]);
    await until(() => bound().length === 1, 'the proposal on the stream');
    await a.stopServing();
    await until(
      () => a.logger.lines.some((line) => line.message.startsWith('lost TCP')),
      'the loss',
    );
    a.transport.send([BOUND]);
    await until(() => bound().length === 2, 'the POST');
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
    a.transport.send([BOUND]);
    await until(() => posts.length > 0, 'the POST');
    assert.deepEqual([posts, sink.readableLength], [['/etcd-ts/proposal'], 0]);
  });

  it('PEER-I12: a peer is reported gone once when it refuses the redial, and not for a reset', async (t) => {
    const { a, b, time } = await pair(t);
    const redialUntil = (what: string, condition: () => boolean) =>
      until(() => {
        time.advance(10);
        return condition();
      }, what);
    let dials = 0;
    b.server.on(
      'request',
      ({ url }: IncomingMessage) => (dials += Number(url?.includes('stream'))),
    );
    b.server.closeAllConnections();
    await redialUntil('new streams', () => dials >= 2);
    assert.deepEqual(a.events.gonePeers, []);
    await b.stopServing();
    const refusals = () =>
      a.logger.lines.filter((line) => String(line.fields?.['error']).includes('to dial'));
    const before = refusals().length;
    await redialUntil('repeated refusals', () => refusals().length > before + 6);
    assert.deepEqual(a.events.gonePeers, [B]);
  });
});
