import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { GET, HELLO, headers, ping } from '../../support/core/http2/frames.ts';
import { TestPeer } from '../../support/core/http2/test-peer.ts';

const BUG = new TypeError('planted');

function throwBug(): never {
  throw BUG;
}

function twoConnections() {
  const failing = TestPeer.greeted();
  const other = new TestPeer({}, failing);
  other.send(HELLO);
  other.read();
  const errors: unknown[] = [];
  failing.onError = (error) => errors.push(error);
  return { failing, other, errors };
}

describe('http2: H2-I15: an exception destroys only its connection', () => {
  it('while a request is accepted: the open streams are cancelled', () => {
    const { failing, other, errors } = twoConnections();
    failing.send(headers(1, GET, 'end'));
    failing.acceptor.onAccept = throwBug;
    failing.connection.receive(headers(3, GET, 'end'));
    assert.deepEqual([errors, failing.sink.ends], [[BUG], 'destroyed']);
    assert.ok(failing.acceptor.events().includes('1 cancel'));
    other.send(ping());
    assert.equal(other.read().length, 1);
  });

  it('during a flush: the next connection of that turn is flushed, and gets none of its bytes', () => {
    const { failing, other, errors } = twoConnections();
    failing.sink.write = throwBug;
    failing.receive(ping(0, 1));
    other.receive(ping(0, 2));
    other.turn();
    assert.deepEqual([errors, failing.sink.ends], [[BUG], 'destroyed']);
    const bytes = other.readBytes();
    assert.deepEqual([bytes.length, bytes.at(-1)], [ping().length, 2]);
  });
});
