import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeHeaderBlock } from '../../../src/http2/hpack/index.ts';
import {
  HELD_BYTES_MAX,
  HELD_BYTES_SHARE,
  HELD_BYTES_TOTAL_MAX,
} from '../../../src/http2/memory-budget.ts';
import { Setting } from '../../../src/http2/settings.ts';
import { STALLED_TICKS } from '../../../src/http2/stream-table.ts';
import {
  data,
  GET,
  HELLO,
  headers,
  POST,
  reset,
  settings,
  windowUpdate,
} from '../../support/http2/frames.ts';
import { TestPeer } from '../../support/http2/test-peer.ts';

const OK = encodeHeaderBlock([[':status', '200']]);
const PIECE = data(1, new Uint8Array(16_384), 'open');
const LONG = new Uint8Array(2 * HELD_BYTES_SHARE);
const SHORT = new Uint8Array(32_768);

const resets = (peer: TestPeer): string[] => peer.read().filter((line) => line.startsWith('RST'));

/** Streams 1 and 3 have been asked for, and the peer's window lets none of an answer through. */
function asked(beside?: TestPeer): TestPeer {
  const peer = new TestPeer({}, beside);
  peer.send(HELLO, settings([Setting.INITIAL_WINDOW_SIZE, 0]));
  peer.send(headers(1, POST, 'open'), headers(3, GET, 'end'));
  peer.turns();
  peer.read();
  peer.acceptor.events();
  return peer;
}

describe('http2: H2-I9 bytes held for a peer', () => {
  it('bodies of HELD_BYTES_MAX -> ENHANCE_YOUR_CALM on the stream that goes beyond', () => {
    const peer = asked();
    peer.acceptor.stream(1).expect(HELD_BYTES_MAX);
    while (peer.shared.held.bytes < HELD_BYTES_MAX) peer.connection.receive(PIECE);
    peer.turns();
    peer.read();
    peer.send(PIECE);
    assert.deepEqual(peer.read(), ['RST_STREAM 1 ENHANCE_YOUR_CALM']);
    assert.equal(peer.acceptor.events().at(-1), '1 cancel');
    assert.ok(peer.shared.held.bytes < HELD_BYTES_SHARE, 'and what it held is free');
  });

  it('long responses beyond every limit -> other calls go on, on any connection', () => {
    const first = asked();
    first.acceptor.stream(3).answer(OK, new Uint8Array(HELD_BYTES_TOTAL_MAX), OK);
    const second = asked(first);
    second.acceptor.stream(3).sendChunks([LONG, LONG]);
    for (const peer of [first, second]) {
      peer.send(PIECE, headers(5, GET, 'end'));
      peer.acceptor.stream(5).answer(OK, SHORT, OK);
      peer.turns();
      assert.deepEqual(resets(peer), []);
    }
  });

  it('short responses at the total limit -> those beyond the share are reset, and told once', () => {
    const peer = asked();
    const ids = Array.from({ length: HELD_BYTES_SHARE / SHORT.length + 1 }, (_, at) => 5 + 2 * at);
    peer.send(...ids.map((id) => headers(id, GET, 'end')));
    peer.acceptor.events();
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX);
    for (const id of ids) peer.acceptor.stream(id).answer(OK, SHORT, OK);
    assert.deepEqual(peer.acceptor.events(), []);
    peer.send(reset(ids.at(-1) as number));
    const rejected = ids.slice(-3);
    assert.deepEqual(peer.acceptor.events().sort(), rejected.map((id) => `${id} cancel`).sort());
    assert.deepEqual(
      resets(peer),
      rejected.slice(0, -1).map((id) => `RST_STREAM ${id} ENHANCE_YOUR_CALM`),
    );
  });

  it('the fields of open requests count', () => {
    const peer = asked();
    const before = peer.shared.held.bytes;
    peer.send(headers(5, [...GET, ['x', 'v'.repeat(5000)]], 'end'));
    assert.ok(peer.shared.held.bytes > before + 5000);
    peer.send(reset(5));
    assert.equal(peer.shared.held.bytes, before);
  });
});

describe('http2: H2-I12 stalled streams', () => {
  const wait = (peer: TestPeer, ticks: number, each = (): void => undefined): void => {
    for (let tick = 0; tick < ticks; tick++) {
      each();
      peer.wait(1000);
    }
  };

  it('are kept while there is memory, and reset as soon as it is short', () => {
    const peer = asked();
    peer.acceptor.stream(3).send(LONG);
    wait(peer, 3 * STALLED_TICKS);
    assert.deepEqual(resets(peer), []);
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX, true);
    wait(peer, 1);
    assert.deepEqual(resets(peer), ['RST_STREAM 3 ENHANCE_YOUR_CALM']);
    assert.deepEqual(peer.acceptor.events(), ['3 cancel']);
    assert.ok(peer.shared.held.bytes < HELD_BYTES_TOTAL_MAX + HELD_BYTES_SHARE);
  });

  it('a stream that is read slowly stays; a stalled one on its connection goes', () => {
    const peer = asked();
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX, true);
    for (const id of [1, 3]) peer.acceptor.stream(id).send(LONG);
    const read = (): void => peer.send(windowUpdate(1, 100));
    wait(peer, STALLED_TICKS, read);
    assert.deepEqual(resets(peer), []);
    wait(peer, 3 * STALLED_TICKS, read);
    assert.deepEqual(resets(peer), ['RST_STREAM 3 ENHANCE_YOUR_CALM']);
  });

  it('streams that wait for their turn on a slow connection stay, until it stalls', () => {
    const peer = asked();
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX, true);
    const ids = Array.from({ length: 50 }, (_, at) => 5 + 2 * at);
    peer.send(settings([Setting.INITIAL_WINDOW_SIZE, 1 << 20]));
    peer.send(...ids.map((id) => headers(id, GET, 'end')));
    for (const id of ids) peer.acceptor.stream(id).send(LONG);
    wait(peer, 3 * STALLED_TICKS, () => peer.send(windowUpdate(0, 100)));
    assert.deepEqual(resets(peer), []);
    wait(peer, STALLED_TICKS + 1);
    assert.equal(resets(peer).length, ids.length);
  });

  it('those that hold less than the share stay, also beside a long response', () => {
    const peer = asked();
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX, true);
    peer.acceptor.stream(1).send(LONG);
    peer.acceptor.stream(3).send(new Uint8Array(HELD_BYTES_SHARE / 2));
    wait(peer, 3 * STALLED_TICKS, () => peer.send(windowUpdate(1, 100)));
    assert.deepEqual(resets(peer), []);
  });

  it('an upload that has stopped is reset too', () => {
    const peer = asked();
    peer.acceptor.stream(1).expect(LONG.length);
    while (peer.shared.held.bytes <= HELD_BYTES_SHARE) peer.send(PIECE);
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX, true);
    wait(peer, 3 * STALLED_TICKS, () => peer.send(PIECE));
    assert.deepEqual(resets(peer), []);
    wait(peer, STALLED_TICKS + 1);
    assert.deepEqual(resets(peer), ['RST_STREAM 1 ENHANCE_YOUR_CALM']);
  });
});
