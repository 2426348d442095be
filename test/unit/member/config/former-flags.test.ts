/** Environment files, scripts and YAML files written for etcd 3.3 still work. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Notice } from '../../../../src/member/config/notice.ts';
import { load, loadYaml } from '../../../support/config-sources.ts';

const warningsOf = (notices: readonly Notice[]): string[] =>
  notices.filter(({ level }) => level === 'warn').map(({ message }) => message);

/** The default environment file of etcd 3.3's distribution packages. */
const PACKAGE_DEFAULTS = {
  ETCD_DATA_DIR: '/var/lib/etcd/default.etcd',
  ETCD_WAL_DIR: '',
  ETCD_LISTEN_PEER_URLS: 'http://localhost:2380',
  ETCD_LISTEN_CLIENT_URLS: 'http://localhost:2379',
  ETCD_MAX_SNAPSHOTS: '5',
  ETCD_MAX_WALS: '5',
  ETCD_NAME: 'one',
  ETCD_SNAPSHOT_COUNT: '100000',
  ETCD_HEARTBEAT_INTERVAL: '100',
  ETCD_ELECTION_TIMEOUT: '1000',
  ETCD_QUOTA_BACKEND_BYTES: '0',
  ETCD_MAX_REQUEST_BYTES: '1572864',
  ETCD_GRPC_KEEPALIVE_MIN_TIME: '5s',
  ETCD_GRPC_KEEPALIVE_INTERVAL: '2h0m0s',
  ETCD_GRPC_KEEPALIVE_TIMEOUT: '20s',
  ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://localhost:2380',
  ETCD_ADVERTISE_CLIENT_URLS: 'http://localhost:2379',
  ETCD_DISCOVERY: '',
  ETCD_DISCOVERY_FALLBACK: 'proxy',
  ETCD_DISCOVERY_PROXY: '',
  ETCD_DISCOVERY_SRV: '',
  ETCD_INITIAL_CLUSTER: 'one=http://localhost:2380',
  ETCD_INITIAL_CLUSTER_TOKEN: 'etcd-cluster',
  ETCD_INITIAL_CLUSTER_STATE: 'new',
  ETCD_STRICT_RECONFIG_CHECK: 'true',
  ETCD_ENABLE_V2: 'true',
  ETCD_PROXY: 'off',
  ETCD_PROXY_FAILURE_WAIT: '5000',
  ETCD_PROXY_REFRESH_INTERVAL: '30000',
  ETCD_PROXY_DIAL_TIMEOUT: '1000',
  ETCD_PROXY_WRITE_TIMEOUT: '5000',
  ETCD_PROXY_READ_TIMEOUT: '0',
  ETCD_CERT_FILE: '',
  ETCD_KEY_FILE: '',
  ETCD_CLIENT_CERT_AUTH: 'false',
  ETCD_TRUSTED_CA_FILE: '',
  ETCD_AUTO_TLS: 'false',
  ETCD_PEER_CERT_FILE: '',
  ETCD_PEER_KEY_FILE: '',
  ETCD_PEER_CLIENT_CERT_AUTH: 'false',
  ETCD_PEER_TRUSTED_CA_FILE: '',
  ETCD_PEER_AUTO_TLS: 'false',
  ETCD_DEBUG: 'false',
  ETCD_LOG_PACKAGE_LEVELS: '',
  ETCD_LOG_OUTPUT: 'default',
  ETCD_FORCE_NEW_CLUSTER: 'false',
  ETCD_VERSION: 'false',
  ETCD_AUTO_COMPACTION_RETENTION: '0',
  ETCD_ENABLE_PPROF: 'false',
  ETCD_METRICS: 'basic',
  ETCD_AUTH_TOKEN: 'simple',
};

