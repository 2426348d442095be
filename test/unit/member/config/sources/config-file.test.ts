import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { urlTexts } from '../../../../../src/member/config/member-url.ts';
import { readConfigFile } from '../../../../../src/member/config/sources/config-file.ts';
import { load, loadYaml } from '../../../../support/config-sources.ts';

async function values(yaml: string): Promise<Record<string, unknown>> {
  const { assignments } = await readConfigFile(Buffer.from(yaml));
  return Object.fromEntries(assignments.map(({ flag, value }) => [flag.name, value]));
}

describe('config-file: values', () => {
  const good: readonly (readonly [string, Record<string, unknown>])[] = [
    ['', {}],
    ['# nothing\n', {}],
    ['name: a\n', { name: 'a' }],
    ['Name: a\n', { name: 'a' }],
    ['name: a\nname: b\n', { name: 'b' }],
    ['name: a\nName: b\n', { name: 'a' }],
    ['initial-cluster-token: 12e456\n', { 'initial-cluster-token': '12e456' }],
    ['name: ~\n', {}],
    ['no-such-key: {a: [1]}\nname: a\n', { name: 'a' }],
    ['name: 1:30\n', { name: '1:30' }],
    ['name: 2020-01-01\n', { name: '2020-01-01' }],
    ['data-dir: &d x\nname: *d\n', { 'data-dir': 'x', name: 'x' }],
    ['backup-retention: 168h\n', { 'backup-retention': 604_800_000 }],
    ['backup-retention: 0\n', { 'backup-retention': 0 }],
    ['backup-age-recipients: [a, b]\n', { 'backup-age-recipients': ['a', 'b'] }],
    ['backup-age-recipients: |\n  a,\n  b\n', { 'backup-age-recipients': ['a', 'b'] }],
    ['pre-vote: yes\n', { 'pre-vote': true }],
    ['heartbeat-interval: 1e2\n', { 'heartbeat-interval': 100 }],
    ['heartbeat-interval: 0x64\n', { 'heartbeat-interval': 100 }],
    ['heartbeat-interval: 0144\n', { 'heartbeat-interval': 100 }],
    ['heartbeat-interval: 1_00\n', { 'heartbeat-interval': 100 }],
    ['heartbeat-interval: 100.0\n', { 'heartbeat-interval': 100 }],
    ['grpc-keepalive-min-time: 5000000000\n', { 'grpc-keepalive-min-time': 5_000 }],
    ['log-outputs: [stdout, a.log]\n', { 'log-outputs': ['a.log', 'stdout'] }],
    ['auto-compaction-retention: "1"\n', { 'auto-compaction-retention': '1' }],
    ['v2-deprecation: not-yet\n', { 'v2-deprecation': 'not-yet' }],
    ['socket-options: {reuse-port: true}\n', { 'socket-reuse-port': true }],
    [
      'client-transport-security:\n  cert-file: c\n  allowed-hostname: [a]\n  other: 1\n',
      { 'cert-file': 'c', 'client-cert-allowed-hostname': ['a'] },
    ],
    ['peer-transport-security: {client-cert-auth: true}\n', { 'peer-client-cert-auth': true }],
    [
      'discovery-config: {token: t, client: {secure: {cert: c}, dial-timeout: 1000000}}\n',
      { 'discovery-token': 't', 'discovery-cert': 'c', 'discovery-dial-timeout': 1 },
    ],
    ['experimental-snapshot-catch-up-entries: 7\n', { 'experimental-snapshot-catchup-entries': 7 }],
    // Not valid YAML keys: TLS flags outside their section, and command-line-only flags.
    ['cert-file: c\nraft-read-timeout: 1\nversion: true\nv: 1\n', {}],
  ];
  for (const [yaml, expected] of good) {
    it(JSON.stringify(yaml), async () => assert.deepEqual(await values(yaml), expected));
  }

  const bad: readonly (readonly [string, string])[] = [
    ['name: 5\n', 'name: must be a string, not the number 5'],
    ['name: y\n', 'name: must be a string, not the boolean true'],
    ['name: [a]\n', 'name: must be a string, not a list'],
    ['name: {a: b}\n', 'name: must be a string, not a mapping'],
    ['pre-vote: maybe\n', 'pre-vote: must be a boolean, not the string "maybe"'],
    ['pre-vote: "true"\n', 'pre-vote: must be a boolean, not the string "true"'],
    ['heartbeat-interval: 1.5\n', 'heartbeat-interval: must be an integer, not the number 1.5'],
    ['heartbeat-interval: "100"\n', 'heartbeat-interval: must be an integer, not the string "100"'],
    ['heartbeat-interval: -1\n', 'heartbeat-interval: value out of range'],
    ['max-concurrent-streams: 4294967296\n', 'max-concurrent-streams: value out of range'],
    ['snapshot-count: 100000000000000000000\n', 'snapshot-count: value out of range'],
    [
      'grpc-keepalive-min-time: "5"\n',
      'grpc-keepalive-min-time: must be a duration such as 5s, or a number of nanoseconds, not the string "5"',
    ],
    [
      'backup-retention: 168\n',
      'backup-retention: 168 without a unit means nanoseconds; write the unit, as in 168s or 168h',
    ],
    [
      'absent-member-time: 300\n',
      'absent-member-time: 300 without a unit means nanoseconds; write the unit, as in 300s or 300h',
    ],
    [
      'backup-interval: 3600000\n',
      'backup-interval: 3600000 without a unit means nanoseconds; write the unit, as in 3600000s or 3600000h',
    ],
    ['backup-url: “/a”\n', 'backup-url: line 1 has curly quotes; type straight ones (")'],
    ['leader-priority: -1\nleader-priority: 1\n', 'leader-priority: line 2 contradicts line 1'],
    ['backup-url: /a\nbackup-url: /b\n', 'backup-url: line 2 contradicts line 1'],
    [
      'name: a\n---\nbackup-url: /b\n',
      'backup-url: line 3 is in a second YAML document, which is not read',
    ],
    [
      'backup-retention: 7d\n',
      'backup-retention: must be a duration with the units h, m, s, ms, us or ns, not the string "7d"',
    ],
    [
      'backup-age-recipients: ","\n',
      'backup-age-recipients: the list has commas, but no public key',
    ],
    [
      'backup-age-recipients: " \\n"\n',
      'backup-age-recipients: the list has white space, but no public key',
    ],
    ['log-outputs: stderr\n', 'log-outputs: must be a list of strings, not the string "stderr"'],
    ['log-outputs: [1]\n', 'log-outputs: must be a string, not the number 1'],
    [
      'listen-client-urls: foo\n',
      'listen-client-urls: URL scheme must be http, https, unix, or unixs: foo',
    ],
    [
      'auto-compaction-retention: 1\n',
      'auto-compaction-retention: must be a string, not the number 1',
    ],
    ['initial-cluster-state: foo\n', 'initial-cluster-state: invalid value'],
    ['peer-transport-security: 5\n', 'peer-transport-security: must be a mapping'],
    [
      'client-transport-security: {client-cert-auth: 5}\n',
      'client-transport-security.client-cert-auth: must be a boolean, not the number 5',
    ],
  ];
  for (const [yaml, reason] of bad) {
    it(`${JSON.stringify(yaml)} -> ${reason}`, async () =>
      assert.rejects(readConfigFile(Buffer.from(yaml)), {
        code: 'CONFIG_INVALID',
        message: `configuration file: ${reason}`,
      }));
  }

  for (const yaml of ['[1, 2]\n', 'x\n', 'a: b: c\n', 'a: "b\n', '- 1\n---\n- 2\n']) {
    it(`${JSON.stringify(yaml)} -> CONFIG_FILE`, async () =>
      assert.rejects(readConfigFile(Buffer.from(yaml)), { code: 'CONFIG_FILE' }));
  }
});

