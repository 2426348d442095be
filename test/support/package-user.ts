/** Uses the installed npm package, as a project that depends on it does. */

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './processes.ts';
import { ROOT } from './project.ts';

/** What users install beside the package. */
export const USERS = ['etcd3@1.1.2', 'vitest@5.1.2'];
export const INSTALL = ['install', '--no-audit', '--no-fund', '--prefer-offline'];

const COMMON_JS = `const { startEtcd } = require('etcd-ts');
const { Etcd3 } = require('etcd3');
startEtcd().then(async (etcd) => {
  const client = new Etcd3({ hosts: etcd.endpoints });
  await client.put('k').value('from CommonJS');
  console.log(await client.get('k'));
  client.close();
  await etcd.stop();
});`;

const TYPED = `import { type EtcdMember, startCluster, startEtcd } from 'etcd-ts';
export async function use(): Promise<EtcdMember> {
  await using _one = await startEtcd({ maxTxnOps: 1, initialClusterState: 'new', cipherSuites: ['a'] });
  // @ts-expect-error a duration has a unit
  await startEtcd({ scrubInterval: 5 });
  // @ts-expect-error each member has its own directory
  return (await startCluster(3, { dataDir: 'x' })).leader();
}`;

export async function runNode(folder: string, ...args: string[]): Promise<string> {
  // Without the variable by which Node's test runner recognizes its own child processes.
  const command = ['-C', folder, '-u', 'NODE_TEST_CONTEXT', process.execPath, ...args];
  const { code, stdout, stderr } = await run('env', command, { timeoutMs: 240_000 });
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}

/** Uses the library that is installed in `folder`: as its guide does, from CommonJS, and with types. */
export async function useLibrary(folder: string): Promise<void> {
  const guide = readFileSync(join(ROOT, 'docs/library.md'), 'utf8');
  const files = { 'user.cjs': COMMON_JS, 'typed.mts': TYPED, 'typed.cts': TYPED };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  for (const [, text = '', name = ''] of guide.matchAll(/```[jt]s\n(\/\/ (\S+),[^]*?)```/g))
    writeFileSync(join(folder, name), text);
  const node = (...args: string[]) => runNode(folder, ...args);
  assert.equal(await node('user.cjs'), 'from CommonJS\n');
  assert.match(await node('--test', '--test-reporter=tap', 'failover.test.mjs'), /^# pass 1$/m);
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--testTimeout=60000', '--no-color'];
  assert.match(await node(...vitest, 'greeting.test.ts'), /Tests +1 passed/);
  const compiler = join(ROOT, 'node_modules/typescript/bin/tsc');
  await node(compiler, '--noEmit', '--strict', '--module', 'nodenext', 'typed.mts', 'typed.cts');
}
