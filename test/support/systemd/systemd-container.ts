/** A whole Debian with systemd and its journal, in a container without a network. */

import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { type RunResult, realTool, run } from '../processes.ts';
import { ROOT } from '../project.ts';
import { until } from '../until.ts';

const TIMEOUT_MS = 120_000;

/** In its cgroup namespace, systemd sees and changes only the container's own cgroup. */
const BOOT = `set -e
  groups=/sys/fs/cgroup
  if [ -d $groups/systemd ]; then groups=$groups/systemd; fi
  mount -o remount,bind,rw $groups
  ln -s /opt/etcd-ts/tools/commands/etcd-ts.js /usr/local/bin/etcd-ts
  ln -s /opt/etcd-ts/tools/commands/etcdutl-ts.js /usr/local/bin/etcdutl-ts
  ln -s /opt/etcd/etcdctl /usr/local/bin/etcdctl
  exec /lib/systemd/systemd --unit=multi-user.target`;

export class SystemdContainer {
  readonly #id: string;

  private constructor(id: string) {
    this.#id = id;
  }

  /** `image` has systemd and Node.js. The checkout is in /opt/etcd-ts, and etcd in /opt/etcd. */
  static async boot(image: string): Promise<SystemdContainer> {
    const etcd = dirname(realTool('etcd') ?? assert.fail('needs etcd'));
    const options = [
      '--network=none',
      '--cgroupns=private',
      '--cap-add=SYS_ADMIN',
      '--env=container=docker',
      '--tmpfs=/run',
      `--volume=${ROOT}:/opt/etcd-ts:ro`,
      `--volume=${etcd}:/opt/etcd:ro`,
    ];
    const args = ['run', '--detach', ...options, image, 'sh', '-c', BOOT];
    const { code, stdout, stderr } = await run('docker', args, { timeoutMs: TIMEOUT_MS });
    assert.equal(code, 0, stderr);
    return new SystemdContainer(stdout.trim());
  }

  async untilBooted(): Promise<void> {
    await until('systemd', async () =>
      /running|degraded/.test((await this.attempt('systemctl is-system-running')).stdout),
    );
  }

  /** Runs shell commands as root in the checkout, up to the first that fails. */
  attempt(script: string): Promise<RunResult> {
    const args = ['exec', '--workdir=/opt/etcd-ts', this.#id, 'bash', '-ec', script];
    return run('docker', args, { timeoutMs: TIMEOUT_MS });
  }

  /** The output of commands that must succeed. */
  async sh(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(script);
    if (code !== 0) {
      const { stdout: journal } = await this.attempt('journalctl -n 12 -o cat');
      assert.fail(`${script}\n${stdout}${stderr}${journal}`);
    }
    return stdout.trim();
  }

  async dispose(): Promise<void> {
    await run('docker', ['rm', '--force', this.#id], { timeoutMs: TIMEOUT_MS });
  }
}