describe('former-flags: environment', () => {
  it("etcd 3.3's default environment file loads, with one deprecation warning", async () => {
    const { config, notices } = await load({ env: PACKAGE_DEFAULTS });
    const deprecated = '--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.';
    assert.deepEqual(warningsOf(notices), [deprecated]);
    assert.equal(config.enableV2, true);
    assert.equal(config.v2Proxy.mode, 'off');
    assert.equal(config.v2Proxy.isFallback, false);
    assert.equal(config.snapshotCount, 100_000);
    assert.deepEqual(config.logOutputs, ['stderr']);
  });

  it('flags that repeat variables of that file -> one warning each', async () => {
    const argv = [
      '--name=one',
      '--data-dir=/var/lib/etcd/default.etcd',
      '--listen-client-urls=http://localhost:2379',
    ];
    const { config, notices } = await load({ argv, env: PACKAGE_DEFAULTS });
    assert.equal(config.name, 'one');
    const shadowed = warningsOf(notices).filter((text) => text.includes('shadowed'));
    assert.equal(shadowed.length, 3);
  });

  it('ETCD_DEBUG=true -> level debug, unless a level is given', async () => {
    const env = { ETCD_DEBUG: 'true' };
    assert.equal((await load({ env })).config.logLevel, 'debug');
    assert.equal((await load({ env, argv: ['--log-level=warn'] })).config.logLevel, 'warn');
    assert.equal((await load({ argv: ['--debug'] })).config.logLevel, 'debug');
  });

  it('ETCD_LOG_OUTPUT is an alias of ETCD_LOG_OUTPUTS; setting both fails', async () => {
    const env = { ETCD_LOG_OUTPUT: 'stdout' };
    assert.deepEqual((await load({ env })).config.logOutputs, ['stdout']);
    await assert.rejects(load({ env: { ...env, ETCD_LOG_OUTPUTS: 'stderr' } }), {
      code: 'CONFIG_INVALID',
      message:
        'cannot set --log-output and --log-outputs at the same time, please use --log-outputs only',
    });
  });

  it('ETCD_CA_FILE sets the CA and always requires client certificates', async () => {
    const files = { ETCD_CERT_FILE: 'c', ETCD_KEY_FILE: 'k', ETCD_CLIENT_CERT_AUTH: 'false' };
    const url = 'https://localhost:2379';
    const urls = { ETCD_LISTEN_CLIENT_URLS: url, ETCD_ADVERTISE_CLIENT_URLS: url };
    const env = { ...files, ...urls, ETCD_CA_FILE: 'ca' };
    const { clientTls } = (await load({ env })).config;
    assert.equal(clientTls?.trustedCaFile, 'ca');
    assert.equal(clientTls?.requiresClientCert, true);
    assert.equal(clientTls?.clientCertAuth, true);
    const same = await load({ env: { ...env, ETCD_TRUSTED_CA_FILE: 'ca' } });
    assert.equal(same.config.clientTls?.trustedCaFile, 'ca');
    await assert.rejects(load({ env: { ...env, ETCD_TRUSTED_CA_FILE: 'other' } }), {
      code: 'CONFIG_INVALID',
      message:
        'cannot set --ca-file and --trusted-ca-file at the same time, ' +
        'please use --trusted-ca-file only',
    });
  });

  it('ETCD_PEER_CA_FILE sets the CA and requires peer certificates', async () => {
    const files = { ETCD_PEER_CERT_FILE: 'c', ETCD_PEER_KEY_FILE: 'k' };
    const urls = { ETCD_LISTEN_PEER_URLS: 'https://localhost:2380' };
    const { config } = await load({ env: { ...files, ...urls, ETCD_PEER_CA_FILE: 'ca' } });
    assert.equal(config.peerTls.accepting?.trustedCaFile, 'ca');
    assert.equal(config.peerTls.accepting?.requiresClientCert, true);
  });

  it('CFG-I3: ETCD_EXPERIMENTAL_ENABLE_V2V3 -> an error that suggests --enable-v2', () =>
    assert.rejects(load({ env: { ETCD_EXPERIMENTAL_ENABLE_V2V3: '/v2' } }), {
      code: 'CONFIG_REFUSED',
      message:
        'refused to start with --experimental-enable-v2v3 ' +
        '(use --enable-v2, which stores v2 keys in the v3 keyspace)',
    }));

  const ignored: readonly (readonly [string, string, string])[] = [
    ['ETCD_LOG_PACKAGE_LEVELS', 'etcdserver=WARNING', '--log-level'],
    ['ETCD_EXPERIMENTAL_V3DEMO', 'true', 'always served'],
    ['ETCD_EXPERIMENTAL_GRPC_ADDR', '127.0.0.1:2378', '--listen-client-urls'],
    ['ETCD_ADDR', '127.0.0.1:4001', '--advertise-client-urls'],
    ['ETCD_BIND_ADDR', '127.0.0.1:4001', '--listen-client-urls'],
    ['ETCD_PEER_ADDR', '127.0.0.1:7001', '--initial-advertise-peer-urls'],
    ['ETCD_PEER_BIND_ADDR', '127.0.0.1:7001', '--listen-peer-urls'],
    ['ETCD_PEERS', '10.0.0.1:7001', '--initial-cluster'],
    ['ETCD_PEERS_FILE', '/peers', '--initial-cluster'],
  ];
  for (const [variable, value, instead] of ignored) {
    it(`${variable} -> a warning that names ${instead}`, async () => {
      const { notices } = await load({
        env: { ETCD_NAME: 'a', ETCD_DATA_DIR: 'a', [variable]: value },
      });
      const warnings = warningsOf(notices);
      assert.equal(warnings.length, 1);
      assert.match(warnings[0] ?? '', /^--[a-z-3]+ has no effect: /);
      assert.ok((warnings[0] ?? '').includes(instead), warnings[0]);
    });
  }
});

