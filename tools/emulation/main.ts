/** `npm run test:emulated [windows] [arm64]`: the tests of `test/library`, under Wine and under QEMU. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { installFor, QEMU } from './targets.ts';

const TESTS = ['--test-reporter=spec', 'dist/test/library/library.test.js'];
const TIMEOUT_MS = 20 * 60_000;

function run([command = '', ...args]: readonly string[], cwd: string, env = {}): boolean {
  const options = { cwd, env: { ...process.env, ...env }, timeout: TIMEOUT_MS };
  const { status, error } = spawnSync(command, args, { ...options, stdio: 'inherit' });
  if (error !== undefined) throw error;
  return status === 0;
}

function testWindows(directory: string): boolean {
  const WINEPATH = dirname(installFor('windows', directory));
  const env = { WINEPATH, WINEPREFIX: join(directory, 'wine'), WINEDEBUG: '-all' };
  run(['wine', 'winecfg', '-v', 'win10'], directory, env);
  // Node cannot write to the standard streams that Wine inherits.
  const passed = [TESTS, ['dist/test/library/npm-start.test.js']].map((args) =>
    run(['wine', 'cmd', '/c', `node ${args.join(' ')} <NUL >>output 2>&1`], directory, env),
  );
  run(['wineserver', '-k'], directory, env);
  console.log(readFileSync(join(directory, 'output'), 'utf8'));
  return passed.every(Boolean);
}

const PLATFORMS = new Map([
  ['windows', testWindows],
  [
    'arm64',
    (directory: string) => run([...QEMU, installFor('arm64', directory), ...TESTS], directory),
  ],
]);

for (const name of process.argv.length > 2 ? process.argv.slice(2) : PLATFORMS.keys()) {
  const test = PLATFORMS.get(name);
  if (test === undefined) throw new Error(`unknown platform ${name}: expected windows or arm64`);
  console.log(`--- ${name}`);
  const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-emulated-'));
  try {
    if (!test(directory)) process.exitCode = 1;
  } finally {
    rmSync(directory, { recursive: true, maxRetries: 5 });
  }
}
