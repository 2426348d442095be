import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FLUSH_BYTES_MAX } from '../../../src/http2/connection.ts';
import { FRAME_PAYLOAD_BYTES_MAX, FrameType } from '../../../src/http2/frame.ts';
import { encodeHeaderBlock } from '../../../src/http2/hpack/index.ts';
import type { Http2Stream } from '../../../src/http2/index.ts';
import { SEND_BUFFER_BYTES } from '../../../src/http2/index.ts';
import { BURST_BYTES_MAX, HELD_BYTES_TOTAL_MAX } from '../../../src/http2/memory-budget.ts';
import { Setting } from '../../../src/http2/settings.ts';
import {
  GET,
  headers,
  POST,
  ping,
  reset,
  settings,
  windowUpdate,
} from '../../support/core/http2/frames.ts';
import { TestPeer } from '../../support/core/http2/test-peer.ts';

const OK = encodeHeaderBlock([[':status', '200']]);
const LARGE = 0x3fff_ffff;

/** Opens `streams` requests with IDs 1, 3, …, each with a send window of `window` bytes. */
function openStreams(streams: number, window: number): TestPeer {
  const peer = TestPeer.greeted();
  peer.send(settings([Setting.INITIAL_WINDOW_SIZE, window]), windowUpdate(0, LARGE));
  for (let at = 0; at < streams; at++) peer.send(headers(2 * at + 1, GET, 'end'));
  peer.read();
  peer.acceptor.events();
  return peer;
}

function respond(stream: Http2Stream, bytes: number): void {
  stream.sendHeaders(OK);
  stream.send(new Uint8Array(bytes));
  stream.endWithData();
}

