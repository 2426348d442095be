import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import type { CommandHost, StopSignal } from '../../../../src/cli/command-host.ts';
import { type RunningServer, STOP_MS_MAX } from '../../../../src/cli/run-daemon.ts';
import type { StartServer } from '../../../../src/daemon/command/member-or-proxy.ts';
import { runEtcd } from '../../../../src/daemon/command/run-etcd.ts';
import { ServerError } from '../../../../src/member/cluster/server-error.ts';
import { FLAG_NAMES } from '../../../../src/member/config/flag-table.ts';
import { flushLogs } from '../../../../src/server/platform/logging/last-lines.ts';
import { load } from '../../../support/config-sources.ts';
import { recordingHost } from '../../../support/run-command.ts';

const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-cli-'));
after(() => rmSync(directory, { recursive: true }));

const NEVER = new Promise<never>(() => {});
let logs = 0;

interface Fixture {
  readonly host: CommandHost;
  readonly out: () => string;
  readonly err: () => string;
  /** The parsed lines of the `--log-outputs` file. */
  readonly log: () => { level: string; msg: string; error?: string }[];
}

function fixture(argv: readonly string[], signal: Promise<StopSignal> = NEVER): Fixture {
  const path = join(directory, `${(logs += 1)}.log`);
  const { host, out, err } = recordingHost(
    argv.includes('run') ? ['--name=m', '--log-outputs', path] : argv,
  );
  const log = (): ReturnType<Fixture['log']> => {
    // Flush the log, as process exit would.
    flushLogs();
    return readFileSync(path, 'utf8')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
  };
  return {
    host: {
      ...host,
      stopSignal: () => signal,
      sleep: (ms) => (ms >= STOP_MS_MAX ? Promise.resolve() : NEVER),
    },
    out,
    err,
    log,
  };
}

const unexpected: StartServer = () => assert.fail('the server must not start');

function stubServer(server: Partial<RunningServer>): StartServer {
  // Like `Attempt`, mark `failed` as handled: it may reject before anything awaits it.
  server.failed?.catch(() => undefined);
  return () =>
    Promise.resolve({
      announce: () => undefined,
      failed: NEVER,
      stop: () => Promise.resolve(),
      ...server,
    });
}

