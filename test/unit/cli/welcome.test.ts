import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { describe, it } from 'node:test';
import type { CommandHost } from '../../../src/cli/command-host.ts';
import { wantsWelcome, welcomeText } from '../../../src/cli/welcome.ts';
import { runEtcd } from '../../../src/daemon/command/run-etcd.ts';
import { Server } from '../../../src/daemon/server.ts';
import { listenPoints } from '../../../src/member/config/listen-points.ts';
import { flushLogs } from '../../../src/server/platform/logging/last-lines.ts';
import { load } from '../../support/config-sources.ts';
import { temporaryFolder } from '../../support/processes.ts';
import { recordingHost } from '../../support/run-command.ts';

async function lines(argv: readonly string[], { file = '', isAuthEnabled = false } = {}) {
  const { config } = await load({ argv });
  const client = listenPoints(config.listenClientUrls, config.listenClientHttpUrls);
  const access = { client, console: listenPoints([], config.console.urls), isAuthEnabled };
  return welcomeText({ config, file }, access).split('\n');
}

function on(listen: string, advertise = 'http://localhost:2379'): string[] {
  return [`--listen-client-urls=${listen}`, `--advertise-client-urls=${advertise}`];
}

const FILES = ['--cert-file=/pki/a b.crt', '--key-file=/pki/a.key'];
const CACERT = "--cacert='/pki/a b.crt'";

describe('welcome: the text', () => {
  it('defaults -> the address, a command, and how to get the console', async () => {
    assert.deepEqual(await lines([]), [
      'etcd-ts is ready at http://localhost:2379',
      'Try it:  etcdctl --endpoints=http://localhost:2379 put greeting hello',
      'Console: restart with --console, then open http://localhost:2382',
      '',
    ]);
  });

  for (const [argv, flags] of [
    [on('http://0.0.0.0:1'), 'http://localhost:1'],
    [on('http://[::]:1'), 'http://localhost:1'],
    [on('http://[::1]:1'), "'http://[::1]:1'"],
    [on('unix:///run/etcd.sock'), 'unix:///run/etcd.sock'],
    [on('unix://etcd:1'), `unix://${process.cwd()}/etcd:1`],
    [[...on('https://10.0.0.1:1,unix:///s'), ...FILES], 'unix:///s'],
    [[...on('unixs:///s'), ...FILES], `unixs:///s ${CACERT}`],
    [[...on('https://0.0.0.0:1', 'https://a:1'), ...FILES], `https://a:1 ${CACERT}`],
    [[...on('https://0.0.0.0:1', 'https://a:2'), ...FILES], `https://localhost:1 ${CACERT}`],
    [
      [...on('https://10.0.0.1:1'), ...FILES, '--trusted-ca-file=ca'],
      `https://10.0.0.1:1 ${CACERT} --cert=CLIENT.crt --key=CLIENT.key`,
    ],
    [
      [...on('https://0.0.0.0:1'), '--auto-tls', '--listen-client-http-urls=http://0.0.0.0:2'],
      'https://localhost:1 --insecure-transport=false --insecure-skip-tls-verify',
    ],
  ] as const) {
    it(`${argv.join(' ')} -> --endpoints=${flags}`, async () => {
      const [, command] = await lines(argv);
      assert.equal(command, `Try it:  etcdctl --endpoints=${flags} put greeting hello`);
    });
  }

  it('reflects a wildcard address, auth, the console and a configuration file', async () => {
    assert.match((await lines(on('http://0.0.0.0:1')))[0] ?? '', /on all addresses/);
    assert.match((await lines([], { isAuthEnabled: true }))[1] ?? '', / --user=root /);
    assert.equal((await lines(['--console']))[2], 'Console: http://localhost:2382');
    assert.match((await lines([], { file: 'a.yml' }))[2] ?? '', /"console: true" to a\.yml/);
  });
});

describe('welcome: a member that starts', () => {
  const NPM_START = { npm_package_name: 'etcd-ts', npm_lifecycle_event: 'start' };

  async function start(given: Partial<CommandHost>, flags: readonly string[] = []) {
    const directory = temporaryFolder();
    const { host, out, err } = recordingHost([
      ...on('http://127.0.0.1:0'),
      '--listen-peer-urls=http://127.0.0.1:0',
      '--write-db-at-stop-timeout=0',
      `--data-dir=${directory}/data`,
      `--log-outputs=${directory}/log`,
      ...flags,
    ]);
    try {
      await runEtcd({ ...host, ...given }, (config, logger) => Server.start(config, logger));
      flushLogs();
      return { printed: out() + err(), log: readFileSync(`${directory}/log`, 'utf8') };
    } finally {
      rmSync(directory, { recursive: true });
    }
  }

  it('`npm start` on a terminal prints the bound ports; an open console warns', async () => {
    const flags = ['--listen-console-urls=http://0.0.0.0:0', '--console-access=full'];
    const { printed, log } = await start({ hasTerminal: true, environment: NPM_START }, flags);
    const address = /serving client traffic.*"address":"(.*?)"/.exec(log)?.[1];
    assert.ok(printed.startsWith(`etcd-ts is ready at http://${address}\n`), printed);
    assert.match(printed, /\nConsole: http:\/\/localhost:[1-9]\d*\n$/);
    assert.match(log, /"level":"warn".*"msg":"the console is open/);
  });

  it('on a terminal, without `npm start` -> nothing but the log', async () => {
    const { printed, log } = await start({ hasTerminal: true });
    assert.match(log, /ready to serve client requests/);
    assert.equal(printed, '');
  });

  it('no welcome without a terminal, or under any other npm script', () => {
    const host = { ...recordingHost([]).host, hasTerminal: true };
    assert.ok(!wantsWelcome({ ...host, hasTerminal: false, environment: NPM_START }));
    for (const other of [{ npm_package_name: 'app' }, { npm_lifecycle_event: 'test' }]) {
      assert.ok(!wantsWelcome({ ...host, environment: { ...NPM_START, ...other } }));
    }
  });
});