describe('http2 responses: framing', () => {
  const cases: Readonly<Record<string, readonly [(stream: Http2Stream) => void, string[]]>> = {
    'headers, data, trailers': [
      (stream) => {
        stream.sendHeaders(OK);
        stream.sendMessage(new Uint8Array(3));
        stream.endWithTrailers(OK);
      },
      ['HEADERS 1', 'DATA 1 8', 'HEADERS 1 end'],
    ],
    'trailers only': [(stream) => stream.endWithTrailers(OK), ['HEADERS 1 end']],
    'headers and no body': [(stream) => respond(stream, 0), ['HEADERS 1 end']],
    'a body': [(stream) => respond(stream, 10), ['HEADERS 1', 'DATA 1 10 end']],
    'an empty message': [
      (stream) => {
        stream.sendHeaders(OK);
        stream.sendMessage(new Uint8Array(0));
        stream.endWithData();
      },
      ['HEADERS 1', 'DATA 1 5 end'],
    ],
    'several messages': [
      (stream) => {
        stream.sendHeaders(OK);
        for (let at = 0; at < 9; at++) stream.sendMessage(new Uint8Array(4000));
      },
      ['HEADERS 1', `DATA 1 ${FRAME_PAYLOAD_BYTES_MAX}`, 'DATA 1 16384', 'DATA 1 3277'],
    ],
    'a long header block': [
      (stream) => stream.endWithTrailers(encodeHeaderBlock([['x', '\u0001'.repeat(40_000)]])),
      ['HEADERS 1 unfinished end', 'CONTINUATION 1 unfinished', 'CONTINUATION 1'],
    ],
  };
  for (const [name, [act, frames]] of Object.entries(cases)) {
    it(`${name} -> ${frames.length} frames`, () => {
      const peer = openStreams(1, 65_535);
      act(peer.acceptor.stream(1));
      peer.turns();
      assert.deepEqual(peer.read(), frames);
    });
  }

  it('ending a response after its headers were flushed -> an empty DATA frame', () => {
    const peer = openStreams(1, 65_535);
    peer.acceptor.stream(1).sendHeaders(OK);
    peer.turns();
    peer.acceptor.stream(1).endWithData();
    peer.turns();
    assert.deepEqual(peer.read(), ['HEADERS 1', 'DATA 1 0 end']);
  });

  it('sendMessage -> prepends the gRPC length prefix', () => {
    const peer = openStreams(1, 65_535);
    peer.acceptor.stream(1).sendMessage(new Uint8Array(0x1_02_03).fill(7));
    peer.turns();
    const bytes = peer.readBytes();
    assert.deepEqual(bytes.subarray(9, 15), Uint8Array.of(0, 0, 1, 2, 3, 7));
  });

  it('the window grows one byte at a time -> messages and prefixes arrive intact', () => {
    const peer = openStreams(1, 0);
    const stream = peer.acceptor.stream(1);
    for (const length of [0, 3, 0x123]) stream.sendMessage(new Uint8Array(length).fill(9));
    const sent: number[] = [];
    for (let at = 0; at < 15 + 3 + 0x123; at++) {
      peer.send(windowUpdate(1, 1));
      sent.push(...peer.readBytes().subarray(9));
    }
    const expected = [0, 0, 0, 0, 0, 0, 0, 0, 0, 3, 9, 9, 9, 0, 0, 0, 1, 0x23];
    assert.deepEqual(sent, [...expected, ...Array<number>(0x123).fill(9)]);
  });

  it('a response completes before its request -> RST_STREAM NO_ERROR follows', () => {
    const peer = TestPeer.greeted();
    peer.send(headers(1, POST, 'open'));
    respond(peer.acceptor.stream(1), 3);
    peer.turns();
    assert.deepEqual(peer.read(), ['HEADERS 1', 'DATA 1 3 end', 'RST_STREAM 1 NO_ERROR']);
    assert.equal(peer.connection.streamCount, 0);
  });

  it('a response inside accept -> sent, with no further callbacks', () => {
    const peer = TestPeer.greeted();
    peer.acceptor.onAccept = (stream) => respond(stream, 1);
    peer.send(headers(1, POST, 'end'));
    assert.deepEqual(peer.read(), ['HEADERS 1', 'DATA 1 1 end']);
    assert.deepEqual(peer.acceptor.events(), ['1 POST / end']);
  });

  it('reset inside accept -> one RST_STREAM, with no further callbacks', () => {
    const peer = TestPeer.greeted();
    peer.acceptor.onAccept = (stream) => {
      stream.reset(0x2);
      stream.reset(0x2);
    };
    peer.send(headers(1, GET, 'end'));
    assert.deepEqual(peer.read(), ['RST_STREAM 1 INTERNAL_ERROR']);
    assert.deepEqual(peer.acceptor.events(), ['1 GET / end']);
  });

  it('reset -> what was queued is dropped', () => {
    const peer = openStreams(1, 65_535);
    respond(peer.acceptor.stream(1), 10);
    peer.acceptor.stream(1).reset(0x2);
    respond(peer.acceptor.stream(1), 10);
    assert.equal(peer.acceptor.stream(1).send(new Uint8Array(SEND_BUFFER_BYTES)), true);
    peer.turns();
    assert.deepEqual(peer.read(), ['RST_STREAM 1 INTERNAL_ERROR']);
    assert.deepEqual(peer.acceptor.events(), []);
  });

  it('the peer shrinks its header table -> one table size update to 0 is sent', () => {
    const peer = openStreams(2, 65_535);
    peer.send(settings([Setting.HEADER_TABLE_SIZE, 0], [Setting.HEADER_TABLE_SIZE, 4096]));
    for (const id of [1, 3]) peer.acceptor.stream(id).endWithTrailers(OK);
    peer.readBytes();
    peer.turns();
    const bytes = peer.readBytes();
    assert.deepEqual(bytes.subarray(9, 9 + 1 + OK.length), Uint8Array.of(0x20, ...OK));
    assert.equal(bytes.length, 2 * (9 + OK.length) + 1);
  });
});

