import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type ClientRequest, createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { Message, MessageType, Snapshot, SnapshotMetadata } from '../../../../src/pb/index.ts';
import {
  SNAPSHOT_STALL_MS,
  SNAPSHOTS_SENDING_MAX,
} from '../../../../src/server/peer/dial/snapshot-sender.ts';
import {
  SNAPSHOT_MESSAGE_BYTES_MAX,
  SNAPSHOTS_RECEIVING_MAX,
} from '../../../../src/server/peer/serve/raft-snapshot.ts';
import { BODY_READ_TIMEOUT_MS } from '../../../../src/server/peer/serve/request-body.ts';
import { FrameBuffer } from '../../../../src/server/peer/wire/frame-buffer.ts';
import { messageEncoder } from '../../../../src/server/peer/wire/message-stream.ts';
import { ManualTime } from '../../../support/peer/manual-time.ts';
import { NO_SERVICES, TestMember } from '../../../support/peer/test-member.ts';
import { until } from '../../../support/until.ts';

const A = 0xan;
const B = 0xbn;

function snapshotMessage(fields: Partial<Message> = {}): Message {
  const snapshot = Snapshot.create({ metadata: SnapshotMetadata.create({ index: 9, term: 1 }) });
  return Message.create({
    type: MessageType.MsgSnap,
    from: A,
    to: B,
    term: 1,
    snapshot,
    ...fields,
  });
}

function framed(message: Message): Buffer {
  const frames = new FrameBuffer();
  messageEncoder.encode(message, frames);
  return Buffer.from(frames.take());
}

