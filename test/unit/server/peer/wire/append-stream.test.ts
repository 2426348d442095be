import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Entry, Message, MessageType } from '../../../../../src/pb/index.ts';
import {
  AppendDecoder,
  AppendEncoder,
  FRAME_ENTRIES_MAX,
} from '../../../../../src/server/peer/wire/append-stream.ts';
import { FrameBuffer } from '../../../../../src/server/peer/wire/frame-buffer.ts';
import { FRAME_BYTES_MAX } from '../../../../../src/server/peer/wire/message-bytes.ts';
import { recording } from '../../../../support/peer/recording.ts';

const LEADER = 7n;
const FOLLOWER = 8n;

function append(index: number, entries: readonly Entry[], fields: Partial<Message> = {}): Message {
  return Message.create({
    type: MessageType.MsgApp,
    from: LEADER,
    to: FOLLOWER,
    term: 2,
    logTerm: 2,
    index,
    entries: [...entries],
    commit: index,
    ...fields,
  });
}

function entry(index: number, text = 'x'): Entry {
  return Entry.create({ term: 2, index, data: new TextEncoder().encode(text) });
}

function encoded(encoder: AppendEncoder, ...messages: readonly Message[]): Uint8Array {
  const frames = new FrameBuffer();
  for (const message of messages) encoder.encode(message, frames);
  return frames.take();
}

function u64(value: number | bigint): number[] {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(value));
  return [...bytes];
}

function decoder(): AppendDecoder {
  return new AppendDecoder(FOLLOWER, LEADER);
}

describe('append stream', () => {
  it('a stream recorded from etcd -> decodes, and re-encodes to the same bytes (PEER-I1)', () => {
    const { answerBody, requestHead } = recording('msgapp');
    const to = BigInt(`0x${/msgapp\/(\w+) /.exec(requestHead[0] ?? '')?.[1] ?? ''}`);
    const from = BigInt(`0x${/X-Raft-To: (\w+)/.exec(requestHead.join('\n'))?.[1] ?? ''}`);
    const messages = new AppendDecoder(to, from).decode(answerBody);
    assert.ok(messages.length > 10);
    const encoder = new AppendEncoder();
    let at = 0;
    let last = 0;
    for (const message of messages) {
      assert.deepEqual([message.from, message.to, message.type], [from, to, MessageType.MsgApp]);
      for (const { index } of message.entries) last = Math.max(last, index);
      while (answerBody[at] === 0) at++;
      const bytes = encoded(encoder, message);
      assert.deepEqual(bytes, Uint8Array.from(answerBody.subarray(at, at + bytes.length)));
      at += bytes.length;
    }
    const indexes = messages.flatMap(({ entries }) => entries.map(({ index }) => index));
    const first = indexes[0] ?? 0;
    assert.deepEqual(
      indexes,
      Array.from({ length: last - first + 1 }, (_, i) => first + i),
    );
  });

  it('the first MsgApp -> encoded as a full message', () => {
    assert.equal(encoded(new AppendEncoder(), append(0, [], { term: 1, logTerm: 0 }))[0], 2);
  });

  it('MsgApp in steady replication -> only the entries and the commit index', () => {
    const encoder = new AppendEncoder();
    encoded(encoder, append(4, [entry(5)]));
    const bytes = [...Entry.encode(entry(6))];
    assert.deepEqual(
      [...encoded(encoder, append(5, [entry(6)]))],
      [1, ...u64(1), ...u64(bytes.length), ...bytes, ...u64(5)],
    );
    assert.deepEqual([...encoded(encoder, append(6, []))], [1, ...u64(0), ...u64(6)]);
  });

  for (const [situation, next] of [
    ['a gap', append(7, [entry(8)])],
    ['an earlier index', append(4, [entry(5)])],
    ['a new term', append(5, [], { term: 3 })],
    ['a new term and log term', append(5, [], { term: 3, logTerm: 3 })],
  ] as const) {
    it(`${situation} -> encoded as a full message`, () => {
      const encoder = new AppendEncoder();
      const read = decoder();
      read.decode(encoded(encoder, append(4, [entry(5)])));
      const bytes = encoded(encoder, next);
      assert.equal(bytes[0], 2);
      assert.deepEqual(read.decode(bytes), [next]);
    });
  }

  it('heartbeats -> one byte, and no message', () => {
    const frames = new FrameBuffer();
    new AppendEncoder().heartbeat(frames);
    const bytes = frames.take();
    assert.deepEqual([...bytes], [0]);
    assert.deepEqual(decoder().decode(bytes), []);
  });

  for (const [situation, bytes, code] of [
    ['an unknown frame type', [3], 'PEER_MALFORMED'],
    ['a malformed message', [2, ...u64(2), 0xff, 0xff], 'PEER_MALFORMED'],
    ['a malformed entry', [1, ...u64(1), ...u64(1), 0x08], 'PEER_MALFORMED'],
    ['a message over FRAME_BYTES_MAX', [2, ...u64(FRAME_BYTES_MAX + 1)], 'PEER_TOO_LARGE'],
    ['more entries than FRAME_ENTRIES_MAX', [1, ...u64(FRAME_ENTRIES_MAX + 1)], 'PEER_TOO_LARGE'],
    ['2^64 - 1 entries', [1, ...u64(2n ** 64n - 1n)], 'PEER_TOO_LARGE'],
    ['an entry over FRAME_BYTES_MAX', [1, ...u64(1), ...u64(2n ** 63n)], 'PEER_TOO_LARGE'],
    [
      'entries that total more than FRAME_BYTES_MAX',
      [1, ...u64(2), ...u64(6), 8, 0, 16, 0, 24, 0, ...u64(FRAME_BYTES_MAX)],
      'PEER_TOO_LARGE',
    ],
  ] as const) {
    it(`${situation} -> ${code}, without waiting for more bytes (PEER-I1, PEER-I2)`, () => {
      assert.throws(() => decoder().decode(Uint8Array.from(bytes)), { code });
    });
  }

  it('a commit index above 2^53 -> saturates at MAX_SAFE_INTEGER', () => {
    const [message] = decoder().decode(Uint8Array.from([1, ...u64(0), ...u64(2n ** 63n)]));
    assert.equal(message?.commit, Number.MAX_SAFE_INTEGER);
  });
});
