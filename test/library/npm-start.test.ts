/** The script of `npm start`, in the shell that npm uses on this platform. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';

it('`npm start` serves clients, and starts again after it was killed', {
  timeout: 300_000,
}, async () => {
  const { start } = JSON.parse(readFileSync('package.json', 'utf8')).scripts;
  const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-test-'));
  // On Windows the child process is the shell, not the member.
  const preload = join(directory, 'pid.cjs');
  writeFileSync(preload, "console.error('pid', process.pid)");
  const env = {
    ...process.env,
    NODE_OPTIONS: `--require ${JSON.stringify(preload)}`,
    ETCD_DATA_DIR: join(directory, 'data'),
    ETCD_LISTEN_CLIENT_URLS: 'http://127.0.0.1:0',
    ETCD_LISTEN_PEER_URLS: 'http://127.0.0.1:0',
    ETCD_ADVERTISE_CLIENT_URLS: 'http://127.0.0.1:2379',
  };
  for (const isInitialized of [false, true]) {
    const shell = spawn(start, { shell: true, env });
    let log = '';
    const collect = (chunk: Buffer): void => {
      log += chunk.toString();
      if (!log.includes('ready to serve client requests')) return;
      shell.stderr.off('data', collect);
      process.kill(Number(/pid (\d+)/.exec(log)?.[1]), 'SIGKILL');
    };
    shell.stderr.on('data', collect);
    await once(shell, 'close');
    assert.match(log, new RegExp(`"member-initialized":${isInitialized}.*ready to serve`, 's'));
  }
  rmSync(directory, { recursive: true });
});
