/**
 * Installs the output of `npm pack` in an empty directory, and runs the `package.json` scripts that
 * start members. Needs the npm registry, for dependencies.
 */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { build } from 'rolldown';
import { networkSkipReason } from '../../support/faults/switched-network.ts';
import { INSTALL, runNode, USERS, useLibrary } from '../../support/package-user.ts';
import { freePort, type RunResult, run, temporaryFolder } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';
import { until } from '../../support/until.ts';

/** The bundles, the console and the docs take 3.7 MB. Much more means that something was packed by mistake. */
const PACKAGE_BYTES_MAX = 4_200_000;

interface Packed {
  readonly filename: string;
  readonly size: number;
  readonly files: readonly { readonly path: string }[];
}

async function place(): Promise<{ url: string; flags: string[] }> {
  const url = `http://127.0.0.1:${await freePort()}`;
  const flags = [
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=http://127.0.0.1:${await freePort()}`,
  ];
  return { url, flags };
}

/** The first response of a starting member to `/health`. */
async function health(url: string): Promise<unknown> {
  const response = await until(`a response from ${url}`, () =>
    fetch(`${url}/health`).catch(() => undefined),
  );
  return response.json();
}

const JESTS = ['jest@30.0.5', 'jest29@npm:jest@29.7.0'];

describe('the npm package', () => {
  const folder = temporaryFolder();
  let packed: Packed;

  /** In the folder, as somebody who never saw this checkout. */
  function npm(...args: readonly string[]): Promise<RunResult> {
    return run('npm', ['--prefix', folder, ...args], { timeoutMs: 300_000 });
  }

  before(async () => {
    // The `prepare` script would rebuild `dist` while other tests use it.
    const args = ['pack', ROOT, '--json', '--ignore-scripts', '--pack-destination', folder];
    const { stdout, stderr } = await run('npm', args, { timeoutMs: 120_000 });
    // npm 11 prints a list, and npm 12 an object by package name.
    const [first] = Object.values(JSON.parse(stdout) as Record<string, Packed>);
    packed = first ?? assert.fail(stderr);
  });

  after(() => rmSync(folder, { recursive: true }));

  it('contains only the runtime files, docs and contrib', () => {
    const known =
      /^((dist\/(bin|program|tools\/console)|tools\/commands)\/.*\.(js|d\.ts)|dist\/console\/[^/]*|(contrib|docs)\/.*|(dist\/(bin|program)\/|tools\/commands\/)?package\.json|.*\.md|examples\/grpc-client\.js|dist\/program\/NOTICES\.txt|LICENSE|exec\.cmd)$/;
    assert.deepEqual(
      packed.files.map(({ path }) => path).filter((path) => !known.test(path)),
      [],
    );
    assert.ok(packed.size < PACKAGE_BYTES_MAX, `${packed.size} bytes`);
    assert.equal(packed.size, statSync(join(folder, packed.filename)).size);
  });

  it('installs into an empty directory, and `npx etcd-ts` serves', async () => {
    const installed = await npm(...INSTALL, ...USERS, ...JESTS, join(folder, packed.filename));
    assert.equal(installed.code, 0, installed.stderr);
    assert.ok(!readdirSync(join(folder, 'node_modules')).includes('typescript'));
    assert.ok(!readdirSync(join(folder, 'node_modules')).includes('@aws-sdk'));
    const sdk = "require('./node_modules/etcd-ts/dist/program/aws-sdk.js')";
    await runNode(folder, '-e', `new (${sdk}.S3Client)({ region: 'a' })`);
    const version = await npm('exec', '--', 'etcdutl-ts', 'version');
    assert.match(version.stdout, /^etcdutl version: 3\.7/);

    const { url, flags } = await place();
    // A group of its own, as a shell makes for each command: Ctrl-C goes to all of it.
    const member = spawn('npx', ['etcd-ts', ...flags], {
      cwd: folder,
      detached: true,
      stdio: 'ignore',
    });
    const ended = once(member, 'exit');
    try {
      assert.deepEqual(await health(url), { health: 'true', reason: '' });
    } finally {
      process.kill(-(member.pid ?? assert.fail()), 'SIGINT');
      await ended;
    }
    assert.ok(readdirSync(folder).includes('default.etcd'));
  });

  it('provides the library to ES modules, CommonJS, Vitest and TypeScript', () =>
    useLibrary(folder));

  for (const runner of [
    'jest/bin/jest.js --json',
    'jest29/bin/jest.js --json',
    'vitest/vitest.mjs run --globals --pool=vmThreads --reporter=json',
  ]) {
    it(`passes the library's tests in the sandbox of ${runner}`, async () => {
      const output = { file: join(folder, 'suite.cjs'), format: 'cjs' } as const;
      await build({ input: join(ROOT, 'test/library/suite.ts'), platform: 'node', output });
      writeFileSync(
        join(folder, 'sandbox.test.js'),
        "require('./suite.cjs').librarySuite(require('etcd-ts'), it);",
      );
      const args = `node_modules/${runner} --testTimeout=60000 sandbox.test.js`.split(' ');
      const report = join(folder, `${runner.split('/')[0]}-report.json`);
      await runNode(folder, ...args, `--outputFile=${report}`);
      assert.ok(JSON.parse(readFileSync(report, 'utf8')).numPassedTests >= 7);
    });
  }
});

describe('scripts that start members', () => {
  it('a signal sent only to `npm start` also stops the member', async () => {
    const folder = temporaryFolder();
    const { url, flags } = await place();
    const data = `--data-dir=${join(folder, 'data')}`;
    const npm = spawn('npm', ['start', '--', data, ...flags], { cwd: ROOT, stdio: 'ignore' });
    const ended = once(npm, 'exit');
    assert.deepEqual(await health(url), { health: 'true', reason: '' });
    npm.kill('SIGTERM');
    await ended;
    await assert.rejects(fetch(`${url}/health`));
    rmSync(folder, { recursive: true });
  });

  it('`npm run cluster` exits like the first member that fails, and stops the others', {
    skip: networkSkipReason(),
  }, async () => {
    const folder = temporaryFolder();
    // Its ports are always the same: in a network of its own. What is left there ends with it, and shows before.
    const script = `
      ip link set lo up; cd ${folder}
      node ${join(ROOT, 'dist/tools/local-cluster.js')} & cluster=$!
      until grep -qs 'ready to serve' b.log; do sleep 0.1; done
      kill -9 $(pgrep -f '^etcd-ts .*=b.etcd')
      wait $cluster; echo "status $?"
      pgrep -a 'node|etcd-ts' || echo 'none left'`;
    const place = ['--net', '--pid', '--mount', '--fork', '--kill-child', '--mount-proc'];
    const options = { timeoutMs: 60_000 };
    const { stdout } = await run('unshare', [...place, 'bash', '-c', script], options);
    assert.match(stdout, /status 137\nnone left\n$/);
    rmSync(folder, { recursive: true });
  });

  it('a command that is run before the build reports the missing build', async () => {
    const folder = temporaryFolder();
    for (const path of ['package.json', 'tools/commands']) {
      cpSync(join(ROOT, path), join(folder, path), { recursive: true });
    }
    const { code, stderr } = await run('node', [join(folder, 'tools/commands/etcd-ts.js')]);
    assert.equal(code, 1);
    assert.equal(stderr, 'etcd-ts is not built yet: install it again without --ignore-scripts\n');
    rmSync(folder, { recursive: true });
  });
});