describe('http2 responses: H2-I3 flow control', () => {
  it('the stream’s window is used up -> waits for WINDOW_UPDATE', () => {
    const peer = openStreams(1, 10);
    respond(peer.acceptor.stream(1), 25);
    peer.turns();
    assert.deepEqual(peer.read(), ['HEADERS 1', 'DATA 1 10']);
    peer.send(windowUpdate(1, 14));
    assert.deepEqual(peer.read(), ['DATA 1 14']);
    peer.send(windowUpdate(1, 14));
    assert.deepEqual(peer.read(), ['DATA 1 1 end']);
  });

  it('SETTINGS make a window negative -> no DATA until it is positive again', () => {
    const peer = openStreams(1, 10);
    respond(peer.acceptor.stream(1), 25);
    peer.turns();
    peer.send(settings([Setting.INITIAL_WINDOW_SIZE, 3]), windowUpdate(1, 7));
    assert.deepEqual(peer.read(), ['HEADERS 1', 'DATA 1 10', 'SETTINGS ack']);
    peer.send(windowUpdate(1, 1));
    assert.deepEqual(peer.read(), ['DATA 1 1']);
    peer.send(settings([Setting.INITIAL_WINDOW_SIZE, 8]));
    assert.deepEqual(peer.read(), ['SETTINGS ack', 'DATA 1 5']);
  });

  it('the connection window runs out -> DATA waits; responses without DATA are sent', () => {
    const peer = TestPeer.greeted();
    peer.send(settings([Setting.INITIAL_WINDOW_SIZE, LARGE]));
    peer.send(headers(1, GET, 'end'), headers(3, GET, 'end'), headers(5, GET, 'end'));
    peer.read();
    respond(peer.acceptor.stream(1), 65_530);
    respond(peer.acceptor.stream(3), 10);
    peer.acceptor.stream(5).endWithTrailers(OK);
    peer.turns();
    const sent = peer.read();
    assert.deepEqual(sent.slice(-3), ['DATA 1 16384', 'DATA 1 16384', 'DATA 1 16373']);
    assert.deepEqual(sent.slice(0, 5), [
      'HEADERS 1',
      'DATA 1 16384',
      'HEADERS 3',
      'DATA 3 10 end',
      'HEADERS 5 end',
    ]);
    peer.send(windowUpdate(0, 3));
    peer.send(windowUpdate(0, 3));
    assert.deepEqual(peer.read(), ['DATA 1 3', 'DATA 1 2 end']);
  });

  it('one-byte connection window updates -> waiting streams are served round robin', () => {
    const peer = TestPeer.greeted();
    peer.send(settings([Setting.INITIAL_WINDOW_SIZE, LARGE]));
    peer.send(headers(1, GET, 'end'), headers(3, GET, 'end'), headers(5, GET, 'end'));
    for (const id of [1, 3, 5]) respond(peer.acceptor.stream(id), 65_535);
    peer.turns();
    peer.read();
    const seen: string[] = [];
    for (let at = 0; at < 6; at++) {
      peer.send(windowUpdate(0, 1));
      seen.push(...peer.read());
    }
    assert.deepEqual(seen.sort(), [
      'DATA 1 1',
      'DATA 1 1',
      'DATA 3 1',
      'DATA 3 1',
      'DATA 5 1',
      'DATA 5 1',
    ]);
  });

  it('both the stream and connection windows are closed -> DATA waits for both', () => {
    const peer = TestPeer.greeted();
    peer.send(settings([Setting.INITIAL_WINDOW_SIZE, LARGE]), headers(1, GET, 'end'));
    respond(peer.acceptor.stream(1), 65_536);
    peer.turns();
    peer.read();
    peer.send(settings([Setting.INITIAL_WINDOW_SIZE, 65_535]), windowUpdate(0, 1));
    assert.deepEqual(peer.read(), ['SETTINGS ack']);
    peer.send(windowUpdate(1, 1));
    assert.deepEqual(peer.read(), ['DATA 1 1 end']);
  });

  it('streams are served round robin, one DATA frame each', () => {
    const peer = openStreams(2, LARGE);
    respond(peer.acceptor.stream(1), 40_000);
    respond(peer.acceptor.stream(3), 20_000);
    peer.turns();
    assert.deepEqual(peer.read(), [
      'HEADERS 1',
      'DATA 1 16384',
      'HEADERS 3',
      'DATA 3 16384',
      'DATA 1 16384',
      'DATA 3 3616 end',
      'DATA 1 7232 end',
    ]);
  });

  describe('H2-I11 long responses have exhausted the connection window', () => {
    const LONG_IDS = [1, 3, 5, 7];
    const SHORT_ID = 9;

    function starvedPeer(): TestPeer {
      const peer = TestPeer.greeted();
      peer.send(settings([Setting.INITIAL_WINDOW_SIZE, LARGE]));
      for (const id of [...LONG_IDS, SHORT_ID]) peer.send(headers(id, GET, 'end'));
      peer.acceptor.stream(SHORT_ID).sendHeaders(OK);
      for (const id of LONG_IDS) respond(peer.acceptor.stream(id), 64 * FRAME_PAYLOAD_BYTES_MAX);
      peer.turns();
      peer.read();
      return peer;
    }

    /** Opens the window for `frames` full frames; returns the streams of the frames that follow. */
    function sendersOf(peer: TestPeer, frames: number): number[] {
      peer.send(windowUpdate(0, frames * FRAME_PAYLOAD_BYTES_MAX));
      peer.turns();
      return peer.read().map((frame) => Number(frame.split(' ')[1]));
    }

    it('a short message waits for only one frame of each other stream', () => {
      const peer = starvedPeer();
      peer.acceptor.stream(SHORT_ID).sendMessage(new Uint8Array(10));
      peer.turns();
      assert.deepEqual(sendersOf(peer, 32).slice(0, 5), [...LONG_IDS, SHORT_ID]);
    });

    it('the round robin continues across window updates', () => {
      const peer = starvedPeer();
      const senders = [3, 1, 6, 2].flatMap((frames) => sendersOf(peer, frames));
      assert.deepEqual(senders, [...LONG_IDS, ...LONG_IDS, ...LONG_IDS]);
    });
  });

  it('reset while waiting for the connection window -> the stream sends no more', () => {
    const peer = TestPeer.greeted();
    peer.send(settings([Setting.INITIAL_WINDOW_SIZE, LARGE]));
    peer.send(headers(1, GET, 'end'), headers(3, GET, 'end'));
    for (const id of [1, 3]) respond(peer.acceptor.stream(id), 100_000);
    peer.turns();
    peer.read();
    peer.send(reset(1), windowUpdate(0, 100_000));
    const sent = peer.read();
    assert.ok(sent.length > 0 && sent.every((line) => line.startsWith('DATA 3 ')), sent.join());
  });
});

