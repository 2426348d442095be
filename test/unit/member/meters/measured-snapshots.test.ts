import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  measuredExchange,
  measuredSyncs,
} from '../../../../src/member/meters/measured-snapshots.ts';
import { MemberMeters } from '../../../../src/member/meters/member-meters.ts';
import { Message } from '../../../../src/pb/index.ts';

const MESSAGE = Message.create({});

async function* body(): AsyncGenerator<Uint8Array, void, undefined> {
  yield Uint8Array.of(1);
}

describe('measured snapshots', () => {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs, pausedMsSince: () => 0, wallMs: () => 0 };
  const options = { clock, warningApplyDurationMs: 100, onSlowApply: () => undefined };
  const takes = (ms: number): Promise<void> => {
    nowMs += ms;
    return Promise.resolve();
  };

  it('times an outgoing snapshot until closed, and an incoming one until saved', async () => {
    const meters = new MemberMeters(options);
    const exchange = measuredExchange(
      {
        open: (message) => Promise.resolve({ message, body: body(), close: () => takes(0) }),
        save: () => takes(300),
      },
      meters,
    );
    const outgoing = await exchange.open(MESSAGE, 'bbolt');
    assert.equal(meters.snapshots.running, 1);
    nowMs += 2000;
    await outgoing.close();
    assert.equal(meters.snapshots.running, 0);
    assert.equal(meters.snapshots.seconds.sum, 2);
    await exchange.save(MESSAGE, body(), 'bbolt');
    assert.equal(meters.receivedSnapshots.seconds.sum, 0.3);
  });

  it('syncs of received files are measured, writes are not', async () => {
    const meters = new MemberMeters(options);
    const createFile = measuredSyncs(
      () =>
        Promise.resolve({
          append: () => takes(10),
          sync: () => takes(500),
          close: () => takes(10),
        }),
      meters.receivedSnapshotSyncs,
    );
    const file = await createFile('a');
    await file.append(Uint8Array.of(1));
    await file.sync();
    await file.close();
    const { seconds } = meters.receivedSnapshotSyncs;
    assert.deepEqual([seconds.count, seconds.sum], [1, 0.5]);
  });
});
