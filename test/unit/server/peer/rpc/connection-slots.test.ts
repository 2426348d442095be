import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { RESERVED_FILES_MAX } from '../../../../../src/server/net/file-reserve.ts';
import {
  CONNECTIONS_MIN,
  ConnectionSlots,
} from '../../../../../src/server/peer/rpc/connection-slots.ts';
import { until } from '../../../../support/until.ts';

/** Starts `count` requests that complete only on demand, with `spare` free file descriptors. */
function pendingRequests(count: number, spare: number) {
  const finishers: (() => void)[] = [];
  const slots = new ConnectionSlots(async () => ({
    openFiles: 100 + Math.max(0, finishers.length - CONNECTIONS_MIN),
    openFilesLimit: 100 + RESERVED_FILES_MAX + spare,
  }));
  for (let n = 0; n < count; n++) {
    void slots.run(() => new Promise<void>((resolve) => finishers.push(resolve)));
  }
  return finishers;
}

describe('connections for lease requests', () => {
  it('immediate responses -> a burst needs no extra connections, even if requests fail', async () => {
    const slots = new ConnectionSlots();
    let [inFlight, most] = [0, 0];
    const request = async (): Promise<void> => {
      most = Math.max(most, ++inFlight);
      await Promise.resolve();
      inFlight--;
      throw new Error('connection refused');
    };
    await Promise.allSettled(Array.from({ length: 1000 }, () => slots.run(request)));
    assert.equal(most, CONNECTIONS_MIN);
  });

  it('responses are slow -> all requests are in flight before the first completes', async () => {
    const started = pendingRequests(15_000, 100_000);
    assert.equal(started.length, CONNECTIONS_MIN);
    await until('all have started', () => started.length === 15_000);
  });

  it('no spare file descriptors -> a request starts only when another completes', async () => {
    const started = pendingRequests(CONNECTIONS_MIN + 1, 0);
    await sleep(200);
    assert.equal(started.length, CONNECTIONS_MIN);
    started[0]?.();
    await nextTurn();
    assert.equal(started.length, CONNECTIONS_MIN + 1);
  });
});