describe('config-file: unknown keys', () => {
  const cases: readonly (readonly [string, string, string | undefined])[] = [
    ['datadir: x\n', 'datadir', 'data-dir'],
    ['DataDir:\n', 'DataDir', 'data-dir'],
    ['listen-client-url: x\n', 'listen-client-url', 'listen-client-urls'],
    ['ETCD_NAME: x\n', 'ETCD_NAME', 'name'],
    ['cert-file: x\n', 'cert-file', 'client-transport-security.cert-file'],
    [
      'peer-transport-security: {certfile: x}\n',
      'peer-transport-security.certfile',
      'peer-transport-security.cert-file',
    ],
    ['client-transport: {}\n', 'client-transport', undefined],
    ['zzz: x\n', 'zzz', undefined],
  ];
  for (const [yaml, key, suggestion] of cases) {
    it(`${JSON.stringify(yaml)} -> a warning, and ${suggestion ?? 'nothing'} is suggested`, async () => {
      const { assignments, notices } = await readConfigFile(Buffer.from(yaml));
      assert.deepEqual(assignments, []);
      assert.deepEqual(notices, [
        {
          level: 'warn',
          message: 'unknown key in the configuration file - ignoring',
          fields: suggestion === undefined ? { key } : { key, 'did-you-mean': suggestion },
        },
      ]);
    });
  }

  it('loadConfig returns the warning about an unknown key', async () => {
    const { notices } = await loadYaml('name: a\ndatadir: x\n');
    assert.ok(notices.some(({ fields }) => fields['did-you-mean'] === 'data-dir'));
  });
});

