/** systemd notifications, received on a datagram socket with sender credentials. Needs python3. */
import assert from 'node:assert/strict';
import { type ChildProcessByStdio, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { untilLogged } from '../../support/member-log.ts';
import { MemberProcess } from '../../support/processes.ts';

const WITHOUT_KOFFI = fileURLToPath(new URL('without-koffi.cjs', import.meta.url));

const LISTENER = `
import json, socket, struct, sys
address = sys.argv[1]
receiver = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
receiver.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
receiver.bind("\\0" + address[1:] if address[0] == "@" else address)
print(json.dumps("listening"), flush=True)
while True:
    data, extra, _, _ = receiver.recvmsg(4096, 1024)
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

describe('systemd readiness', { skip: lacks('python3') }, () => {
  it('a member notifies systemd when it is ready and when it stops', async () => {
    await withListener('path', async (listener, socket) => {
      process.env['NOTIFY_SOCKET'] = socket;
      const member = await MemberProcess.start({ kind: 'etcd-ts' });
      delete process.env['NOTIFY_SOCKET'];
      try {
        const ready = await listener.next();
        assert.ok(ready.lines.includes('READY=1'), JSON.stringify(ready));
        assert.equal(ready.pid, member.pid);
        await untilLogged(member, /ready to serve client requests[^]*notifying init daemon/);
        await member.stop();
        const stopping = await listener.next();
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

  it('without the addon -> the member serves, and its log names the remedy', async (t) => {
    const command = [
      'env',
      'NOTIFY_SOCKET=@none',
      `NODE_OPTIONS=--require=${WITHOUT_KOFFI}`,
    ] as const;
    const place = { address: '127.0.0.1', command };
    const member = await MemberProcess.start({ kind: 'etcd-ts', place });
    t.after(() => member.dispose());
    await untilLogged(member, /failed to notify systemd for readiness.*--omit=optional/);
  });

  it('a missing notify socket -> the member serves, and logs the failure', async () => {
    process.env['NOTIFY_SOCKET'] = join(tmpdir(), 'etcd-ts-no-such-socket');
    const member = await MemberProcess.start({ kind: 'etcd-ts' });
    delete process.env['NOTIFY_SOCKET'];
    try {
      await untilLogged(member, /failed to notify systemd for readiness.*no such file/);
    } finally {
      await member.dispose();
    }
  });
});
