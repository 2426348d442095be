import assert from 'node:assert/strict';
import { once } from 'node:events';
import { getPriority } from 'node:os';
import { it } from 'node:test';
import { Worker } from 'node:worker_threads';

const MODULE = new URL('../../../../src/server/platform/thread-priority.js', import.meta.url);

it('thread priority: increments add up to at most 19, in the calling thread alone', async () => {
  const before = getPriority();
  const source = `import(${JSON.stringify(MODULE.href)}).then(({ lowerThreadPriority }) => {
    const after = (increment) => (lowerThreadPriority(increment), require('node:os').getPriority());
    require('node:worker_threads').parentPort.postMessage([2, 1, 0, 40].map(after));
  });`;
  const [seen] = await once(new Worker(source, { eval: true }), 'message');
  const added = process.platform === 'linux' ? [2, 3, 3, 40] : [0, 0, 0, 0];
  assert.deepEqual(
    seen,
    added.map((sum) => Math.min(before + sum, 19)),
  );
  assert.equal(getPriority(), before);
});
