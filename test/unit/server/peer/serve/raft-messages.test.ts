import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { get } from 'node:http';
import type { Socket } from 'node:net';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Message, MessageType } from '../../../../../src/pb/index.ts';
import { ManualTime } from '../../../../support/peer/manual-time.ts';
import { TestMember } from '../../../../support/peer/test-member.ts';
import { until } from '../../../../support/until.ts';

const A = 0xan;
const B = 0xbn;
const GOOD = {
  'X-Server-From': 'b',
  'X-Server-Version': '3.6.14',
  'X-Min-Cluster-Version': '3.0.0',
  'X-Etcd-Cluster-ID': 'cdef',
  'X-Raft-To': 'a',
};

describe('GET /raft/stream (PEER-I4)', () => {
  let member: TestMember;
  const removed = new Set<bigint>();

  beforeEach(async () => {
    removed.clear();
    const isRemoved = (id: bigint): boolean => removed.has(id);
    member = await TestMember.start(A, { time: new ManualTime(), isRemoved });
  });
  afterEach(async () => member.stop());

  function dial(path: string, headers: Record<string, string>): Promise<[number, string, string]> {
    return new Promise((resolve, reject) => {
      const request = get(`${member.url}/raft/stream${path}`, { headers, agent: false });
      request.on('error', reject);
      request.once('response', (response) => {
        const version = String(response.headers['x-server-version']);
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.once('end', () => {
          resolve([response.statusCode ?? 0, Buffer.concat(chunks).toString(), version]);
        });
      });
    });
  }

  for (const [situation, path, headers, expected] of [
    [
      'another cluster ID',
      '/msgapp/b',
      { 'X-Etcd-Cluster-ID': '1' },
      [412, 'cluster ID mismatch\n'],
    ],
    ['no cluster ID', '/msgapp/b', { 'X-Etcd-Cluster-ID': '' }, [412, 'cluster ID mismatch\n']],
    [
      'version too old',
      '/msgapp/b',
      { 'X-Server-Version': '2.3.8' },
      [412, 'incompatible version\n'],
    ],
    [
      'version too new',
      '/msgapp/b',
      { 'X-Min-Cluster-Version': '3.8.0' },
      [412, 'incompatible version\n'],
    ],
    ['invalid version', '/msgapp/b', { 'X-Server-Version': 'x' }, [412, 'incompatible version\n']],
    ['unknown stream type', '/other/b', {}, [404, 'invalid path\n']],
    ['no reader ID', '/msgapp/', {}, [404, 'invalid from\n']],
    ['invalid reader ID', '/message/17777777777777777', {}, [404, 'invalid from\n']],
    ['unknown reader', '/message/b', {}, [404, 'error sender not found\n']],
  ] as const) {
    it(`${situation} -> ${expected[0]} ${expected[1].trim()}`, async () => {
      const [status, text, version] = await dial(path, { ...GOOD, ...headers });
      assert.deepEqual([status, text], expected);
      assert.equal(version, '3.7.5');
    });
  }

  it('a peer that was removed -> 410', async () => {
    member.transport.addPeer(B, ['http://127.0.0.1:1']);
    removed.add(B);
    const [status, text] = await dial('/message/b', GOOD);
    assert.deepEqual([status, text], [410, 'removed member\n']);
  });

  it('X-Raft-To names another member -> 412', async () => {
    member.transport.addPeer(B, ['http://127.0.0.1:1']);
    const [status, text] = await dial('/message/b', { ...GOOD, 'X-Raft-To': 'f' });
    assert.deepEqual([status, text], [412, 'to field mismatch\n']);
  });

  it('an unknown reader that sends X-PeerURLs -> 404, and it is added as a remote', async () => {
    const where = { 'X-PeerURLs': 'http://127.0.0.1:1,http://127.0.0.1:2' };
    await dial('/message/b', { ...GOOD, ...where });
    const added = member.logger.lines.find((line) => line.message === 'added new remote peer');
    assert.deepEqual(added?.fields['remote-peer-urls'], [
      'http://127.0.0.1:1',
      'http://127.0.0.1:2',
    ]);
    await dial('/message/b', { ...GOOD, 'X-PeerURLs': 'nonsense' });
    member.transport.checkInvariants();
  });
});

describe('a dial that its reader has abandoned (PEER-I14)', () => {
  const DIALS = 3;
  let writer: TestMember;
  let reader: TestMember;

  beforeEach(async () => {
    const time = new ManualTime();
    [writer, reader] = [await TestMember.start(A, { time }), await TestMember.start(B, { time })];
    writer.transport.addPeer(B, [reader.url]);
  });
  afterEach(async () => {
    await writer.stop();
    await reader.stop();
  });

  /** Blocks this process, so each request and its FIN wait in the kernel, as during a pause. */
  function abandonDials(): void {
    const fields = Object.entries({ ...GOOD, Host: 'a' }).map((field) => field.join(': '));
    const request = ['GET /raft/stream/message/b HTTP/1.1', ...fields, '', ''].join('\r\n');
    const script = `for (let n = 0; n < ${DIALS}; n++) {
      const socket = net.connect(${new URL(writer.url).port}, '127.0.0.1');
      socket.write(${JSON.stringify(request)}, () => socket.destroy());
    }`;
    execFileSync(process.execPath, ['-e', script]);
  }

  /** Sends a proposal in each turn from a dial's request until its close. All must arrive. */
  async function proposeDuringDials(): Promise<void> {
    let [sent, closed] = [0, 0];
    const propose = async (socket: Socket): Promise<void> => {
      for (; !socket.closed; await nextTurn())
        writer.transport.send([
          Message.create({ type: MessageType.MsgProp, from: A, to: B, index: ++sent }),
        ]);
      closed++;
    };
    writer.server.on('request', ({ socket }) => void propose(socket));
    abandonDials();
    const arrived = (): number => reader.events.messages.length;
    await until('the dials to close', () => closed === DIALS);
    await until(
      () => `${sent} proposals; ${arrived()} arrived`,
      () => arrived() === sent,
      10_000,
    );
    assert.ok(sent >= DIALS);
  }

  it('gets no messages', proposeDuringDials);

  it('does not replace a stream that is being read', async () => {
    reader.transport.addPeer(A, [writer.url]);
    const count = (start: string): number =>
      writer.logger.lines.filter(
        ({ message, fields }) => message.startsWith(start) && 'stream-writer-type' in fields,
      ).length;
    await until('both streams', () => count('established TCP') === 2);
    await proposeDuringDials();
    assert.equal(count('closed TCP'), 0);
  });
});
