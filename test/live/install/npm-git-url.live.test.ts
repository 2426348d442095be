// run: long

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { it } from 'node:test';
import { INSTALL, USERS, useLibrary } from '../../support/package-user.ts';
import { run, temporaryFolder } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';

it('the npm package works when installed from a git URL', async (t) => {
  const folder = temporaryFolder();
  t.after(() => rmSync(folder, { recursive: true }));
  const args = ['--prefix', folder, ...INSTALL, ...USERS, '--allow-git=all', `git+file://${ROOT}`];
  const installed = await run('npm', args, { timeoutMs: 600_000 });
  assert.equal(installed.code, 0, installed.stderr);
  await useLibrary(folder);
});
