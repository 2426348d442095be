import assert from 'node:assert/strict';
import { once } from 'node:events';
import { getPriority } from 'node:os';
import { it } from 'node:test';
import { Worker } from 'node:worker_threads';
import { moduleUrl } from '../../../../support/project.ts';

const MODULE = moduleUrl('src/server/platform/workers/thread-priority');

it('thread priority: increments add up to at most 19, in the calling thread alone', async () => {
  const before = getPriority();
  const source = `import(${JSON.stringify(MODULE.href)}).then(({ lowerThreadPriority }) => {
    const after = (increment) => (lowerThreadPriority(increment), require('node:os').getPriority());
    require('node:worker_threads').parentPort.postMessage([2, 1, 0, 40].map(after));
  });`;
  const [seen] = await once(new Worker(source, { eval: true, env: {} }), 'message');
  const added = process.platform === 'linux' ? [2, 3, 3, 40] : [0, 0, 0, 0];
  assert.deepEqual(
    seen,
    added.map((sum) => Math.min(before + sum, 19)),
  );
  assert.equal(getPriority(), before);
});

it('thread priority: in a systemd unit, it stays unless the system call filter is known to be harmless', async () => {
  const source = `const { parentPort, workerData } = require('node:worker_threads');
  const fs = require('node:fs');
  import(${JSON.stringify(MODULE.href)}).then(({ lowerThreadPriority }) => {
    let calls = 0;
    require('node:os').setPriority = () => calls++;
    fs.readFileSync = () => 'Seccomp:\\t' + workerData + '\\n';
    require('node:module').syncBuiltinESMExports();
    lowerThreadPriority(1);
    parentPort.postMessage(calls);
  });`;
  const calls = async (seccomp: number, env: Record<string, string>): Promise<unknown> =>
    (await once(new Worker(source, { eval: true, env, workerData: seccomp }), 'message'))[0];
  const unit = { INVOCATION_ID: '1f' };
  const lowered = process.platform === 'linux' ? 1 : 0;
  assert.equal(await calls(2, unit), 0);
  assert.equal(await calls(2, { ...unit, ETCDTS_SETPRIORITY_ALLOWED: '1' }), lowered);
  assert.equal(await calls(2, { ...unit, ETCDTS_SETPRIORITY_ALLOWED: '0' }), 0);
  assert.equal(await calls(0, unit), lowered);
  assert.equal(await calls(2, {}), lowered);
});
