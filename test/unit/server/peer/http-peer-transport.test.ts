import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type AddressInfo, createServer as createTcpServer, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { Entry, Message, MessageType } from '../../../../src/pb/index.ts';
import {
  PIPELINE_POSTS_MAX,
  PIPELINE_QUEUE_MAX,
} from '../../../../src/server/peer/dial/pipeline.ts';
import { PROBE_PERIOD_MS } from '../../../../src/server/peer/dial/prober.ts';
import {
  DIAL_RETRY_MS,
  STREAM_READ_TIMEOUT_MS,
} from '../../../../src/server/peer/dial/stream-reader.ts';
import { REMOTES_MAX } from '../../../../src/server/peer/http-peer-transport.ts';
import { STREAM_RESPONSE_MS, StreamRequests } from '../../../../src/server/peer/stream-requests.ts';
import { ManualTime } from '../../../support/peer/manual-time.ts';
import { recording } from '../../../support/peer/recording.ts';
import { TestMember, type TestMemberOptions } from '../../../support/peer/test-member.ts';
import { Authority } from '../../../support/tls/certificates.ts';
import { until } from '../../../support/until.ts';

const A = 0xan;
const B = 0xbn;

function message(
  type: MessageType,
  from: bigint,
  to: bigint,
  fields: Partial<Message> = {},
): Message {
  return Message.create({ type, from, to, term: 1, ...fields });
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('http peer transport', () => {
  let time: ManualTime;
  let removed: Set<bigint>;
  let members: TestMember[];
  let others: { close: () => void }[];

  beforeEach(() => {
    time = new ManualTime();
    removed = new Set();
    members = [];
    others = [];
  });

  afterEach(async () => {
    for (const member of members) await member.stop();
    for (const other of others) other.close();
    assert.equal(time.timers, 0, 'PEER-I7: no timer is left');
  });

  async function start(id: bigint, options: Partial<TestMemberOptions> = {}): Promise<TestMember> {
    const isRemoved = (other: bigint): boolean => removed.has(other);
    const member = await TestMember.start(id, { time, isRemoved, ...options });
    members.push(member);
    return member;
  }

  /** Starts two members that know each other, and waits for all four streams. */
  async function pair(): Promise<[TestMember, TestMember]> {
    const a = await start(A);
    const b = await start(B);
    a.transport.addPeer(B, [b.url]);
    b.transport.addPeer(A, [a.url]);
    // A dial is rejected, and retried, until the other member has added this peer.
    const established = (member: TestMember): number =>
      member.logger.lines.filter((line) => line.message.startsWith('established')).length;
    await until('all streams', () => {
      time.advance(10);
      return established(a) > 0 && established(b) > 0 && isFlowing(a, b) && isFlowing(b, a);
    });
    a.events.messages.length = 0;
    b.events.messages.length = 0;
    return [a, b];
  }

  /** Whether both streams work: sends a message for each, until both have arrived. */
  function isFlowing(from: TestMember, to: TestMember): boolean {
    const types = new Set(to.events.messages.map(({ type }) => type));
    if (types.size === 0) {
      from.transport.send([
        message(MessageType.MsgApp, from.id, to.id),
        message(MessageType.MsgHeartbeat, from.id, to.id),
      ]);
    }
    return types.size === 2;
  }

  /** Starts a plain HTTP server that stands in for a peer, and returns its URL. */
  async function startFakePeer(listener: Parameters<typeof createServer>[1]): Promise<string> {
    const server: Server = createServer(listener ?? (() => undefined));
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    others.push({
      close: () => {
        server.closeAllConnections();
        server.close();
      },
    });
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  it('PEER-I13: a request travels on the streams, and by HTTP if they fail to serve it', async (t) => {
    const [a, b] = await pair();
    const ask = () => a.transport.request(B, 'summary', '7', async () => 'by HTTP');
    b.transport.respond = (rpc, text) => `${rpc} at ${text}`;
    await until('a response on the stream', async () => {
      time.advance(10);
      return (await ask()) === 'summary at 7';
    });
    assert.ok([...a.events.messages, ...b.events.messages].every(({ from }) => from !== 0n));

    b.transport.respond = () => undefined;
    assert.equal(await ask(), 'by HTTP', 'the peer does not serve it');
    t.mock.method(StreamRequests.prototype, 'receive', () => undefined);
    const late = ask();
    time.advance(STREAM_RESPONSE_MS);
    assert.equal(await late, 'by HTTP', 'no response in time');
    const lost = ask();
    await b.stop();
    assert.equal(await lost, 'by HTTP', 'the stream closes');
  });

  it('two members -> messages arrive in both directions, intact and in order', async () => {
    const [a, b] = await pair();
    const entries = [Entry.create({ index: 5, term: 1, data: Uint8Array.of(1, 2, 3) })];
    const appends = [4, 5, 6].map((index) =>
      message(MessageType.MsgApp, A, B, { index, logTerm: 1, commit: index, entries }),
    );
    a.transport.send([...appends, message(MessageType.MsgReadIndexResp, A, B, { index: 9 })]);
    b.transport.send([message(MessageType.MsgHeartbeatResp, B, A)]);
    await until('all', () => b.events.messages.length === 4 && a.events.messages.length === 1);
    const received = b.events.messages.filter(({ type }) => type === MessageType.MsgApp);
    assert.deepEqual(received, appends);
    assert.ok(a.transport.activeSince(B) !== undefined);
    assert.equal(a.transport.activePeers, 1);
    await until('the becameActive event', () => a.events.others.includes(`active ${B}`));
    const counters = a.transport.meters.of(B);
    assert.ok(counters.sentBytes > 0 && counters.receivedBytes > 0 && counters.isActive);
  });

  it('several MsgAppResp in one batch -> only the last for each receiver is sent', async () => {
    const [a, b] = await pair();
    const responses = [1, 2, 3].map((index) => message(MessageType.MsgAppResp, A, B, { index }));
    a.transport.send([...responses, message(MessageType.MsgHeartbeatResp, A, B)]);
    await until('both', () => b.events.messages.length === 2);
    assert.deepEqual(
      b.events.messages.map(({ type, index }) => [type, index]),
      [
        [MessageType.MsgAppResp, 3],
        [MessageType.MsgHeartbeatResp, 0],
      ],
    );
  });

  it('a message from a removed member, or to another member -> never reaches raft (PEER-I8)', async () => {
    const [a, b] = await pair();
    removed.add(77n);
    a.transport.send([
      message(MessageType.MsgHeartbeat, 77n, B),
      message(MessageType.MsgVote, A, B, { index: 1 }),
    ]);
    await until('the other one', () => b.events.messages.length > 0);
    assert.deepEqual(
      b.events.messages.map(({ type }) => type),
      [MessageType.MsgVote],
    );
    assert.deepEqual(
      b.transport.inbox.post(message(MessageType.MsgVote, A, 99n)),
      'cannot process message to mismatch member',
    );
    const warned = b.logger.lines.map((line) => line.message);
    assert.ok(warned.includes('rejected Raft message from removed member'));
    assert.ok(warned.includes('rejected Raft message to mismatch member'));
  });

  it('no streams -> bounded POSTs; overflow is dropped and reported in a later turn (PEER-I3)', async () => {
    const posts: IncomingMessage[] = [];
    const url = await startFakePeer((request, response) => {
      if (request.method === 'GET') response.writeHead(404).end();
      else posts.push(request);
    });
    const a = await start(A);
    a.transport.addPeer(B, [url]);
    const count = PIPELINE_POSTS_MAX + PIPELINE_QUEUE_MAX;
    const beats = Array.from({ length: count }, () => message(MessageType.MsgHeartbeat, A, B));
    a.transport.send(beats);
    await settled();
    assert.deepEqual(a.events.others, []);
    a.transport.send(beats.slice(0, 3));
    assert.deepEqual(a.events.others, [], 'not from inside send');
    await settled();
    assert.deepEqual(a.events.others, [`unreachable ${B}`], 'once a turn');
    assert.equal(a.transport.meters.of(B).sentFailures, 3);
    await until('the first posts', () => posts.length === PIPELINE_POSTS_MAX);
    const dropped = a.logger.lines.filter(({ message: text }) => text.startsWith('dropped'));
    assert.equal(dropped.length, 1, 'and one line a second');
  });

  it('a pipeline POST -> has the same headers and body as etcd sends', async () => {
    const heads: IncomingMessage['headers'][] = [];
    const bodies: Buffer[] = [];
    const url = await startFakePeer((request, response) => {
      if (request.method === 'GET') {
        response.writeHead(404).end();
        return;
      }
      heads.push(request.headers);
      request.on('data', (chunk: Buffer) => bodies.push(chunk));
      request.on('end', () => response.writeHead(204).end());
    });
    const a = await start(A);
    a.transport.addPeer(B, [url]);
    const sent = message(MessageType.MsgVote, A, B, { index: 3 });
    a.transport.send([sent]);
    await until('the response', () => a.transport.activePeers === 1);
    assert.deepEqual(Message.decode(Buffer.concat(bodies)), sent);
    const names = recording('pipeline')
      .requestHead.slice(1)
      .map((line) => line.split(':')[0]);
    const expected = names
      .map((name) => (name ?? '').toLowerCase())
      // Go's client adds these two by itself.
      .filter((name) => name !== 'user-agent' && name !== 'accept-encoding');
    const actual = Object.keys(heads[0] ?? {}).filter((name) => name !== 'connection');
    assert.deepEqual(actual.sort(), expected.sort());
    assert.equal(heads[0]?.['x-server-from'], 'a');
    assert.equal(heads[0]?.['x-peerurls'], a.url);
  });

  it('an unreachable peer -> redialled every 100 ms, rotating through its URLs (PEER-I5)', async () => {
    const dials: string[] = [];
    const listener = (name: string) => (request: IncomingMessage) => {
      dials.push(`${name} ${request.url?.split('/')[3] ?? ''}`);
      request.socket.destroy();
    };
    const urls = [
      await startFakePeer(listener('first')),
      await startFakePeer(listener('second')),
    ].sort();
    const a = await start(A);
    a.transport.addPeer(B, urls);
    await until('the first dials', () => dials.length === 2);
    const failures = (): number =>
      a.logger.lines.filter(({ message: text }) => text === 'peer deactivated again').length;
    await until('their failures', () => failures() === 2);
    time.advance(DIAL_RETRY_MS - 1);
    await settled();
    await settled();
    assert.equal(dials.length, 2);
    time.advance(1);
    await until('the next dials', () => dials.length === 4);
    assert.equal(new Set(dials.map((line) => line.split(' ')[0])).size, 2, 'of the other URL');
  });

  it('a silent stream -> times out after 5 s and is redialled (PEER-I5)', async () => {
    let streams = 0;
    const url = await startFakePeer((request, response) => {
      if (request.url?.startsWith('/raft/stream/') !== true) return;
      streams++;
      response.writeHead(200, { 'X-Server-Version': '3.6.14' });
      response.flushHeaders();
    });
    const a = await start(A);
    a.transport.addPeer(B, [url]);
    const established = (): number =>
      a.logger.lines.filter(({ message: text }) => text.startsWith('established')).length;
    await until('both streams', () => a.transport.activePeers === 1 && streams === 2);
    await settled();
    time.advance(STREAM_READ_TIMEOUT_MS + 1);
    await until('the read timeout', () => a.transport.activePeers === 0);
    await until('dialled again', () => {
      time.advance(DIAL_RETRY_MS);
      return streams === 4;
    });
    assert.ok(established() >= 1);
  });

  it('a POST fails after the streams reconnect -> their next bytes reactivate the peer (PEER-I9)', async () => {
    const posts: IncomingMessage[] = [];
    const streams = new Map<string | undefined, ServerResponse>();
    const url = await startFakePeer((request, response) => {
      if (request.method === 'POST') posts.push(request);
      else if (request.url?.startsWith('/raft/stream/') === true) {
        response.writeHead(200, { 'X-Server-Version': '3.6.0' }).flushHeaders();
        streams.set(request.url.split('/')[3], response);
      }
    });
    const a = await start(A);
    a.transport.addPeer(B, [url]);
    a.transport.send([message(MessageType.MsgHeartbeat, A, B)]);
    const established = () =>
      a.logger.lines.filter((line) => line.message.startsWith('established'));
    await until('a post and both streams', () => posts.length === 1 && established().length === 2);
    posts[0]?.socket.destroy();
    await until('the post fails', () => a.transport.activeSince(B) === undefined);
    // The link heartbeat of the msgappv2 stream.
    streams.get('msgapp')?.write(Uint8Array.of(0));
    await until('the peer is active', () => a.transport.activeSince(B) !== undefined);
  });

  it('undecodable bytes -> the stream is closed, and the reason is logged', async () => {
    const url = await startFakePeer((request, response) => {
      if (request.url?.startsWith('/raft/stream/') !== true) return;
      response.writeHead(200, { 'X-Server-Version': '3.6.14' });
      response.write(Buffer.alloc(9, 0xff));
    });
    const a = await start(A);
    a.transport.addPeer(B, [url]);
    const lost = (): boolean =>
      a.logger.lines.some(
        ({ message: text, fields }) =>
          text === 'lost TCP streaming connection with remote peer' &&
          /exceeds the limit|failed to parse type 255/.test(String(fields['error'])),
      );
    await until('the line in the log', lost);
  });

  for (const [status, text, logMessage] of [
    [
      412,
      'cluster ID mismatch\n',
      'request sent was ignored by remote peer due to cluster ID mismatch',
    ],
    [
      412,
      'incompatible version\n',
      'request sent was ignored by remote peer due to server version incompatibility',
    ],
  ] as const) {
    it(`${status} ${text.trim()} -> logged at most once a second`, async () => {
      const url = await startFakePeer((_, response) => {
        response.writeHead(status, { 'X-Server-Version': '3.6.14' }).end(text);
      });
      const a = await start(A);
      a.transport.addPeer(B, [url]);
      const count = (): number =>
        a.logger.lines.filter((line) => line.message === logMessage).length;
      await until(logMessage, () => count() > 0);
      assert.equal(count(), 1);
    });
  }

  it('410 on a stream -> this member was removed', async () => {
    const a = await start(A);
    const b = await start(B);
    removed.add(A);
    b.transport.addPeer(A, [a.url]);
    a.transport.addPeer(B, [b.url]);
    await until('removed', () => a.events.others.includes('removed'));
  });

  it('a peer too old for streams -> the pipeline is used, and the peer stays active', async () => {
    const url = await startFakePeer((request, response) => {
      if (request.method === 'POST') response.writeHead(204).end();
      else response.writeHead(404, { 'X-Server-Version': '2.0.13' }).end();
    });
    const a = await start(A);
    a.transport.addPeer(B, [url]);
    a.transport.send([message(MessageType.MsgVote, A, B)]);
    await until('active by its posts', () => a.transport.activePeers === 1);
    time.advance(DIAL_RETRY_MS);
    await settled();
    assert.equal(a.transport.activePeers, 1);
  });

  it('a remote -> is sent POSTs and can become a peer; at most REMOTES_MAX are kept', async () => {
    const got: string[] = [];
    const url = await startFakePeer((request, response) => {
      got.push(request.url ?? '');
      response.writeHead(204).end();
    });
    const a = await start(A);
    a.transport.addRemote(B, [url]);
    a.transport.addRemote(B, ['nonsense']);
    a.transport.send([message(MessageType.MsgAppResp, A, B)]);
    await until('the post', () => got.length === 1);
    assert.deepEqual(got, ['/raft']);
    for (let i = 0n; i < BigInt(REMOTES_MAX); i++) a.transport.addRemote(1000n + i, [url]);
    a.transport.checkInvariants();
    a.transport.send([message(MessageType.MsgAppResp, A, 1000n + BigInt(REMOTES_MAX) - 1n)]);
    a.transport.addPeer(B, [url]);
    a.transport.checkInvariants();
    await until('its streams', () => got.some((path) => path.startsWith('/raft/stream/')));
    assert.equal(got.filter((path) => path === '/raft').length, 1);
  });

  it('probes -> measure the round-trip time and detect clock drift', async () => {
    const url = await startFakePeer((request, response) => {
      if (request.url !== '/raft/probing') return;
      time.advance(200);
      const now = new Date(time.wallMs() - 5000).toISOString();
      response.end(`{"OK":true,"Now":"${now}"}`);
    });
    const a = await start(A);
    a.transport.addPeer(B, [url]);
    const { roundTripSeconds } = a.transport.meters.of(B);
    const drift = (): boolean =>
      a.logger.lines.some((line) => line.message === 'prober found high clock drift');
    for (let round = 0; round < 50 && !drift(); round++) {
      time.advance(PROBE_PERIOD_MS / 10);
      // Enough turns for the response to arrive before the next probe would time this one out.
      for (let turn = 0; turn < 20; turn++) await settled();
    }
    assert.ok(drift());
    assert.ok(roundTripSeconds.count > 0);
    assert.ok(roundTripSeconds.sum >= 0.2);
  });

  it('a connection that is never established -> the dial times out', async () => {
    const sockets: Socket[] = [];
    // This server accepts connections, but never completes the TLS handshake.
    const server = createTcpServer((socket) => sockets.push(socket));
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    others.push({
      close: () => {
        for (const socket of sockets) socket.destroy();
        server.close();
      },
    });
    const a = await start(A);
    a.transport.addPeer(B, [`https://127.0.0.1:${(server.address() as AddressInfo).port}`]);
    await until('both dials', () => sockets.length === 2);
    time.advance(1000);
    await until('the failure', () =>
      a.logger.lines.some(({ fields }) => String(fields['error']).includes('dial timed out')),
    );
  });

  it('mutual TLS -> messages arrive in both directions', async () => {
    const authority = await Authority.make('peers');
    const options = async (commonName: string): Promise<Partial<TestMemberOptions>> => {
      const usages = ['server', 'client'] as const;
      const pair = await authority.sign({ commonName, ips: ['127.0.0.1'], usages });
      const own = { ca: authority.certificate, cert: pair.certificate, key: pair.key };
      const server = { ...own, requestCert: true, rejectUnauthorized: true };
      return { tls: { server, client: () => own } };
    };
    const a = await start(A, await options('a'));
    const b = await start(B, await options('b'));
    a.transport.addPeer(B, [b.url]);
    b.transport.addPeer(A, [a.url]);
    await until('messages both ways', () => {
      time.advance(1);
      return isFlowing(a, b) && isFlowing(b, a);
    });
  });

  it('after stop -> no events or messages, and a second stop is harmless (PEER-I7)', async () => {
    const [a, b] = await pair();
    a.events.others.length = 0;
    a.transport.send([message(MessageType.MsgHeartbeat, A, 55n)]);
    const stopped = a.transport.stop();
    b.transport.send([message(MessageType.MsgHeartbeat, B, A)]);
    await stopped;
    await a.transport.stop();
    a.transport.send([message(MessageType.MsgHeartbeat, A, B)]);
    a.transport.addPeer(B, [b.url]);
    a.transport.addRemote(B, [b.url]);
    for (let i = 0; i < 5; i++) await settled();
    assert.deepEqual(a.events.others, []);
    assert.deepEqual(a.events.messages, []);
    assert.equal(a.transport.activePeers, 0);
  });
});