describe('config-file: precedence', () => {
  const files = { 'etcd.yaml': 'name: of-file\n' };

  it('CFG-I2: a file disables flags and environment, and the log names what it ignores', async () => {
    const { config, notices } = await load({
      argv: ['--config-file', 'etcd.yaml', '--name', 'of-flag', '--max-txn-ops=7'],
      env: { ETCD_NAME: 'of-env', ETCD_MAX_WALS: 'no number' },
      files,
    });
    assert.equal(config.name, 'of-file');
    assert.equal(config.maxTxnOps, 128);
    assert.equal(notices[0]?.level, 'warn');
    assert.deepEqual(notices[0]?.fields, {
      path: 'etcd.yaml',
      ignored: ['--name', '--max-txn-ops', 'ETCD_NAME', 'ETCD_MAX_WALS'],
    });
  });

  it('only ETCD_CONFIG_FILE is set -> the file is loaded without a warning', async () => {
    const { config, notices } = await load({ env: { ETCD_CONFIG_FILE: 'etcd.yaml' }, files });
    assert.equal(config.name, 'of-file');
    assert.equal(notices[0]?.level, 'info');
  });

  it('an unknown flag is still an error when a file is given', async () => {
    const argv = ['--config-file', 'etcd.yaml', '--no-such-flag'];
    await assert.rejects(load({ argv, files }), { code: 'CONFIG_USAGE' });
  });

  it('a missing file -> CONFIG_FILE', async () => {
    await assert.rejects(load({ argv: ['--config-file', 'none.yaml'] }), {
      code: 'CONFIG_FILE',
      message: /no such file or directory/,
    });
  });

  it('in a file, listen-client-urls does not require advertise-client-urls', async () => {
    const { config } = await loadYaml('listen-client-urls: http://localhost:1\n');
    assert.deepEqual(urlTexts(config.advertiseClientUrls), ['http://localhost:2379']);
  });

  it('values in a file are validated like flags', async () => {
    await assert.rejects(loadYaml('heartbeat-interval: 300\n'), { code: 'CONFIG_INVALID' });
    await assert.rejects(loadYaml('auth-token: jwt\n'), { code: 'CONFIG_INVALID' });
  });
});

describe('configuration file: special spaces', () => {
  const read = (text: string) => readConfigFile(Buffer.from(text));

  it('they make the file invalid -> the hint names the line and the character', async () => {
    for (const [text, hint] of [
      ['name:\u00a0a\ndata-dir: d\n', /^line 1 has a no-break space \(U\+00A0\)/],
      ['name:\u00a0a\n', /^line 1 has a no-break space/],
      ['data-dir: d\r\nname:\u3000a\r\n', /^line 2 has a special space \(U\+3000\)/],
      ['name: a\n\nsnapshot-count: \u00a05\n', /^line 3 has a no-break space/],
    ] as const)
      await assert.rejects(read(text), { hint });
  });

  it('they only change its meaning -> a warning; inside a value or a comment -> none', async () => {
    const hints = async (text: string) =>
      (await read(text)).notices.map(({ fields }) => (fields['hint'] ?? '') as string).join('');
    assert.match(await hints('name\u00a0: a\n'), /^line 1 has a no-break space/);
    const nested = 'client-transport-security:\n\u00a0\u00a0auto-tls: true\n';
    assert.match(await hints(nested), /^line 2 has a no-break space/);
    assert.deepEqual(await hints('name: a\u00a0b\n#\u00a0comment\n'), '');
  });
});
