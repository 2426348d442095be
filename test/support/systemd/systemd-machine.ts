/** A real systemd that runs units of ours in namespaces of its own, on this machine's network. */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { skipWithout } from '../prerequisites.ts';
import { type RunResult, run, temporaryFolder } from '../processes.ts';
import { ROOT } from '../project.ts';

const BOOT = join(ROOT, 'test', 'support', 'systemd', 'boot.sh');

/** Why no systemd can run here, or false. */
export function systemdSkipReason(): string | false {
  if (!existsSync('/lib/systemd/systemd')) return skipWithout('systemd', 'needs systemd');
  try {
    const mount = 'mount -t tmpfs tmpfs /sys/fs/cgroup';
    execFileSync('unshare', ['--cgroup', '--mount', '--pid', '--fork', 'sh', '-c', mount], {
      stdio: 'ignore',
    });
    return false;
  } catch {
    return skipWithout('systemd', 'needs root, and permission to mount in namespaces');
  }
}

/** Files by their path, with text; or `{ link }` with what a link points to. */
export type MachineFiles = Readonly<
  Record<string, string | { readonly link: string } | { readonly copy: string }>
>;

export class SystemdMachine {
  readonly #folder: string;
  readonly #process: ChildProcess;
  readonly #pid: string;

  private constructor(folder: string, process: ChildProcess, pid: string) {
    this.#folder = folder;
    this.#process = process;
    this.#pid = pid;
  }

  /** Boots with these files in /etc and /usr/local/bin; `etcd-ts` and a user `etcd` are there. */
  static async boot(files: MachineFiles): Promise<SystemdMachine> {
    const folder = temporaryFolder();
    for (const [path, content] of Object.entries(files)) {
      const target = join(folder, path);
      mkdirSync(dirname(target), { recursive: true });
      if (typeof content === 'string') writeFileSync(target, content);
      else if ('link' in content) symlinkSync(content.link, target);
      else cpSync(resolve(ROOT, content.copy), target, { dereference: true });
    }
    const child = spawn(BOOT, [folder, ROOT, process.execPath], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const [pid] = (await once(child.stdout, 'data')) as [Buffer];
    const machine = new SystemdMachine(folder, child, pid.toString().trim());
    while ((await machine.run('systemctl', 'is-system-running')).code !== 0) {
      await sleep(50);
    }
    return machine;
  }

  /** The options with which `nsenter` runs a command in this machine. */
  get entry(): string[] {
    return ['-t', this.#pid, '--mount', '--pid', '--cgroup'];
  }

  run(...command: readonly string[]): Promise<RunResult> {
    return run('nsenter', [...this.entry, ...command]);
  }

  /** What systemd knows of a unit. */
  async show(unit: string, property: string): Promise<string> {
    const { stdout } = await this.run('systemctl', 'show', '--value', '-p', property, unit);
    return stdout.trim();
  }

  /** Ends systemd and with it everything that it runs. */
  async dispose(): Promise<void> {
    const ended = once(this.#process, 'exit');
    process.kill(Number(this.#pid), 'SIGKILL');
    await ended;
    rmSync(this.#folder, { recursive: true });
  }
}
