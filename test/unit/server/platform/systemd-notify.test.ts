/**
 * Tests how a sender is chosen; the real ones are tried in `test/live/install/systemd-notify.live.test.ts`.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it, type TestContext } from 'node:test';
import {
  notifySystemd,
  type SENDERS,
  startSystemdNotifier,
} from '../../../../src/server/platform/systemd-notify.ts';

type Sender = (typeof SENDERS)[number];

const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-notify-'));
after(() => rmSync(directory, { recursive: true }));

/** A sender that runs a piece of JavaScript. */
const script = (code: string): Sender => ({
  command: process.execPath,
  arguments: () => ['-e', code],
});
const missing: Sender = { command: 'etcd-ts-no-such-program', arguments: () => [] };
const notification = { socket: '/run/x', state: 'READY=1', timeoutMs: 20_000 } as const;

describe('notifySystemd', () => {
  it('falls back to the next sender if one is missing or fails', async () => {
    const senders = [missing, script('process.exit(3)'), script('')];
    assert.deepEqual(await notifySystemd(notification, senders), { sender: process.execPath });
  });

  it('a sender that is ended by a signal for the member runs again', async () => {
    const once = 'test -e "$0" || { : >"$0"; kill -HUP $$; }';
    const sender = { command: 'sh', arguments: () => ['-c', once, join(directory, 'signalled')] };
    assert.deepEqual(await notifySystemd(notification, [sender]), { sender: 'sh' });
  });

  it("reports each sender's error if all fail", async () => {
    const senders = [missing, script('console.error("no socket"); process.exit(1)')];
    const notified = await notifySystemd(notification, senders);
    assert.ok('failures' in notified);
    assert.equal(notified.failures.length, 2);
    assert.match(notified.failures[0] ?? '', /etcd-ts-no-such-program.*ENOENT/);
    assert.match(notified.failures[1] ?? '', /no socket$/);
  });

  it('a sender that hangs is killed when the time is up, and no other is tried', async () => {
    const senders = [script('setInterval(() => {}, 1000)'), script('')];
    const notified = await notifySystemd({ ...notification, timeoutMs: 300 }, senders);
    assert.ok('failures' in notified);
    assert.match(notified.failures.join(), /^[^,]*timed out after \d+ ms$/);
  });

  it("a sender's environment has only NOTIFY_SOCKET and PATH", async () => {
    const path = join(directory, 'environment');
    const code = `require('fs').writeFileSync(${JSON.stringify(path)}, JSON.stringify(process.env))`;
    await notifySystemd(notification, [script(code)]);
    assert.deepEqual(JSON.parse(readFileSync(path, 'utf8')), {
      PATH: process.env['PATH'],
      NOTIFY_SOCKET: '/run/x',
    });
  });
});

describe('a systemd that loses messages', () => {
  /** Returns the seconds at which each state was sent. */
  function start(t: TestContext, environment: Record<string, string> = {}) {
    t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
    let nowMs = 0;
    const sent: Record<string, number[]> = {};
    const notify = startSystemdNotifier({ NOTIFY_SOCKET: '@x', ...environment }, () => (text) => {
      (sent[text.replace(/\n.*/, '')] ??= []).push(nowMs / 1000);
      return true;
    });
    const pass = (seconds: number): void => {
      for (const untilMs = nowMs + 1000 * seconds; nowMs < untilMs;) {
        nowMs += 500;
        t.mock.timers.tick(500);
      }
    };
    return { notify: notify ?? assert.fail('no notifier'), sent, pass };
  }

  it('is told of readiness again, until the member stops', async (t) => {
    const { notify, sent, pass } = start(t);
    await notify('READY=1');
    pass(10);
    await notify('STOPPING=1');
    pass(100);
    assert.deepEqual(sent, { 'READY=1': [0, 1, 2, 4, 8], 'STOPPING=1': [10] });
  });

  it('gets several pings before the deadline of its watchdog', (t) => {
    const { sent, pass } = start(t, { WATCHDOG_USEC: '8000000' });
    pass(7);
    assert.deepEqual(sent, { 'WATCHDOG=1': [0, 1, 2, 3, 4, 5, 6, 7] });
  });
});
