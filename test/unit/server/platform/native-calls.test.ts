import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { libcFunction } from '../../../../src/server/platform/libc.ts';
import { temporaryFolder } from '../../../support/processes.ts';
import { moduleUrl, ROOT } from '../../../support/project.ts';

const skip = libcFunction('int getpid()') === undefined && 'needs glibc and Koffi';
const module = (name: string) => JSON.stringify(moduleUrl(`src/server/platform/${name}`));

/** Runs a program whose thread runs `work`, and which runs `stop` 50 ms after the thread has begun. */
function run(t: TestContext, work: string, stop: string) {
  const directory = temporaryFolder();
  t.after(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'worker.mjs');
  writeFileSync(
    path,
    `import { writeSync } from 'node:fs';
     import { createRequire } from 'node:module';
     import { libcFunction } from ${module('libc')};
     import { guardNative } from ${module('native-calls')};
     import { reportLoaded, threadPort } from ${module('workers/thread-port')};
     const require = createRequire(import.meta.url);
     const say = (text) => writeSync(1, text);
     const usleep = libcFunction('int usleep(unsigned int)');
     threadPort().postMessage('begun');
     ${work}`,
  );
  const program = `
    import { stopThread } from ${module('native-calls')};
    import { startThread } from ${module('workers/thread-start')};
    import { WorkerScript } from ${module('workers/worker-script')};
    const script = new WorkerScript(new URL(${JSON.stringify(pathToFileURL(path))}));
    const ownListeners = process.listeners('exit');
    const added = () => process.listeners('exit').filter((one) => !ownListeners.includes(one)).length;
    const aborted = new AbortController();
    const onMessage = () => setTimeout(async () => { ${stop}; }, 50);
    const plan = { name: 'test', youngGenerationMb: 1 };
    const started = startThread(script, plan, { onMessage, signal: aborted.signal });
    started.catch(() => undefined);
    process.on('worker', (worker) => worker.on('error', console.error));`;
  const args = ['--input-type=module', '-e', program];
  const { status, signal, stdout, stderr } = spawnSync(process.execPath, args, { timeout: 30_000 });
  assert.deepEqual([status, signal, String(stderr)], [0, null, '']);
  assert.match(String(stdout), /^(\(\))*$/, 'each call must have returned');
}

const WORK = {
  'declares functions': 'for (let n = 0; ; n++) libcFunction(`int abs(int a${n})`)',
  'loads an addon': `const addon = Object.keys(require.cache).find((name) => name.endsWith('.node'));
    for (;;) process.dlopen({ exports: {} }, addon)`,
  'is in a call': 'for (;;) guardNative(() => [say("("), usleep(200_000), say(")")])()',
  'has a call in the pool':
    'say("("); usleep.async(200_000, () => say(")")); setInterval(() => {}, 9)',
};

for (const [name, work] of Object.entries(WORK)) {
  it(`a thread that ${name} is stopped -> the process survives`, { skip }, (t) =>
    run(t, `reportLoaded(); ${work}`, 'await stopThread(await started)'),
  );
  it(`the start of a thread that ${name} is aborted -> the process survives`, { skip }, (t) =>
    run(t, work, 'aborted.abort()'),
  );
  for (const exit of ['process.exit(0)', '(await started).unref()'])
    it(`${exit} while a thread ${name} -> the exit code is kept`, { skip }, (t) =>
      run(t, `reportLoaded(); ${work}`, exit),
    );
}

it('the exit listener is removed with the last thread', { skip }, (t) =>
  run(
    t,
    'reportLoaded(); setInterval(() => {}, 9)',
    `const threads = [await started, await startThread(script, plan)];
     const counts = [added()];
     for (const thread of threads) {
       await stopThread(thread);
       counts.push(added());
     }
     if (counts.join() !== '1,1,0') console.error(counts)`,
  ),
);

it('only native-calls.ts terminates a thread', () => {
  const root = pathToFileURL(`${ROOT}/src/`);
  const callers = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter(
    (path) =>
      path.endsWith('.ts') &&
      /(?<!#socket)\.terminate\(/.test(readFileSync(new URL(path, root), 'utf8')),
  );
  assert.deepEqual(callers, [join('server', 'platform', 'native-calls.ts')]);
});
