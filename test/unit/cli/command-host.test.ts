import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { processHost } from '../../../src/cli/command-host.ts';
import { moduleUrl } from '../../support/project.ts';

const PROGRAM = fileURLToPath(moduleUrl('test/support/stub-member'));

interface Member {
  readonly child: ChildProcess;
  /** Resolves when the log has `text`. */
  readonly logged: (text: string) => Promise<string>;
  readonly ended: Promise<unknown[]>;
}

function start(behaviour: 'run' | 'hang' | 'bug' | 'crash'): Member {
  const child = spawn(process.execPath, [PROGRAM, '--name=m'], {
    env: { ...process.env, STUB: behaviour },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  child.stderr.on('data', (bytes: Buffer) => {
    log += bytes.toString();
    child.emit('log');
  });
  const logged = async (text: string): Promise<string> => {
    while (!log.includes(text)) await once(child, 'log');
    return log;
  };
  return { child, logged, ended: once(child, 'close') };
}

describe('command-host: a process', () => {
  for (const [signal, name] of [
    ['SIGTERM', 'terminated'],
    ['SIGINT', 'interrupt'],
  ] as const) {
    it(`${signal} -> stops the member and re-raises the signal, as etcd does`, async () => {
      const { child, logged, ended } = start('run');
      await logged('"msg":"serving"');
      child.kill(signal);
      await logged(`"msg":"received signal; shutting down","signal":"${name}"`);
      assert.deepEqual(await ended, [null, signal]);
    });
  }

  it('during shutdown, further signals are ignored, and SIGQUIT forces the exit', async () => {
    const { child, logged, ended } = start('hang');
    await logged('"msg":"serving"');
    child.kill('SIGTERM');
    await logged('"msg":"stopping"');
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const) child.kill(signal);
    assert.deepEqual(await ended, [2, null]);
  });

  it('an uncaught exception or rejection -> is logged with its stack, and the member goes on', async () => {
    const { child, logged, ended } = start('bug');
    const log = await logged('TypeError: a lost rejection');
    assert.match(
      log,
      /"scope":"uncaught","error":"a broken invariant","stacktrace":"InvariantError: /,
    );
    child.kill('SIGTERM');
    assert.deepEqual(await ended, [null, 'SIGTERM']);
  });

  it('an uncaught failure of the backend -> a fatal log line, exit code 2', async () => {
    const { logged, ended } = start('crash');
    assert.deepEqual(await ended, [2, null]);
    const log = await logged('"level":"fatal"');
    assert.match(log, /"error":"a bad sector"/);
  });
});

describe('command-host: systemd', () => {
  it('NOTIFY_SOCKET is removed from the environment, so children do not inherit it', () => {
    process.env['NOTIFY_SOCKET'] = '/run/x';
    assert.equal(typeof processHost().notify, 'function');
    assert.equal(process.env['NOTIFY_SOCKET'], undefined);
    assert.equal(processHost().notify, undefined);
  });
});
