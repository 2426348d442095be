import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import type { BatchWriter } from '../../../src/grpc/relay/batch.ts';
import { CALLER_SLOTS_MIN, CallerSlots } from '../../../src/grpc/relay/caller-slots.ts';
import { FakeUnaryCall } from '../../support/server/fake-calls.ts';

const CALLS = Array.from({ length: 5000 }, (_, at) =>
  Object.assign(new FakeUnaryCall(), { peer: `p${at}` }),
);

function slotsFor(openConnections: number) {
  const write = mock.fn();
  return {
    write,
    slots: new CallerSlots([], { write } as unknown as BatchWriter, () => openConnections),
  };
}

describe('caller slots', () => {
  it('connections that come and go -> their slots are soon reused', () => {
    const { slots } = slotsFor(10);
    assert.equal(Math.max(...CALLS.map((call) => slots.slotOf(call))), CALLER_SLOTS_MIN);
  });

  it('connections that stay open -> each caller is sent once', () => {
    const { slots, write } = slotsFor(CALLS.length);
    for (const call of [...CALLS, ...CALLS]) slots.slotOf(call);
    assert.equal(write.mock.callCount(), CALLS.length);
  });
});
