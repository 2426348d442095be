/** What a process of ours shows of its passwords and its memory. Needs no etcd. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  ETCD_TS,
  freePort,
  MemberProcess,
  ownCommand,
  run,
  temporaryFolder,
} from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';
import { comes, page, utl } from '../../support/self-healing.ts';

const SECRET = /hunter|horse/;
const LOGIN = 'ann@corp:hunter,horse@2';
const [PROGRAM, ...SCRIPT] = ownCommand('etcd-ts');

describe('passwords', () => {
  it('of a member: not in the log, the pages, the process list or the dry run', async (t) => {
    const closed = `127.0.0.1:${await freePort()}`;
    for (const flags of [
      ['--discovery-password', 'hunter horse'],
      [`--discovery-proxy=${LOGIN}@${closed}`],
    ]) {
      const given = [
        ...flags,
        '--enable-pprof',
        `--advertise-client-urls=http://ann:hunter@${closed}`,
      ];
      const member = await MemberProcess.start({ kind: 'etcd-ts', flags: given });
      t.after(() => member.dispose());
      const dry = await run(PROGRAM, [
        ...SCRIPT,
        'dry-run',
        `--data-dir=${member.dataDir}`,
        ...given,
      ]);
      const shown = [
        await page(member, '/debug/vars'),
        await page(member, '/debug/pprof/cmdline'),
        readFileSync(`/proc/${member.pid}/cmdline`, 'utf8'),
        member.log,
      ];
      for (const text of shown) assert.match(text, /ann:xxxxx@/);
      assert.doesNotMatch(shown.join() + dry.stdout, SECRET);
    }
  });

  it('shorter than their replacement: not in a process list without room to spare, as for the executable', async () => {
    const module = JSON.stringify(join(ROOT, 'dist/src/server/platform/process-name.js'));
    const script = `
      const line = () => fs.readFileSync('/proc/self/cmdline', 'utf8');
      const login = process.argv.at(-1);
      process.argv = ['', 'etcdutl', login, 'x'.repeat(line().length - login.length - 10)];
      import(${module}).then(({ nameProcess }) => (nameProcess('etcdutl'), console.log(line())));`;
    const { stdout } = await run(process.execPath, ['--eval', script, '--', '--user=root:pw']);
    assert.match(stdout, /^etcdutl --user=root:xxxxx /);
  });

  it('in the errors of a member, a proxy and etcdutl-ts', async (t) => {
    const folder = temporaryFolder();
    t.after(() => rmSync(folder, { recursive: true }));
    const url = `http://${LOGIN}@127.0.0.1:${await freePort()}`;
    const member = [
      `--data-dir=${folder}/data`,
      `--listen-peer-urls=http://127.0.0.1:${await freePort()}`,
      `--listen-client-urls=http://127.0.0.1:${await freePort()}`,
      '--advertise-client-urls=http://127.0.0.1:1',
    ];
    for (const args of [
      [...member, `--initial-cluster=default=${url}`],
      ['dry-run', ...member, `--initial-cluster=default=${url}`],
      [...member, `--listen-metrics-urls=${url}/path`],
      ['grpc-proxy', 'start', `--metrics-addr=${url}/path`],
      ['gateway', 'start', `--endpoints=${url}`],
    ]) {
      const { code, stdout, stderr } = await run(PROGRAM, [...SCRIPT, ...args]);
      assert.ok(code > 0, args.join());
      assert.doesNotMatch(stdout + stderr, SECRET);
    }
    const failed = await utl('usage', `--endpoints=${url}`, '--dial-timeout=100ms');
    assert.match(failed, /^[1-9]/);
    assert.doesNotMatch(failed, SECRET);
  });

  it("the library shows none of its host's arguments, and leaves its core files alone", async () => {
    const library = JSON.stringify(join(ROOT, 'dist/program/library.js'));
    const script = `
      const own = () => ['limits', 'coredump_filter'].map((name) => fs.readFileSync('/proc/self/' + name)).join();
      const before = own();
      require(${library}).startEtcd().then(async (etcd) => {
        console.log(own() === before, await (await fetch(etcd.endpoints[0] + '/debug/vars')).text());
        await etcd.stop();
      });`;
    const { stdout } = await run(process.execPath, ['--eval', script, '--', '--api-key=hunter']);
    assert.match(stdout, /^true .*"cmdline"/s);
    assert.doesNotMatch(stdout, SECRET);
  });
});

const isInWorkingDirectory = /^core[^/]*$/.test(
  readFileSync('/proc/sys/kernel/core_pattern', 'utf8'),
);

describe('core files', {
  skip: !isInWorkingDirectory && 'this kernel sends them elsewhere',
}, () => {
  /** Kills a command with `signal` once `isReady`, and returns the sizes of its core files. */
  async function crash(
    t: TestContext,
    line: readonly string[],
    signal: NodeJS.Signals,
    isReady?: Promise<unknown>,
  ): Promise<number[]> {
    const cwd = temporaryFolder();
    t.after(() => rmSync(cwd, { recursive: true }));
    const child = spawn('sh', ['-c', 'ulimit -c unlimited && exec "$@"', 'sh', ...line], { cwd });
    t.after(() => child.kill('SIGKILL'));
    let log = '';
    child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
    await (isReady ?? comes(/ready to/, () => log));
    child.kill(signal);
    await once(child, 'exit');
    const cores = readdirSync(cwd).filter((name) => name.startsWith('core'));
    return cores.map((name) => statSync(join(cwd, name)).size);
  }

  const gateway = async (): Promise<string[]> => [
    'gateway',
    'start',
    `--listen-addr=127.0.0.1:${await freePort()}`,
    `--endpoints=127.0.0.1:${await freePort()}`,
  ];

  it('a member, the gateway and etcdutl-ts write none', async (t) => {
    const url = `http://127.0.0.1:${await freePort()}`;
    const member = [
      `--listen-peer-urls=http://127.0.0.1:${await freePort()}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
    ];
    assert.deepEqual(await crash(t, [PROGRAM, ...SCRIPT, ...member], 'SIGABRT'), []);
    assert.deepEqual(await crash(t, [PROGRAM, ...SCRIPT, ...(await gateway())], 'SIGBUS'), []);
    const port = await freePort();
    const silent = createServer((socket) => socket.resume().on('error', () => undefined));
    t.after(() => silent.close());
    const dialled = once(silent.listen(port, '127.0.0.1'), 'connection');
    const usage = [...ownCommand('etcdutl-ts'), 'usage', `--endpoints=127.0.0.1:${port}`];
    assert.deepEqual(await crash(t, [...usage, '--dial-timeout=1m'], 'SIGABRT', dialled), []);
  });

  it('without the addon it has no memory; GOTRACEBACK=crash asks for a whole one', async (t) => {
    const withoutKoffi = `--require=${join(ROOT, 'dist/test/live/install/without-koffi.cjs')}`;
    const bare = [process.execPath, withoutKoffi, ETCD_TS, ...(await gateway())];
    const [small = 0] = await crash(t, bare, 'SIGABRT');
    assert.ok(small > 0 && small < 2 ** 20, String(small));
    const [whole = 0] = await crash(t, ['env', 'GOTRACEBACK=crash', ...bare], 'SIGABRT');
    assert.ok(whole > 10 * 2 ** 20, String(whole));
  });
});
