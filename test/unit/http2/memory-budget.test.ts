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
} from '../../support/core/http2/frames.ts';
import { TestPeer } from '../../support/core/http2/test-peer.ts';

const OK = encodeHeaderBlock([[':status', '200']]);
const CHUNK = data(1, new Uint8Array(16_384), 'open');
const LONG = new Uint8Array(2 * HELD_BYTES_SHARE);
const SHORT = new Uint8Array(32_768);

const resets = (peer: TestPeer): string[] => peer.read().filter((line) => line.startsWith('RST'));

/** A peer with requests on streams 1 and 3, whose zero window blocks all response data. */
function blockedPeer(sharesBudgetWith?: TestPeer): TestPeer {
  const peer = new TestPeer({}, sharesBudgetWith);
  peer.send(HELLO, settings([Setting.INITIAL_WINDOW_SIZE, 0]));
  peer.send(headers(1, POST, 'open'), headers(3, GET, 'end'));
  peer.turns();
  peer.read();
  peer.acceptor.events();
  return peer;
}

describe('http2: H2-I9 memory budget', () => {
  it('bodies exceed HELD_BYTES_MAX -> ENHANCE_YOUR_CALM on the offending stream', () => {
    const peer = blockedPeer();
    peer.acceptor.stream(1).expect(HELD_BYTES_MAX);
    while (peer.shared.held.bytes < HELD_BYTES_MAX) peer.connection.receive(CHUNK);
    peer.turns();
    peer.read();
    peer.send(CHUNK);
    assert.deepEqual(peer.read(), ['RST_STREAM 1 ENHANCE_YOUR_CALM']);
    assert.equal(peer.acceptor.events().at(-1), '1 cancel');
    assert.ok(peer.shared.held.bytes < HELD_BYTES_SHARE, 'the memory of the stream is released');
  });

  it('long responses exceed every limit -> other calls succeed on all connections', () => {
    const first = blockedPeer();
    first.acceptor.stream(3).respond(OK, new Uint8Array(HELD_BYTES_TOTAL_MAX), OK);
    const second = blockedPeer(first);
    second.acceptor.stream(3).sendChunks([LONG, LONG]);
    for (const peer of [first, second]) {
      peer.send(CHUNK, headers(5, GET, 'end'));
      peer.acceptor.stream(5).respond(OK, SHORT, OK);
      peer.turns();
      assert.deepEqual(resets(peer), []);
    }
  });

  it('at the total limit, short responses past HELD_BYTES_SHARE are cancelled once', () => {
    const peer = blockedPeer();
    const ids = Array.from({ length: HELD_BYTES_SHARE / SHORT.length + 1 }, (_, at) => 5 + 2 * at);
    peer.send(...ids.map((id) => headers(id, GET, 'end')));
    peer.acceptor.events();
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX);
    for (const id of ids) peer.acceptor.stream(id).respond(OK, SHORT, OK);
    assert.deepEqual(peer.acceptor.events(), []);
    peer.send(reset(ids.at(-1) as number));
    const rejected = ids.slice(-3);
    assert.deepEqual(peer.acceptor.events().sort(), rejected.map((id) => `${id} cancel`).sort());
    assert.deepEqual(
      resets(peer),
      rejected.slice(0, -1).map((id) => `RST_STREAM ${id} ENHANCE_YOUR_CALM`),
    );
  });

  it('the headers of open requests are charged to the budget', () => {
    const peer = blockedPeer();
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

  it('a stalled stream is reset only under memory pressure', () => {
    const peer = blockedPeer();
    peer.acceptor.stream(3).send(LONG);
    wait(peer, 3 * STALLED_TICKS);
    assert.deepEqual(resets(peer), []);
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX, true);
    wait(peer, 1);
    assert.deepEqual(resets(peer), ['RST_STREAM 3 ENHANCE_YOUR_CALM']);
    assert.deepEqual(peer.acceptor.events(), ['3 cancel']);
    assert.ok(peer.shared.held.bytes < HELD_BYTES_TOTAL_MAX + HELD_BYTES_SHARE);
  });

  it('a slowly read stream is kept; a stalled stream on its connection is reset', () => {
    const peer = blockedPeer();
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX, true);
    for (const id of [1, 3]) peer.acceptor.stream(id).send(LONG);
    const read = (): void => peer.send(windowUpdate(1, 100));
    wait(peer, STALLED_TICKS, read);
    assert.deepEqual(resets(peer), []);
    wait(peer, 3 * STALLED_TICKS, read);
    assert.deepEqual(resets(peer), ['RST_STREAM 3 ENHANCE_YOUR_CALM']);
  });

  it('streams queued on a slow connection are kept until the connection stalls', () => {
    const peer = blockedPeer();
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

  it('stalled streams below HELD_BYTES_SHARE are kept, even next to a long response', () => {
    const peer = blockedPeer();
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX, true);
    peer.acceptor.stream(1).send(LONG);
    peer.acceptor.stream(3).send(new Uint8Array(HELD_BYTES_SHARE / 2));
    wait(peer, 3 * STALLED_TICKS, () => peer.send(windowUpdate(1, 100)));
    assert.deepEqual(resets(peer), []);
  });

  it('a stalled upload is reset', () => {
    const peer = blockedPeer();
    peer.acceptor.stream(1).expect(LONG.length);
    while (peer.shared.held.bytes <= HELD_BYTES_SHARE) peer.send(CHUNK);
    peer.shared.held.add(HELD_BYTES_TOTAL_MAX, true);
    wait(peer, 3 * STALLED_TICKS, () => peer.send(CHUNK));
    assert.deepEqual(resets(peer), []);
    wait(peer, STALLED_TICKS + 1);
    assert.deepEqual(resets(peer), ['RST_STREAM 1 ENHANCE_YOUR_CALM']);
  });
});