describe('run-etcd: without starting a server', () => {
  it('--version prints the etcd version', async () => {
    const { host, out } = fixture(['--version', '--name', 'x']);
    assert.deepEqual(await runEtcd(host, unexpected), { code: 0 });
    assert.match(out(), /^etcd Version: 3\.7\.5\n/);
  });

  it('--help names every flag, on stdout', async () => {
    const { host, out } = fixture(['-h']);
    assert.deepEqual(await runEtcd(host, unexpected), { code: 0 });
    for (const name of FLAG_NAMES) assert.ok(out().includes(`  --${name} `), name);
    assert.match(out(), /etcd-ts grpc-proxy/);
  });

  it('--help begins with examples that are valid, and ten common flags', async () => {
    const { host, out } = fixture(['--help']);
    await runEtcd(host, unexpected);
    const [, examples = '', common = ''] =
      /^Usage: .*\n\n.*\n\nExamples:\n([^]*?)\nCommon flags:\n([^]*?)\n\n/.exec(out()) ?? [];
    const lines = [...examples.replaceAll('\\\n', '').matchAll(/^ {2}etcd-ts (.*)/gm)];
    assert.equal(lines.length, 3);
    for (const [, line = ''] of lines) await load({ argv: line.split(/ +/) });
    assert.equal(common.match(/^ {2}--/gm)?.length, 10);
  });

  it('--help mentions only flags that exist, and says which have no effect', async () => {
    const { host, out } = fixture(['--help']);
    await runEtcd(host, unexpected);
    const known = new Set<string>([...FLAG_NAMES, 'flag']);
    const mentioned = [...out().matchAll(/--(\w[\w-]*)/g)].map(([, name = '']) => name);
    assert.deepEqual(
      mentioned.filter((name) => !known.has(name)),
      [],
    );
    assert.match(out().replace(/\s+/g, ' '), /bbolt backend\. No effect: the backend is LevelDB\./);
  });

  it('an unknown flag -> its text and usage on stderr, code 2', async () => {
    const { host, out, err } = fixture(['-x']);
    assert.deepEqual(await runEtcd(host, unexpected), { code: 2 });
    assert.match(err(), /^flag provided but not defined: -x\nUsage: etcd-ts \[flags\]\n/);
    assert.equal(out(), '');
  });

  for (const [argument, message] of [
    ['-v', 'flag without an effect: -v'],
    ['--versoin', 'flag provided but not defined: -versoin'],
  ] as const) {
    it(`${argument} -> suggests --version, code 2`, async () => {
      const { host, err } = fixture([argument]);
      assert.deepEqual(await runEtcd(host, unexpected), { code: 2 });
      assert.ok(err().startsWith(`${message}\nDid you mean --version?\nUsage: `), err());
    });
  }

  it('--help lists the feature gates', async () => {
    const { host, out } = fixture(['--help']);
    await runEtcd(host, unexpected);
    const text = out().replace(/\s+/g, ' ');
    assert.ok(text.includes('FastLeaseKeepAlive=true|false (BETA - default=true)'), text);
  });

  it('completion bash -> a script with the flags of members and of subcommands', async () => {
    const { host, out } = fixture(['completion', 'bash']);
    assert.deepEqual(await runEtcd(host, unexpected), { code: 0 });
    assert.match(out(), /^ +'gateway start'\) words='.*--endpoints/m);
    for (const name of FLAG_NAMES) assert.ok(out().includes(` --${name} `), name);
  });

  it('completion without a shell argument -> code 1', async () => {
    const { host, err } = fixture(['completion']);
    assert.deepEqual(await runEtcd(host, unexpected), { code: 1 });
    assert.match(
      err(),
      /^Error: accepts 1 arg\(s\), received 0\nUsage:\n {2}etcd-ts completion \[/,
    );
  });

  const fatal: readonly (readonly [readonly string[], string])[] = [
    [['foo'], '"foo" is not a valid flag'],
    [['--version', 'foo'], '"foo" is not a valid flag'],
    [['--heartbeat-interval', '0'], '--heartbeat-interval must be >0 (set to 0ms)'],
    [['--auth-token=x'], '--auth-token: auth: invalid auth options: unknown token type "x"'],
    [
      ['--log-outputs', '/no/such/folder/x'],
      'open sink "/no/such/folder/x": ' +
        "ENOENT: no such file or directory, open '/no/such/folder/x'",
    ],
  ];
  for (const [argv, error] of fatal) {
    it(`${argv.join(' ')} -> one fatal line on stderr, code 1`, async () => {
      const { host, err } = fixture(argv);
      assert.deepEqual(await runEtcd(host, unexpected), { code: 1 });
      const line = JSON.parse(err());
      assert.equal(line.level, 'fatal');
      assert.equal(line.msg, 'failed to verify flags');
      assert.equal(line.error, error);
    });
  }
});

describe('run-etcd: with a server', () => {
  it('passes the configuration to the server, and logs startup and shutdown', async () => {
    const { host, log } = fixture(['run'], Promise.resolve('SIGTERM'));
    let name = '';
    await runEtcd(host, (config) => {
      name = config.name;
      return stubServer({})(config, assert.fail as never);
    });
    assert.equal(name, 'm');
    assert.deepEqual(
      log().map(({ msg }) => msg),
      [
        'Running: ',
        "'data-dir' was empty; using default",
        'starting an etcd server',
        'other settings in effect',
        'memory budget',
        'received signal; shutting down',
        'closing etcd server',
        'closed etcd server',
      ],
    );
  });

  it('the log names version, data directory and all settings, and no password', async () => {
    const { host, log } = fixture(['run'], Promise.resolve('SIGTERM'));
    const service = ['--discovery-endpoints=http://a:1', '--discovery-token=t'];
    const user = ['--discovery-user=u', '--discovery-password', 'hush'];
    const argv = [...host.argv, ...service, ...user];
    await runEtcd({ ...host, argv }, stubServer({}));
    const lines = log();
    const found = Object.assign({}, ...lines) as Record<string, unknown>;
    assert.equal(found['etcd-version'], '3.7.5');
    assert.equal(found['go-version'], `node-${process.version}`);
    assert.equal(found['data-dir'], 'm.etcd');
    assert.equal(found['member-initialized'], false);
    assert.equal(found['election-timeout'], '1s');
    assert.equal(found['backend-batch-limit'], '10000');
    assert.equal(found['discovery-password'], 'xxxxx');
    const unlogged = FLAG_NAMES.filter((name) => !Object.hasOwn(found, name));
    assert.deepEqual(unlogged, ['config-file', 'version', 'discovery']);
    assert.ok(!JSON.stringify(lines).includes('hush'), JSON.stringify(lines));
  });

  it('a server that cannot start -> one fatal line, code 1', async () => {
    const { host, log } = fixture(['run']);
    const error = new ServerError('SERVER_START_REFUSED', 'the data directory is in use');
    assert.deepEqual(await runEtcd(host, () => Promise.reject(error)), { code: 1 });
    const { level, msg, error: text } = log().at(-1) ?? assert.fail();
    assert.deepEqual(
      [level, msg, text],
      ['fatal', 'failed to start etcd', 'the data directory is in use'],
    );
  });

  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    it(`${signal} -> the server stops, and the signal is re-raised`, async () => {
      const { host } = fixture(['run'], Promise.resolve(signal));
      let stopped = 0;
      const stop = (): Promise<void> => Promise.resolve(void (stopped += 1));
      assert.deepEqual(await runEtcd(host, stubServer({ stop })), { signal });
      assert.equal(stopped, 1);
    });
  }

  it('exits anyway if the server does not stop within STOP_MS_MAX', async () => {
    const { host, log } = fixture(['run'], Promise.resolve('SIGTERM'));
    assert.deepEqual(await runEtcd(host, stubServer({ stop: () => NEVER })), { signal: 'SIGTERM' });
    assert.equal(log().at(-1)?.msg, 'the member did not stop in time');
  });

  it('a member that is removed, starting or running -> two warnings, stopped, code 0', async () => {
    const removal = (): Promise<never> =>
      Promise.reject(new ServerError('SERVER_REMOVED', 'removed'));
    let stopped = 0;
    const stop = (): Promise<void> => Promise.resolve(void (stopped += 1));
    const running = fixture(['run']);
    const start = stubServer({ failed: removal(), stop });
    assert.deepEqual(await runEtcd(running.host, start), { code: 0 });
    assert.equal(stopped, 1);
    const beginning = fixture(['run']);
    assert.deepEqual(await runEtcd(beginning.host, removal), { code: 0 });
    for (const { log } of [running, beginning]) {
      assert.deepEqual(
        log()
          .filter(({ msg }) => !msg.startsWith('clos'))
          .slice(-2)
          .map(({ level, msg }) => [level, msg]),
        [
          ['warn', 'server error'],
          ['warn', 'data-dir used by this member must be removed'],
        ],
      );
    }
  });

  it('a server that fails, running or stopping -> one fatal line, code 1', async () => {
    const failure = (): Promise<never> =>
      Promise.reject(new ServerError('SERVER_STOPPED', 'fsync failed'));
    const running = fixture(['run']);
    assert.deepEqual(await runEtcd(running.host, stubServer({ failed: failure() })), { code: 1 });
    const stopping = fixture(['run'], Promise.resolve('SIGTERM'));
    assert.deepEqual(await runEtcd(stopping.host, stubServer({ stop: failure })), { code: 1 });
    for (const { log } of [running, stopping]) {
      const { level, error } = log().at(-1) ?? assert.fail();
      assert.deepEqual([level, error], ['fatal', 'fsync failed']);
    }
  });
});

