import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InvariantError } from '../../../src/base/assert.ts';
import {
  SHARED_BYTES_MIN,
  SharedMessages,
  SharedMessagesReader,
} from '../../../src/grpc/relay/shared-messages.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';

function ring(bytes: number) {
  const shared = new SharedMessages(bytes);
  return { shared, reader: new SharedMessagesReader(shared.memory) };
}

describe('shared messages', () => {
  it('RELAY-I3: threads that read at different rates -> each gets the bytes that it was offered', () => {
    const random = new SeededRandom(1);
    const { shared, reader } = ring(40_000);
    const threads = [[], [], []] as [offset: number, message: Uint8Array][][];
    const messages: Uint8Array[] = [];
    const seen = { taken: 0, rejected: 0 };
    for (let step = 0; step < 30_000; step++) {
      const thread = random.pick(threads);
      if (random.below(2) === 0) {
        if (messages.length === 0 || random.below(2) === 0) {
          messages.unshift(new Uint8Array(SHARED_BYTES_MIN + random.below(9000)).fill(step));
        }
        const message = random.pick(messages.slice(0, 5));
        const offset = shared.offer(message);
        if (offset === undefined) seen.rejected++;
        else thread.push([offset, message]);
      } else {
        for (const [offset, message] of thread.splice(0, 1)) {
          assert.deepEqual(reader.take(offset), message);
          seen.taken++;
        }
      }
    }
    assert.ok(seen.taken > 5000 && seen.rejected > 500, JSON.stringify(seen));
  });

  it('a message that fills the ring -> can be offered again, and blocks others until all copies are taken', () => {
    const { shared, reader } = ring(4096);
    const [first, second] = [new Uint8Array(4088).fill(1), new Uint8Array(4088).fill(2)];
    assert.deepEqual([shared.offer(first), shared.offer(first)], [0, 0]);
    const copy = reader.take(0);
    assert.equal(shared.offer(second), undefined);
    reader.take(0);
    assert.equal(shared.offer(second), 0);
    assert.deepEqual([copy, reader.take(0)], [first, second]);
    assert.throws(() => reader.take(0), InvariantError);
  });

  it('a message that is too short, or larger than the ring -> not stored', () => {
    const { shared } = ring(4096);
    assert.equal(shared.offer(new Uint8Array(SHARED_BYTES_MIN - 1)), undefined);
    assert.equal(shared.offer(new Uint8Array(4089)), undefined);
  });
});
