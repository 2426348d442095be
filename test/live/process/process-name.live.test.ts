/** How `ps`, `pidof` and `pgrep` see a member. Needs no etcd. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { freePort, ownCommand, run, temporaryFolder } from '../../support/processes.ts';
import { comes } from '../../support/self-healing.ts';

describe('the name of the process', () => {
  for (const [calledAs, name] of [
    ['etcd', 'etcd'],
    ['etcd-ts', 'etcd-ts'],
    ['my-store', 'etcd-ts'],
  ] as const) {
    it(`called as ${calledAs} -> found as ${name}, with its flags`, async (t) => {
      const folder = temporaryFolder();
      const link = join(folder, calledAs);
      symlinkSync(ownCommand('etcd-ts').at(-1) ?? '', link);
      const url = `http://127.0.0.1:${await freePort()}`;
      const flags = [
        '--data-dir',
        join(folder, 'data'),
        `--listen-peer-urls=http://127.0.0.1:${await freePort()}`,
        `--listen-client-urls=${url}`,
        `--advertise-client-urls=${url}`,
      ];
      const member = spawn(link, flags, { stdio: 'ignore' });
      t.after(async () => {
        if (member.kill('SIGKILL')) await once(member, 'exit');
        rmSync(folder, { recursive: true });
      });
      await comes(/true/, () => fetch(`${url}/health`).then((page) => page.text(), String));

      const line = [name, ...flags].join(' ');
      const { stdout } = await run('ps', ['-ww', '-C', name, '-o', 'cmd', '--no-headers']);
      assert.ok(stdout.split(/ *\n/).includes(line), stdout);
      for (const [program, ...args] of [
        ['pidof', name],
        ['pgrep', '-f', `^${name} `],
      ] as const) {
        const pids = (await run(program, args)).stdout.split(/\s/);
        assert.ok(pids.includes(String(member.pid)), program);
      }
    });
  }
});
