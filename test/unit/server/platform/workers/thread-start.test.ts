import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { reservationObstacle } from '../../../../../src/server/platform/memory/reservable-memory.ts';
import { THREAD_LOADED } from '../../../../../src/server/platform/workers/thread-port.ts';
import {
  startRequiredThread,
  startThread,
} from '../../../../../src/server/platform/workers/thread-start.ts';
import { WorkerScript } from '../../../../../src/server/platform/workers/worker-script.ts';
import { temporaryFolder } from '../../../../support/processes.ts';
import { moduleUrl } from '../../../../support/project.ts';

const SOURCE = `const { parentPort } = require('node:worker_threads');
  parentPort.once('message', () => parentPort.postMessage('ran'));
  parentPort.postMessage(${JSON.stringify(THREAD_LOADED)});`;
const PLAN = { name: 'test', youngGenerationMb: 1 };
const MIB = 1024 * 1024;

function install(t: TestContext, source = SOURCE) {
  const directory = temporaryFolder();
  t.after(() => rmSync(directory, { recursive: true }));
  const [path, dependency] = [join(directory, 'worker.cjs'), join(directory, 'package.json')];
  writeFileSync(path, source);
  writeFileSync(dependency, '{}');
  return { path, dependency, script: new WorkerScript(pathToFileURL(path), [dependency]) };
}

describe('startThread', () => {
  it('the thread starts after its script is reinstalled with the same content', async (t) => {
    const { path, script } = install(t);
    rmSync(path);
    writeFileSync(path, SOURCE);
    const messages: unknown[] = [];
    const cause = await new Promise((onExit, reject) => {
      const onMessage = (message: unknown) => messages.push(message);
      startThread(script, PLAN, { onMessage, onExit }).then(
        (worker) => worker.postMessage(0),
        reject,
      );
    });
    assert.deepEqual(messages, ['ran']);
    assert.match(String(cause), /exited with code 0/);
  });

  it('the script or a dependency replaced or removed -> not started; the error names the file', async (t) => {
    for (const which of ['path', 'dependency'] as const) {
      const { script, [which]: path } = install(t);
      for (const change of [() => writeFileSync(path, '1'), () => rmSync(path)]) {
        change();
        assert.throws(() => startRequiredThread(script, PLAN), { path });
        await assert.rejects(startThread(script, PLAN), { message: new RegExp(path) });
      }
    }
  });

  for (const [name, source, message] of [
    ['throws', "throw new Error('on purpose')", /the test thread: on purpose/],
    ['exits', 'process.exit(7)', /exited with code 7/],
    ['is replaced', `require('node:fs').writeFileSync(__filename, '');${SOURCE}`, /has changed/],
  ] as const) {
    it(`the script ${name} while it loads -> ThreadStartError, and no exit is reported`, async (t) => {
      const onExit = t.mock.fn();
      const started = startThread(install(t, source).script, PLAN, { onExit });
      await assert.rejects(started, { name: 'ThreadStartError', message });
      assert.equal(onExit.mock.callCount(), 0);
    });
  }

  it('a thread that hangs while it loads is terminated by the signal', async (t) => {
    const { script } = install(
      t,
      "require('node:worker_threads').parentPort.postMessage(1); for (;;);",
    );
    const aborted = new AbortController();
    const listeners = { onMessage: () => aborted.abort(), signal: aborted.signal };
    await assert.rejects(startThread(script, PLAN, listeners), { name: 'ThreadStartError' });
  });

  for (const [option, field, limit, enough, scarce] of [
    ['--as', 'VmSize', 'ulimit -v', 700, 300],
    ['--data', 'VmData', 'ulimit -d', 400, 30],
  ]) {
    it(`${limit} -> a thread starts with ${enough} MiB left, and the process survives with ${scarce}`, (t) => {
      const module = (name: string) =>
        JSON.stringify(moduleUrl(`src/server/platform/workers/${name}`));
      const program = `
        import { execFileSync } from 'node:child_process';
        import { readFileSync } from 'node:fs';
        import { startThread } from ${module('thread-start')};
        import { WorkerScript } from ${module('worker-script')};
        const script = new WorkerScript(new URL(${JSON.stringify(pathToFileURL(install(t).path))}));
        for (const left of [${enough}, ${scarce}]) {
          const used = /${field}:\\s*(\\d+)/.exec(readFileSync('/proc/self/status', 'latin1'))[1] * 1024;
          execFileSync('prlimit', ['--pid', process.pid, '${option}=' + (used + left * ${MIB}) + ':']);
          console.log(await startThread(script, ${JSON.stringify(PLAN)}).then(
            (worker) => worker.terminate().then(() => 'started'), String));
        }`;
      const output = execFileSync(process.execPath, ['--input-type=module', '-e', program]);
      assert.match(
        String(output),
        new RegExp(`^started\nThreadStartError: .* but ${limit} leaves`),
      );
    });
  }
});

describe('reservationObstacle', () => {
  const read = (overcommit: string) => (path: string) =>
    ({
      '/proc/sys/vm/overcommit_memory': `${overcommit}\n`,
      '/proc/meminfo': 'CommitLimit:     307200 kB\nCommitted_AS:    1024 kB\n',
    })[path] ?? '';

  it("counts the system's reservations only under strict overcommit", () => {
    assert.equal(reservationObstacle(1, read('2')), undefined);
    assert.match(String(reservationObstacle(2, read('2'))), /vm.overcommit_memory=2 leaves/);
    assert.equal(reservationObstacle(2, read('0')), undefined);
  });
});
