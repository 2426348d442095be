/** The programs of `examples/` on a member. Needs the npm registry, for their packages. */

import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { MemberProcess, run, temporaryFolder } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';

const SHOWN: Readonly<Record<string, string>> = {
  registry: 'now: 10.0.0.1:80\nchanged: 10.0.0.1:80,10.0.0.2:80\nchanged: 10.0.0.2:80\nchanged: \n',
  election: 'ada leads\ngrace waits\ngrace leads\n',
  queue: 'alone: wash\ntogether: dry,fold,iron\n',
  configuration: 'colour is red\ncolour is now green\ncolour is now not set\n',
};

describe('examples', { concurrency: 2 }, () => {
  const folder = temporaryFolder();
  let member: MemberProcess;

  before(async () => {
    const isOurs = (path: string): boolean => !path.includes('node_modules');
    cpSync(join(ROOT, 'examples'), folder, { recursive: true, filter: isOurs });
    const options = ['--no-audit', '--no-fund', '--prefer-offline'];
    const install = run('npm', ['--prefix', folder, 'install', ...options], { timeoutMs: 120_000 });
    member = await MemberProcess.start({ kind: 'etcd-ts' });
    const { code, stderr } = await install;
    assert.equal(code, 0, stderr);
  });

  after(async () => {
    await member.dispose();
    rmSync(folder, { recursive: true });
  });

  it('examples/grpc-client.js runs and prints the expected output', async () => {
    const env = { ETCD_ENDPOINTS: member.endpoint };
    const { code, stdout, stderr } = await run(
      process.execPath,
      [join(ROOT, 'examples/grpc-client.js')],
      { env },
    );
    assert.equal(code, 0, stderr);
    assert.deepEqual(stdout.trimEnd().split('\n'), [
      'swapped: true, version: 2, value: hello again',
      'has its lease of 60 s: true',
      'PUT "hello", was ""',
      'PUT "hello again", was "hello"',
      'DELETE "", was "hello again"',
    ]);
  });

  for (const [name, shown] of Object.entries(SHOWN)) {
    it(name, async () => {
      const { code, stdout, stderr } = await run(
        'npm',
        ['--prefix', folder, 'run', '--silent', name],
        {
          env: { ETCD_ENDPOINTS: member.endpoint },
        },
      );
      assert.deepEqual([code, stdout], [0, shown], stderr);
    });
  }
});
