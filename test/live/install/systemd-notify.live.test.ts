/** systemd notifications, received on a datagram socket with sender credentials. Needs python3. */
import assert from 'node:assert/strict';
import { type ChildProcessByStdio, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { IGNORED_SIGNALS } from '../../../src/server/platform/signals.ts';
import { notifySystemd, SENDERS } from '../../../src/server/platform/systemd-notify.ts';
import { untilLogged } from '../../support/member-log.ts';
import { MemberProcess } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const WITHOUT_KOFFI = fileURLToPath(new URL('without-koffi.cjs', import.meta.url));

const LISTENER = `
import json, os, socket, struct, sys
address = sys.argv[1]
receiver = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
receiver.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
receiver.bind("\\0" + address[1:] if address[0] == "@" else address)
print(json.dumps("listening"), flush=True)
while True:
    data, extra, _, _ = receiver.recvmsg(4096, 1024)
    # systemd-notify waits until the descriptor that it has sent is closed.
    for _, kind, value in extra:
        if kind == socket.SCM_RIGHTS: os.close(struct.unpack("i", value)[0])
    pid = [struct.unpack("3i", value)[0] for _, kind, value in extra if kind == socket.SCM_CREDENTIALS]
    print(json.dumps({"lines": data.decode().split(), "pid": pid[0]}), flush=True)
`;

interface Message {
  readonly lines: readonly string[];
  /** Who sent it, by the kernel's account. */
  readonly pid: number;
}

class Listener {
  readonly #process: ChildProcessByStdio<null, Readable, null>;
  readonly #lines: AsyncIterator<string>;

  private constructor(address: string) {
    this.#process = spawn('python3', ['-c', LISTENER, address], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    this.#lines = createInterface(this.#process.stdout)[Symbol.asyncIterator]();
  }

  static async open(address: string): Promise<Listener> {
    const listener = new Listener(address);
    assert.equal(await listener.#next(), 'listening');
    return listener;
  }

  async next(): Promise<Message> {
    return (await this.#next()) as Message;
  }

  async #next(): Promise<unknown> {
    const line = await this.#lines.next();
    assert.ok(line.done !== true, 'the listener goes on');
    return JSON.parse(line.value);
  }

  async close(): Promise<void> {
    const ended = once(this.#process, 'exit');
    this.#process.kill();
    await ended;
  }
}

function lacks(command: string): string | false {
  try {
    execFileSync(command, ['--version'], { stdio: 'ignore' });
    return false;
  } catch {
    return `needs ${command}`;
  }
}

async function withListener(
  kind: 'path' | 'abstract',
  use: (listener: Listener, address: string) => Promise<void>,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'etcd-ts-notify-'));
  const address = kind === 'path' ? join(folder, 'socket') : `@${folder}/socket`;
  const listener = await Listener.open(address);
  try {
    await use(listener, address);
  } finally {
    await listener.close();
    rmSync(folder, { recursive: true });
  }
}

const isRoot = process.getuid?.() === 0;

describe('systemd readiness', { skip: lacks('python3') }, () => {
  for (const kind of ['path', 'abstract'] as const) {
    for (const [i, sender] of SENDERS.entries()) {
      const title = `sender ${i + 1}, ${sender.command}, to an address of kind ${kind}`;
      const isPrivileged = isRoot && sender.command !== 'perl';
      it(`${title} -> one message${isPrivileged ? ' with the PID of this process' : ''}`, {
        skip: lacks(sender.command),
      }, async () => {
        await withListener(kind, async (listener, socket) => {
          const sent = notifySystemd({ socket, state: 'READY=1', timeoutMs: 10_000 }, [sender]);
          const message = await listener.next();
          assert.ok(message.lines.includes('READY=1'), JSON.stringify(message));
          if (isPrivileged) assert.equal(message.pid, process.pid);
          assert.deepEqual(await sent, { sender: sender.command });
        });
      });
    }
  }

  it('a member notifies systemd when it is ready and when it stops', async () => {
    await withListener('path', async (listener, socket) => {
      process.env['NOTIFY_SOCKET'] = socket;
      const member = await MemberProcess.start({ kind: 'etcd-ts' });
      delete process.env['NOTIFY_SOCKET'];
      try {
        const ready = await listener.next();
        assert.ok(ready.lines.includes('READY=1'), JSON.stringify(ready));
        assert.equal(ready.pid, member.pid);
        assert.deepEqual(await listener.next(), ready, 'it is repeated');
        await untilLogged(member, /ready to serve client requests[^]*notifying init daemon/);
        await member.stop();
        let stopping = await listener.next();
        while (stopping.lines.includes('READY=1')) stopping = await listener.next();
        assert.ok(stopping.lines.includes('STOPPING=1'), JSON.stringify(stopping));
      } finally {
        await member.dispose();
      }
    });
  });

  for (const kind of ['path', 'abstract'] as const) {
    it(`a member needs no other program to reach an address of kind ${kind}`, async () => {
      await withListener(kind, async (listener, socket) => {
        const command = [
          'env',
          'PATH=',
          `NOTIFY_SOCKET=${socket}`,
          'WATCHDOG_USEC=800000',
        ] as const;
        const place = { address: '127.0.0.1', command };
        const member = await MemberProcess.start({ kind: 'etcd-ts', place });
        try {
          for (const awaited = new Set(['READY=1', 'WATCHDOG=1']); awaited.size > 0;) {
            const { lines, pid } = await listener.next();
            assert.equal(pid, member.pid);
            for (const line of lines) awaited.delete(line);
          }
        } finally {
          await member.dispose();
        }
      });
    });
  }

  it('without the addon, watchdog pings continue after signals to all processes, and after the relay is killed', {
    skip: lacks('systemd-notify'),
  }, async () => {
    await withListener('path', async (listener, socket) => {
      const variables = [`NOTIFY_SOCKET=${socket}`, 'WATCHDOG_USEC=800000'];
      const command = ['env', ...variables, `NODE_OPTIONS=--require=${WITHOUT_KOFFI}`] as const;
      const place = { address: '127.0.0.1', command };
      const member = await MemberProcess.start({
        kind: 'etcd-ts',
        place,
        flags: ['--auto-reload'],
      });
      const relay = (): number =>
        Number(execFileSync('pgrep', ['-P', String(member.pid), '-x', 'sh'], { encoding: 'utf8' }));
      const pings = async (): Promise<void> => {
        for (let seen = 0; seen < 5;)
          if ((await listener.next()).lines.includes('WATCHDOG=1')) seen++;
      };
      try {
        await pings();
        const first = relay();
        for (const signal of ['SIGHUP', ...IGNORED_SIGNALS]) {
          process.kill(first, signal);
          process.kill(member.pid, signal);
        }
        await pings();
        assert.equal(relay(), first);
        process.kill(first, 'SIGKILL');
        await until('a new relay', () => {
          const children = readFileSync(`/proc/${member.pid}/task/${member.pid}/children`, 'utf8');
          return children !== '' && Number(children) !== first;
        });
        await pings();
      } finally {
        await member.dispose();
      }
    });
  });

  it('a missing notify socket -> the member serves, and logs the failure', async () => {
    process.env['NOTIFY_SOCKET'] = join(tmpdir(), 'etcd-ts-no-such-socket');
    const member = await MemberProcess.start({ kind: 'etcd-ts' });
    delete process.env['NOTIFY_SOCKET'];
    try {
      await untilLogged(member, /failed to notify systemd for readiness.*No such file/);
    } finally {
      await member.dispose();
    }
  });
});
