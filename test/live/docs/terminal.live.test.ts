/**
 * The README's commands as a person runs them: in a pseudo-terminal, on their default ports. Each
 * has a network namespace of its own.
 */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { networkSkipReason } from '../../support/faults/switched-network.ts';
import {
  ETCDCTL_TIMEOUTS,
  liveSkipReason,
  ownCommand,
  realTool,
  run,
  temporaryFolder,
} from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';
import { until } from '../../support/until.ts';

const CTRL_C = '\x03';
const READY = /ready to serve client requests/;
const CLOSED = /closed etcd server/;
const README = readFileSync(join(ROOT, 'README.md'), 'utf8');

function fromReadme(pattern: RegExp): string {
  return pattern.exec(README)?.[0] ?? assert.fail(`the README has no ${pattern}`);
}

/** Runs `command` in a terminal, in a directory that stands for a built checkout. */
function open(t: TestContext, command: string) {
  const cwd = temporaryFolder();
  for (const name of ['package.json', 'dist', 'tools'])
    symlinkSync(join(ROOT, name), join(cwd, name));
  const tmp = join(cwd, 'tmp');
  mkdirSync(tmp);
  const setUp = `ip link set lo up && ip address add 10.0.0.1/32 dev lo &&
    mount -t tmpfs tmpfs /var/lib && exec script -qefc "exec $0" /dev/null`;
  const child = spawn('unshare', ['--net', '--mount', 'sh', '-c', setUp, command], {
    cwd,
    env: { ...process.env, SHELL: '/bin/sh', TMPDIR: tmp, npm_config_update_notifier: 'false' },
  });
  // A second Ctrl-C can be typed just after the command has exited.
  child.stdin.on('error', () => undefined);
  let screen = '';
  child.stdout.on('data', (chunk: Buffer) => {
    screen += chunk.toString();
  });
  const closed = once(child, 'close');
  const processes = (): string[] =>
    readdirSync('/proc').filter((pid) => {
      try {
        return readFileSync(`/proc/${pid}/environ`, 'utf8').includes(`TMPDIR=${tmp}\0`);
      } catch {
        return false;
      }
    });
  t.after(async () => {
    await run('kill', ['-KILL', ...processes()]);
    await closed;
    rmSync(cwd, { recursive: true });
  });
  return {
    cwd,
    screen: () => screen,
    shows: (text: RegExp) =>
      until(
        () => `${text} in:\n${screen}`,
        () => text.test(screen),
      ),
    type: (keys: string) => child.stdin.write(keys),
    async closeWindow(): Promise<void> {
      child.kill('SIGKILL');
      await closed;
    },
    /** Resolves when nothing that the command has started is left. */
    async ended(): Promise<void> {
      await closed;
      await until('the end of all processes', () => processes().length === 0);
    },
    async etcdctl(line: string): Promise<string> {
      const words = [...line.split(' ').slice(1), ...ETCDCTL_TIMEOUTS];
      const inside = ['-t', String(child.pid), '--net', realTool('etcdctl') ?? ''];
      const { code, stdout, stderr } = await run('nsenter', [...inside, ...words]);
      assert.equal(code, 0, stderr);
      return stdout;
    },
    demoFolders: () => readdirSync(tmp).filter((name) => name.startsWith('etcd-ts-demo-')),
  };
}

const skip = liveSkipReason('etcdctl');

describe('in a terminal', { skip: skip === false ? networkSkipReason() : skip }, () => {
  it('npm start serves etcdctl, and shuts down completely however often Ctrl-C is typed', async (t) => {
    const terminal = open(t, fromReadme(/npm start(?= +#)/));
    await terminal.shows(READY);
    assert.equal(await terminal.etcdctl(fromReadme(/^etcdctl put .*/m)), 'OK\n');
    assert.equal(await terminal.etcdctl(fromReadme(/^etcdctl get .*/m)), 'greeting\nhello\n');
    // Ctrl-C also discards the terminal's pending output, so the file is the evidence.
    terminal.type(CTRL_C);
    await terminal.shows(/\^C/);
    terminal.type(CTRL_C);
    await terminal.ended();
    assert.ok(existsSync(join(terminal.cwd, 'default.etcd/member/snap/db')), terminal.screen());
  });

  it('a closed terminal leaves nothing of npm start running', async (t) => {
    const terminal = open(t, 'npm start');
    await terminal.shows(READY);
    await terminal.closeWindow();
    await terminal.ended();
  });

  it('a member that outlives its terminal exits with its own code', async (t) => {
    const member = `${ownCommand('etcd-ts').join(' ')} & echo $! >pid; wait $!; echo $? >code`;
    const terminal = open(t, `sh -c 'trap "" HUP; ${member}'`);
    const read = (name: string): number => Number(readFileSync(join(terminal.cwd, name), 'utf8'));
    await terminal.shows(READY);
    await terminal.closeWindow();
    process.kill(read('pid'), 'SIGQUIT');
    await terminal.ended();
    assert.equal(read('code'), 2);
  });

  it('Ctrl-C ends one of three members that still waits for the others', async (t) => {
    const terminal = open(t, fromReadme(/^npm start -- (?:.*\\\n)*.*/m));
    await terminal.shows(/waiting until it can safely start/);
    terminal.type(CTRL_C);
    await terminal.ended();
  });

  for (const how of ['Ctrl-C', 'a closed terminal']) {
    it(`${how} shuts down all members of npm run cluster`, async (t) => {
      const terminal = open(t, fromReadme(/npm run cluster/));
      const logs = (): string[] =>
        ['a', 'b', 'c'].map((name) => readFileSync(join(terminal.cwd, `${name}.log`), 'utf8'));
      await terminal.shows(/member c:/);
      await until('three members', () => logs().every((log) => READY.test(log)));
      await terminal.etcdctl('etcdctl endpoint health --cluster');
      if (how === 'Ctrl-C') terminal.type(CTRL_C);
      else await terminal.closeWindow();
      await terminal.ended();
      for (const log of logs()) assert.match(log, CLOSED);
    });
  }

  it('Ctrl-C while npm run demo writes its sample data removes that data', async (t) => {
    const terminal = open(t, fromReadme(/npm run demo/));
    await until('a data directory', () =>
      terminal.demoFolders().some((name) => existsSync(join(terminal.cwd, 'tmp', name, 'data'))),
    );
    terminal.type(CTRL_C);
    await terminal.ended();
    assert.deepEqual(terminal.demoFolders(), []);
    assert.doesNotMatch(terminal.screen(), /another port/);
  });

  for (const proxy of ['gateway', 'grpc-proxy']) {
    it(`Ctrl-C shuts down a ${proxy} under npm start`, async (t) => {
      const terminal = open(t, `npm start -- ${proxy} start`);
      await terminal.shows(/ready to proxy|started gRPC proxy/);
      terminal.type(CTRL_C);
      await terminal.ended();
      assert.match(terminal.screen(), /"msg":"closed /);
    });
  }

  it('Ctrl-C shuts down the command itself', async (t) => {
    const terminal = open(t, ownCommand('etcd-ts').join(' '));
    await terminal.shows(READY);
    terminal.type(CTRL_C);
    await terminal.ended();
    assert.match(terminal.screen(), CLOSED);
  });
});