describe('run-etcd: systemd notifications', () => {
  it('sends READY=1 after startup, and STOPPING=1 before shutdown', async () => {
    const { host, log } = fixture(['run'], Promise.resolve('SIGTERM'));
    const events: string[] = [];
    const notify: CommandHost['notify'] = (state) => {
      events.push(state);
      return undefined;
    };
    await runEtcd({ ...host, notify }, (...given) => {
      events.push('started');
      return stubServer({ stop: async () => void events.push('stopped') })(...given);
    });
    assert.deepEqual(events, ['started', 'READY=1', 'STOPPING=1', 'stopped']);
    assert.ok(log().some(({ msg }) => msg === 'successfully notified init daemon'));
  });

  it('a failed notification is logged, and the member keeps running', async () => {
    const { host, log } = fixture(['run'], Promise.resolve('SIGTERM'));
    const error = 'sendto /run/x: no such file or directory';
    const notify: CommandHost['notify'] = () => error;
    assert.deepEqual(await runEtcd({ ...host, notify }, stubServer({})), { signal: 'SIGTERM' });
    const line = log().find(({ msg }) => msg === 'failed to notify systemd for readiness');
    assert.equal(line?.level, 'error');
    assert.deepEqual((line as { error?: unknown } | undefined)?.error, error);
  });

  it('sends no notification if startup fails', async () => {
    const { host } = fixture(['run']);
    const notify: CommandHost['notify'] = () => assert.fail('nothing serves');
    const start: StartServer = () => Promise.reject(new ServerError('SERVER_STOPPED', 'no'));
    assert.deepEqual(await runEtcd({ ...host, notify }, start), { code: 1 });
  });
});