describe('snapshot transfer between peers', () => {
  let time: ManualTime;
  let a: TestMember;
  let b: TestMember;

  beforeEach(async () => {
    time = new ManualTime();
    a = await TestMember.start(A, { time });
    b = await TestMember.start(B, { time });
    a.transport.addPeer(B, [b.url]);
  });

  afterEach(async () => {
    await a.stop();
    await b.stop();
    assert.equal(a.snapshots.opened, a.snapshots.closed, 'each body is closed');
  });

  const outcome = (): string | undefined =>
    a.events.others.find((event) => event.startsWith('snapshot'));

  /** POSTs a snapshot to `b`, as a peer would, and resolves with the response's status and body. */
  function post(body: (req: ClientRequest) => void): Promise<[number, string]> {
    const headers = {
      'X-Server-Version': '3.6.14',
      'X-Etcd-Cluster-ID': 'cdef',
      'X-Min-Cluster-Version': '3.0.0',
    };
    const req = request(`${b.url}/raft/snapshot`, { method: 'POST', headers, agent: false });
    return new Promise((resolve, reject) => {
      req.on('error', reject);
      req.once('response', (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.once('end', () => {
          resolve([response.statusCode ?? 0, Buffer.concat(chunks).toString()]);
        });
      });
      body(req);
    });
  }

  it('NODE-I35: a stalled receiver -> the transfer fails before the sender reads its backend', async (t) => {
    const isStalled = t.mock.method(NO_SERVICES, 'isStalled', () => true);
    a.transport.send([snapshotMessage()]);
    await until('the request', () => isStalled.mock.callCount() > 0);
    time.advance(4000);
    await until('the failure', () => outcome() !== undefined);
    assert.deepEqual([a.snapshots.opened, b.events.messages], [0, []]);
  });

  it('a snapshot -> saved completely, then delivered to raft, then reported as sent (PEER-I6)', async () => {
    const database = randomBytes(3 << 20);
    a.snapshots.body = async function* () {
      for (let at = 0; at < database.length; at += 100_000) {
        yield database.subarray(at, at + 100_000);
      }
    };
    const order: string[] = [];
    b.events.onMessages = () => order.push(`raft after ${b.snapshots.saved.length} saved`);
    a.transport.send([snapshotMessage()]);
    await until('the outcome', () => outcome() !== undefined);
    assert.equal(outcome(), `snapshot to ${B} saved`);
    assert.deepEqual(order, ['raft after 1 saved']);
    assert.deepEqual(b.snapshots.saved[0]?.database, database);
    assert.deepEqual(b.events.messages, [snapshotMessage()]);
    assert.deepEqual([a.snapshots.formats, b.snapshots.formats], [['rows'], ['rows']]);
    const sent = a.transport.meters.of(B);
    assert.equal(sent.snapshotsSent.done, 1);
    assert.equal(sent.snapshotsSent.inFlight, 0);
    assert.ok(sent.sentBytes > database.length);
  });

  it('an empty database -> is saved (PEER-I6)', async () => {
    a.snapshots.body = async function* () {
      // The database has no bytes.
    };
    a.transport.send([snapshotMessage()]);
    await until('the outcome', () => outcome() !== undefined);
    assert.equal(b.snapshots.saved[0]?.database.length, 0);
  });

  it('the sender fails in mid-body -> nothing is saved or delivered to raft (PEER-I6)', async () => {
    a.snapshots.body = async function* () {
      yield randomBytes(1000);
      await until('the message', () => b.transport.meters.snapshotsReceiving === 1);
      throw new Error('disk on fire');
    };
    a.transport.send([snapshotMessage()]);
    await until('both ends', () => outcome() !== undefined && b.snapshots.failures.length > 0);
    assert.equal(outcome(), `snapshot to ${B} lost`);
    assert.deepEqual([b.snapshots.saved, b.events.messages], [[], []]);
    assert.ok(a.events.others.includes(`unreachable ${B}`));
    assert.equal(a.transport.meters.of(B).snapshotsSent.failed, 1);
  });

  it('saving fails -> 500 with the reason, and the sender reports the snapshot lost (PEER-I6)', async () => {
    b.snapshots.save = () => Promise.reject(new Error('no space left'));
    const response = await post((req) => req.end(framed(snapshotMessage())));
    assert.deepEqual(response, [500, 'failed to save KV snapshot (no space left)\n']);
    a.transport.send([snapshotMessage()]);
    await until('the outcome', () => outcome() !== undefined);
    assert.equal(outcome(), `snapshot to ${B} lost`);
    assert.deepEqual(b.events.messages, []);
  });

  it('the sender cannot open the snapshot -> reported lost', async () => {
    a.snapshots.open = () => Promise.reject(new Error('compacted away'));
    a.transport.send([snapshotMessage()]);
    await until('the outcome', () => outcome() !== undefined);
    assert.equal(outcome(), `snapshot to ${B} lost`);
  });

  it('the receiver is not a peer -> reported lost', async () => {
    a.transport.send([snapshotMessage({ to: 99n })]);
    await until('the outcome', () => outcome() !== undefined);
    assert.equal(outcome(), 'snapshot to 99 lost');
  });

  it('SNAPSHOTS_SENDING_MAX are in flight -> another one is reported lost', async () => {
    const aborts: (() => void)[] = [];
    a.snapshots.open = () =>
      new Promise((_, reject) => aborts.push(() => reject(new Error('aborted'))));
    for (let i = 0; i < SNAPSHOTS_SENDING_MAX; i++) a.transport.send([snapshotMessage()]);
    await until('the snapshots', () => aborts.length === SNAPSHOTS_SENDING_MAX);
    assert.equal(outcome(), undefined);
    a.transport.send([snapshotMessage()]);
    await until('the outcome', () => outcome() !== undefined);
    assert.equal(outcome(), `snapshot to ${B} lost`);
    for (const end of aborts) end();
  });

  for (const status of [404, 405]) {
    it(`PEER-I10: a peer that responds to the row stream's path with ${status} -> gets a bbolt file`, async (t) => {
      const posted: (string | undefined)[] = [];
      const server = createServer((req, response) => {
        if (req.method === 'GET') response.writeHead(status).end();
        else req.resume().on('end', () => response.writeHead(204).end(() => posted.push(req.url)));
      });
      t.after(() => server.close().closeAllConnections());
      await once(server.listen(0, '127.0.0.1'), 'listening');
      a.transport.updatePeer(B, [`http://127.0.0.1:${(server.address() as AddressInfo).port}`]);
      a.transport.send([snapshotMessage()]);
      await until('the outcome', () => outcome() !== undefined && posted.length > 0);
      assert.equal(outcome(), `snapshot to ${B} saved`);
      assert.deepEqual([a.snapshots.formats, posted], [['bbolt'], ['/raft/snapshot']]);
    });
  }

  it('format negotiation times out -> reported lost', async (t) => {
    const server = createServer(() => undefined);
    t.after(() => server.close().closeAllConnections());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    a.transport.updatePeer(B, [`http://127.0.0.1:${(server.address() as AddressInfo).port}`]);
    a.transport.send([snapshotMessage()]);
    await until('the outcome', () => {
      time.advance(500);
      return outcome() !== undefined;
    });
    assert.deepEqual([outcome(), a.snapshots.opened], [`snapshot to ${B} lost`, 0]);
  });

  it('the receiver stops reading -> the transfer times out', async () => {
    const server = createServer((req, response) => {
      if (req.url === '/etcd-ts/snapshot-rows') response.writeHead(404).end();
      else req.pause();
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    a.transport.updatePeer(B, [`http://127.0.0.1:${(server.address() as AddressInfo).port}`]);
    let yielded = 0;
    a.snapshots.body = async function* () {
      for (;;) {
        yielded++;
        yield Buffer.alloc(1 << 20);
      }
    };
    a.transport.send([snapshotMessage()]);
    let before = -1;
    await until('the outcome', () => {
      const isStuck = yielded === before && yielded > 0;
      before = yielded;
      if (isStuck) time.advance(SNAPSHOT_STALL_MS / 4);
      return outcome() !== undefined;
    });
    assert.equal(outcome(), `snapshot to ${B} lost`);
    server.closeAllConnections();
    server.close();
  });

  it('stop during a transfer -> it is aborted, its body is closed, and no event is emitted', async () => {
    let isStarted = false;
    a.snapshots.body = async function* () {
      for (;;) {
        yield Buffer.alloc(1000);
        isStarted = true;
        await new Promise((resolve) => setImmediate(resolve));
      }
    };
    a.transport.send([snapshotMessage()]);
    await until('it began', () => isStarted);
    await a.transport.stop();
    assert.equal(outcome(), undefined);
  });

  it('the sender stalls -> reading the body times out (PEER-I6)', async () => {
    const pending = post((req) => req.write(framed(snapshotMessage())));
    await until('it began', () => b.transport.meters.snapshotsReceiving === 1);
    time.advance(BODY_READ_TIMEOUT_MS);
    await assert.rejects(pending);
    await until('the failure', () => b.snapshots.failures.length === 1);
    assert.equal(b.transport.meters.snapshotsReceiving, 0);
  });

  it('SNAPSHOTS_RECEIVING_MAX are being received -> another one gets 503', async () => {
    const open: ClientRequest[] = [];
    const responses: Promise<unknown>[] = [];
    for (let i = 0; i < SNAPSHOTS_RECEIVING_MAX; i++) {
      responses.push(
        post((req) => {
          open.push(req);
          req.write(framed(snapshotMessage()));
        }),
      );
    }
    await until('all', () => b.transport.meters.snapshotsReceiving === SNAPSHOTS_RECEIVING_MAX);
    const [status] = await post((req) => req.end(framed(snapshotMessage())));
    assert.equal(status, 503);
    for (const req of open) req.end();
    await Promise.all(responses);
    assert.equal(b.snapshots.saved.length, SNAPSHOTS_RECEIVING_MAX);
  });

  it('a v2 store of more than 64 MiB in the message -> saved', async () => {
    const metadata = SnapshotMetadata.create({ index: 9, term: 1 });
    const snapshot = Snapshot.create({ metadata, data: new Uint8Array(65 << 20) });
    const [status] = await post((req) => req.end(framed(snapshotMessage({ snapshot }))));
    assert.deepEqual([status, b.snapshots.saved.length], [204, 1]);
  });

  const length = Buffer.alloc(8);
  length.writeBigUInt64BE(BigInt(SNAPSHOT_MESSAGE_BYTES_MAX) + 1n);
  for (const [situation, body, expected] of [
    ['an empty body', Buffer.alloc(0), 'failed to decode raft message (unexpected EOF)\n'],
    [
      'a truncated message',
      framed(snapshotMessage()).subarray(0, 20),
      'failed to decode raft message',
    ],
    ['more than SNAPSHOT_MESSAGE_BYTES_MAX', length, 'failed to decode raft message'],
    ['undecodable bytes', Buffer.from('0000000000000001ff', 'hex'), 'failed to decode'],
    ['another message type', framed(snapshotMessage({ type: 8 })), 'wrong raft message type\n'],
    [
      'a MsgSnap without a snapshot',
      framed(snapshotMessage({ snapshot: undefined })),
      'wrong raft message type\n',
    ],
  ] as const) {
    it(`${situation} -> 400, nothing saved`, async () => {
      const [status, text] = await post((req) => req.end(body));
      assert.equal(status, 400);
      assert.ok(text.startsWith(expected), text);
      assert.deepEqual(b.snapshots.saved, []);
    });
  }

  it('addressed to another member -> saved and then rejected, as in etcd', async () => {
    const response = await post((req) => req.end(framed(snapshotMessage({ to: 5n }))));
    const reason = 'cannot process message to mismatch member';
    assert.deepEqual(response, [500, `failed to process raft message (${reason})\n`]);
    assert.deepEqual(b.events.messages, []);
  });
});
