/** When messages are sent. `test/live/install/systemd-notify.live.test.ts` sends real ones. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startSystemdNotifier } from '../../../../src/server/platform/systemd-notify.ts';

describe('startSystemdNotifier', () => {
  /** Returns the seconds at which each state was sent. Sends fail for the first `fullS` seconds. */
  function start(t: TestContext, fullS: number, environment: Record<string, string> = {}) {
    t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
    let nowMs = 0;
    const sent: Record<string, number[]> = {};
    const notify = startSystemdNotifier({ NOTIFY_SOCKET: '@x', ...environment }, () => (text) => {
      (sent[text.replace(/\n.*/, '')] ??= []).push(nowMs / 1000);
      return nowMs < 1000 * fullS ? 'the queue is full' : undefined;
    });
    const pass = (seconds: number): void => {
      for (const untilMs = nowMs + 1000 * seconds; nowMs < untilMs;) {
        nowMs += 500;
        t.mock.timers.tick(500);
      }
    };
    return { notify: notify ?? assert.fail('no notifier'), sent, pass };
  }

  it('a full queue -> readiness is retried until it is queued', (t) => {
    const { notify, sent, pass } = start(t, 3);
    assert.equal(notify('READY=1'), 'the queue is full');
    pass(100);
    assert.deepEqual(sent, { 'READY=1': [0, 1, 2, 3] });
  });

  it('a stop ends the retries', (t) => {
    const { notify, sent, pass } = start(t, Infinity);
    notify('READY=1');
    pass(2);
    notify('STOPPING=1');
    pass(100);
    assert.deepEqual(sent, { 'READY=1': [0, 1, 2], 'STOPPING=1': [2] });
  });

  it('the watchdog gets several pings before its deadline', (t) => {
    const { sent, pass } = start(t, 0, { WATCHDOG_USEC: '8000000' });
    pass(7);
    assert.deepEqual(sent, { 'WATCHDOG=1': [0, 1, 2, 3, 4, 5, 6, 7] });
  });

  it("another process's watchdog gets no pings", (t) => {
    const { sent, pass } = start(t, 0, { WATCHDOG_USEC: '8000000', WATCHDOG_PID: '0' });
    pass(7);
    assert.deepEqual(sent, {});
  });
});
