import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { WorkerScript } from '../../../../src/server/platform/worker-script.ts';
import { temporaryFolder } from '../../../support/processes.ts';

const SOURCE = "require('node:worker_threads').parentPort.postMessage('ran');";

function install(t: TestContext) {
  const directory = temporaryFolder();
  t.after(() => rmSync(directory, { recursive: true }));
  const [path, dependency] = [join(directory, 'worker.cjs'), join(directory, 'package.json')];
  writeFileSync(path, SOURCE);
  writeFileSync(dependency, '{}');
  return { path, dependency, script: new WorkerScript(pathToFileURL(path), [dependency]) };
}

describe('worker script', () => {
  it('the worker starts after its script is reinstalled with the same content', async (t) => {
    const { path, script } = install(t);
    rmSync(path);
    writeFileSync(path, SOURCE);
    assert.deepEqual(await once(await script.start({}), 'message'), ['ran']);
  });

  it('the script or a dependency replaced or removed -> not started; the error names the file', async (t) => {
    for (const which of ['path', 'dependency'] as const) {
      const { script, [which]: path } = install(t);
      writeFileSync(path, '1');
      assert.throws(() => script.startSync({}), { path });
      await assert.rejects(script.start({}), { path });
      rmSync(path);
      assert.throws(() => script.startSync({}), { path });
      await assert.rejects(script.start({}), { path });
    }
  });
});