describe('former-flags: v2 proxy', () => {
  const listens = { ETCD_LISTEN_CLIENT_URLS: 'http://localhost:1' };

  it('a process that may run as a proxy needs no advertise URLs', async () => {
    for (const more of [
      { ETCD_PROXY: 'on' },
      { ETCD_PROXY: 'readonly' },
      { ETCD_DISCOVERY: 'http://x/t', ETCD_DISCOVERY_FALLBACK: 'proxy' },
    ]) {
      await load({ env: { ...listens, ...more } });
    }
    for (const more of [
      { ETCD_PROXY: 'off' },
      { ETCD_DISCOVERY_FALLBACK: 'proxy' },
      { ETCD_DISCOVERY: 'http://x/t' },
    ]) {
      await assert.rejects(load({ env: { ...listens, ...more } }), { code: 'CONFIG_INVALID' });
    }
  });
});

describe('former-flags: YAML', () => {
  const YAML = `
name: 'one'
data-dir: /data
discovery-fallback: 'proxy'
enable-v2: true
proxy: 'off'
proxy-failure-wait: 5000
listen-client-urls: https://localhost:2379
client-transport-security:
  ca-file: ca
  cert-file: c
  key-file: k
peer-transport-security:
  ca-file:
debug: true
log-package-levels:
log-output: default
`;

  it('an etcd 3.3 configuration file loads without unknown keys', async () => {
    const { config, notices } = await loadYaml(YAML);
    assert.equal(config.enableV2, true);
    assert.equal(config.logLevel, 'debug');
    assert.equal(config.clientTls?.clientCertAuth, true);
    assert.deepEqual(config.logOutputs, ['stderr']);
    assert.equal(
      warningsOf(notices).some((text) => text.startsWith('unknown key')),
      false,
    );
  });

  it('proxy: on and off, with and without quotes', async () => {
    for (const [text, mode] of [
      ['on', 'on'],
      ["'on'", 'on'],
      ['off', 'off'],
      ['readonly', 'readonly'],
    ] as const) {
      const { config } = await loadYaml(`proxy: ${text}\n`);
      assert.equal(config.v2Proxy.mode, mode);
    }
    await assert.rejects(loadYaml('proxy: maybe\n'), { code: 'CONFIG_INVALID' });
  });
});
