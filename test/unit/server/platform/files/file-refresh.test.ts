import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { boundedRefresh } from '../../../../../src/server/platform/files/file-refresh.ts';

function slowDisk() {
  const calls: (() => void)[] = [];
  return {
    calls,
    read: () => new Promise<void>((resolve) => calls.push(resolve)),
    respond: () => {
      calls.shift()?.();
      return nextTurn();
    },
  };
}

const isResolved = (promise: Promise<void>): Promise<boolean> =>
  Promise.race([promise.then(() => true), nextTurn(false)]);

describe('boundedRefresh', () => {
  it('TLS-I1: calls during a refresh share the next one', async (t) => {
    t.mock.timers.enable({ apis: ['setInterval'] });
    const disk = slowDisk();
    const refresh = boundedRefresh(disk.read);
    const first = refresh();
    await nextTurn();
    const all = [first, refresh(), refresh()];
    await disk.respond();
    assert.deepEqual(await Promise.all(all.map(isResolved)), [true, false, false]);
    await disk.respond();
    await Promise.all(all);
    assert.equal(disk.calls.length, 0);
  });

  it('TLS-I1: a blocked event loop is not taken for a hung disk', async () => {
    const disk = slowDisk();
    const refreshed = boundedRefresh(disk.read)();
    await nextTurn();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600);
    await nextTurn();
    assert.equal(await isResolved(refreshed), false);
    await disk.respond();
    await refreshed;
  });

  it('a hung disk -> one call waits for it, and callers continue until it recovers', async (t) => {
    t.mock.timers.enable({ apis: ['setInterval'] });
    const disk = slowDisk();
    const [refresh, other] = [boundedRefresh(disk.read), boundedRefresh(disk.read)];
    const first = refresh();
    assert.equal(await isResolved(first), false);
    for (let tick = 0; tick < 10; tick++) t.mock.timers.tick(50);
    await first;
    for (let call = 0; call < 10; call++) await Promise.all([refresh(), other()]);
    for (let call = 0; call < 3; call++) {
      assert.equal(disk.calls.length, 1);
      await disk.respond();
    }
    assert.equal(disk.calls.length, 0);
    const recovered = refresh();
    assert.equal(await isResolved(recovered), false);
    await disk.respond();
    await recovered;
  });
});
