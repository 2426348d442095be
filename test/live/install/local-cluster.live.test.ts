/** The failures of `npm run cluster` that come before any member binds its fixed ports. */

import assert from 'node:assert/strict';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { run, temporaryFolder } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';

function runIn(cwd: string) {
  const command = [process.execPath, join(ROOT, 'dist/tools/local-cluster.js'), '--no-such-flag'];
  return run('sh', ['-c', 'cd "$0" && exec "$@"', cwd, ...command]);
}

it('npm run cluster: shows the error for an invalid flag, not the usage text', async (t) => {
  const cwd = temporaryFolder();
  t.after(() => rmSync(cwd, { recursive: true }));
  const { code, stderr } = await runIn(cwd);
  assert.equal(code, 2);
  assert.match(stderr, /flag provided but not defined: -no-such-flag/);
});

it('npm run cluster: starts no member unless it can open all logs', async (t) => {
  const cwd = temporaryFolder();
  t.after(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, 'c.log'));
  const { code, stdout } = await runIn(cwd);
  assert.deepEqual({ code, stdout }, { code: 1, stdout: '' });
});
