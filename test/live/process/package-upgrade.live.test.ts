/** An upgrade removes the installed files while a start waits. `confined.live.test.ts` covers a running member. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { freePort, MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';
import { comes, page } from '../../support/self-healing.ts';

/** Copies the built package into `folder`, and launches the server from there. */
async function launchCopy(t: TestContext, folder: string, flags: string[]): Promise<MemberProcess> {
  const installed = join(folder, 'package');
  const filter = (path: string): boolean => !path.endsWith('.map');
  for (const path of ['package.json', 'dist/bin', 'dist/program', 'dist/console'])
    cpSync(join(ROOT, path), join(installed, path), { recursive: true, filter });
  symlinkSync(join(ROOT, 'node_modules'), join(installed, 'node_modules'));
  const command = [process.execPath, join(installed, 'dist/bin/etcd-ts.js')];
  const member = await MemberProcess.launch({ kind: 'etcd-ts', command, folder, flags });
  t.after(() => member.dispose());
  return member;
}

describe('the package is removed while a start waits', () => {
  it('for its root password -> the member serves clients and the console', async (t) => {
    const folder = temporaryFolder();
    const pipe = join(folder, 'pipe');
    execFileSync('mkfifo', [pipe]);
    const metrics = { endpoint: `127.0.0.1:${await freePort()}` };
    const consoleUrl = `http://127.0.0.1:${await freePort()}`;
    const member = await launchCopy(t, folder, [
      `--root-password-file=${pipe}`,
      `--listen-metrics-urls=http://${metrics.endpoint}`,
      `--listen-console-urls=${consoleUrl}`,
      '--bcrypt-cost=4',
    ]);
    await comes(/^200/, () => page(metrics, '/readyz/linearizable_read'));
    rmSync(join(folder, 'package'), { recursive: true });
    await writeFile(pipe, 'secret');
    await member.untilServing();
    const served = await fetch(consoleUrl).then((response) => response.text());
    assert.equal(served, readFileSync(join(ROOT, 'dist/console/index.html'), 'utf8'));
  });

  it('for discovery, whose cluster is full -> the process becomes a proxy', async (t) => {
    const folder = temporaryFolder();
    const other = { key: '/token/1', value: `other=http://127.0.0.1:${await freePort()}` };
    const program = join(folder, 'package/dist/program');
    const removed: string[] = [];
    const service = createServer((_request, response) => {
      // Only the proxy's code, since the WAL thread may still be loading its own.
      removed.push(...readdirSync(program).filter((name) => name.startsWith('v2-proxy-server')));
      for (const name of removed) rmSync(join(program, name), { force: true });
      response.end(JSON.stringify({ node: { value: '1', nodes: [other] } }));
    });
    const port = await freePort();
    await once(service.listen(port, '127.0.0.1'), 'listening');
    t.after(() => service.close().closeAllConnections());
    const member = await launchCopy(t, folder, [
      '--initial-cluster=',
      `--discovery=http://127.0.0.1:${port}/token`,
      '--discovery-fallback=proxy',
    ]);
    await comes(/ready to proxy client requests/, () => member.log);
    assert.notEqual(removed.length, 0);
  });
});