describe('http2 responses: H2-I4 backpressure', () => {
  it('SEND_BUFFER_BYTES are queued -> send returns false, and onDrain follows', () => {
    const peer = openStreams(1, 10);
    const stream = peer.acceptor.stream(1);
    assert.equal(stream.send(new Uint8Array(SEND_BUFFER_BYTES - 1)), true);
    assert.equal(stream.send(new Uint8Array(11)), false);
    peer.turns();
    assert.deepEqual(peer.acceptor.events(), []);
    peer.send(windowUpdate(1, 1));
    assert.deepEqual(peer.acceptor.events(), ['1 drain']);
    peer.send(windowUpdate(1, 1));
    assert.deepEqual(peer.acceptor.events(), []);
  });

  it('allowBursts -> send returns false once the connection holds BURST_BYTES_MAX', () => {
    const peer = openStreams(2, LARGE);
    const [first, second] = [peer.acceptor.stream(1), peer.acceptor.stream(3)];
    for (const stream of [first, second]) stream.allowBursts();
    assert.equal(first.send(new Uint8Array(BURST_BYTES_MAX / 2)), true);
    assert.equal(second.send(new Uint8Array(BURST_BYTES_MAX / 2)), false);
    peer.turns();
    assert.deepEqual(peer.acceptor.events(), ['3 drain']);
  });

  it('a quarter of the total budget is in use -> bursts are disabled', () => {
    const peer = openStreams(1, LARGE);
    const stream = peer.acceptor.stream(1);
    stream.allowBursts();
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX / 4);
    assert.equal(stream.send(new Uint8Array(SEND_BUFFER_BYTES)), false);
  });

  it('onDrain may send more, or reset', () => {
    const peer = openStreams(2, LARGE);
    peer.acceptor.onDrain = (stream) => {
      if (stream.id === 1) stream.endWithTrailers(OK);
      else stream.reset(0x8);
    };
    for (const id of [1, 3]) peer.acceptor.stream(id).send(new Uint8Array(SEND_BUFFER_BYTES));
    peer.turns();
    const ends = peer.read().filter((line) => !line.startsWith('DATA'));
    assert.deepEqual(ends.sort(), ['HEADERS 1 end', 'RST_STREAM 3 CANCEL']);
  });

  it('the sink is full -> not even control frames are written until it drains', () => {
    const peer = openStreams(2, LARGE);
    peer.sink.isFull = true;
    respond(peer.acceptor.stream(1), 3);
    peer.turns();
    assert.deepEqual(peer.read(), ['HEADERS 1', 'DATA 1 3 end']);
    respond(peer.acceptor.stream(3), 3);
    peer.send(ping());
    peer.turns();
    assert.deepEqual(peer.read(), []);
    peer.drain();
    assert.deepEqual(peer.read(), ['PING ack', 'HEADERS 3', 'DATA 3 3 end']);
  });

  it('output beyond FLUSH_BYTES_MAX -> written in later event loop turns', () => {
    const peer = openStreams(1, LARGE);
    respond(peer.acceptor.stream(1), 3 * FLUSH_BYTES_MAX);
    peer.turn();
    const bytes = peer.readBytes().length;
    assert.ok(bytes >= FLUSH_BYTES_MAX && bytes < FLUSH_BYTES_MAX + 2 * FRAME_PAYLOAD_BYTES_MAX);
    peer.turns();
    assert.equal(peer.read().at(-1)?.endsWith('end'), true);
  });

  it('buffers retained by the sink are never overwritten', () => {
    const peer = openStreams(1, LARGE);
    const stream = peer.acceptor.stream(1);
    const copies: Buffer[] = [];
    for (let turn = 0; turn < 40; turn++) {
      stream.send(new Uint8Array(10_000).fill(turn));
      peer.turns();
      copies.push(...peer.sink.writes.slice(copies.length).map((bytes) => Buffer.from(bytes)));
    }
    assert.deepEqual(Buffer.concat(peer.sink.writes), Buffer.concat(copies));
    assert.equal(peer.sink.writes[0]?.[3], FrameType.DATA);
  });
});

describe('http2 responses: queued output', () => {
  for (const reason of ['window', 'sink']) {
    it(`blocked by the ${reason} -> short messages are copied out of shared buffers`, () => {
      const peer = openStreams(1, reason === 'window' ? 2 : LARGE);
      const stream = peer.acceptor.stream(1);
      peer.sink.isFull = reason === 'sink';
      stream.sendHeaders(OK);
      peer.turns();
      for (const byte of [1, 2]) {
        const shared = new Uint8Array(65_536).fill(byte);
        stream.sendMessage(shared.subarray(8, 10));
        peer.turns();
        shared.fill(9);
      }
      peer.drain();
      peer.send(windowUpdate(1, 100));
      assert.deepEqual([...peer.readBytes().subarray(-9)], [1, 1, 0, 0, 0, 0, 2, 2, 2]);
    });
  }
});
