import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkIgnoredPassword } from '../../../../../src/member/config/ignored/protections.ts';
import { load } from '../../../../support/config-sources.ts';

interface Given {
  /** The configuration file, if there is one. */
  readonly yaml?: string;
  readonly flags?: string;
  readonly env?: string;
}

function loadGiven({ yaml, flags = '', env = '' }: Given) {
  const words = (text: string): string[] => text.split(' ').filter((word) => word !== '');
  return load({
    argv: [...(yaml === undefined ? [] : ['--config-file=etcd.yaml']), ...words(flags)],
    env: Object.fromEntries(words(env).map((pair) => pair.split('=') as [string, string])),
    files: { 'etcd.yaml': yaml ?? '', 'other.yaml': MTLS, 'etcd.env': 'ETCD_NAME=a\n' },
  });
}

const RECIPIENT = `age1${'q'.repeat(58)}`;
const TLS =
  'listen-client-urls: https://127.0.0.1:2379\nclient-transport-security:\n  cert-file: c\n  key-file: k\n';
const MTLS = `${TLS}  trusted-ca-file: ca\n`;
const PEER_TLS =
  'listen-peer-urls: https://127.0.0.1:2380\npeer-transport-security:\n  cert-file: c\n  key-file: k\n';
const PEER_MTLS = `${PEER_TLS}  trusted-ca-file: ca\n`;
const BACKUP = 'backup-url: /backups\n';
const TLS_FLAGS =
  '--listen-client-urls=https://127.0.0.1:2379 --advertise-client-urls=https://127.0.0.1:2379 --cert-file=c --key-file=k';
const CLIENT = 'under client-transport-security';
const PEER = 'under peer-transport-security';

/** What is given, a part of the message, and a part of the hint. */
const STOPPED: readonly (readonly [Given, string, string])[] = [
  // Misplaced keys.
  [{ yaml: `${TLS}client-cert-auth: true` }, 'key client-cert-auth (there is no such key)', CLIENT],
  [{ yaml: `${TLS}client-cert-auth: "true"` }, 'client-cert-auth', CLIENT],
  [{ yaml: `${TLS}  client-cert-auth: true\ntrusted-ca-file: ca` }, 'trusted-ca-file', CLIENT],
  [{ yaml: `${TLS}ca-file: ca` }, 'ca-file', `trusted-ca-file ${CLIENT}`],
  [{ yaml: `${MTLS}client-crl-file: crl` }, 'client-crl-file', `crl-file ${CLIENT}`],
  [{ yaml: `${MTLS}  client-crl-file: crl` }, 'client-crl-file', `crl-file ${CLIENT}`],
  [{ yaml: `${PEER_MTLS}peer-cert-allowed-cn: a` }, 'allowed-cn', `allowed-cn ${PEER}`],
  [{ yaml: `${PEER_MTLS}allowed-cn: [a]` }, 'allowed-cn', `allowed-cn ${PEER}`],
  [{ yaml: `${MTLS}${PEER_TLS}  peer-client-cert-auth: true` }, 'peer-client-cert-auth', PEER],
  [{ yaml: 'client-transport-security:\ncert-file: c\nkey-file: k' }, 'cert-file', CLIENT],
  [{ yaml: `${TLS}\u00a0\u00a0client-cert-auth: true` }, 'client-cert-auth', CLIENT],
  [{ yaml: `${TLS}  tls-min-version: TLS1.3` }, 'tls-min-version', 'at the top level'],
  [{ yaml: `${BACKUP}${TLS}  backup-age-recipients: a` }, 'recipients', 'at the top level'],
  [{ yaml: `${TLS}tls: {client-cert-auth: true}` }, 'tls.client-cert-auth', CLIENT],
  [{ yaml: 'backup: {url: /backups}' }, 'backup.url', 'backup-url'],
  [{ yaml: 'etcd:\n  client-transport-security: {auto-tls: true}' }, 'auto-tls', CLIENT],
  [
    { yaml: 'discovery-config: {token: t, client: {endpoints: [a]}}\ndiscovery-cacert: ca' },
    'discovery-cacert',
    'under discovery-config.client.secure',
  ],
  // Keys that the parser drops.
  [{ yaml: `${MTLS}${TLS}` }, 'trusted-ca-file (a later key or section', CLIENT],
  [{ yaml: `name: a\n---\n${MTLS}` }, 'second YAML document', CLIENT],
  // Near misses.
  [{ yaml: `${BACKUP}backup-age-recipient: a` }, 'recipient ', 'backup-age-recipients'],
  [{ yaml: `${BACKUP}age-recipients: [a]` }, 'age-recipients', 'backup-age-recipients'],
  [{ yaml: `${BACKUP}encrypt-to: ${RECIPIENT}` }, 'encrypt-to', 'backup-age-recipients'],
  [{ yaml: `${BACKUP}backup-retension: 8760h` }, 'backup-retension', 'backup-retention'],
  [{ yaml: 'backup-uri: /backups' }, 'backup-uri', 'backup-url'],
  [{ yaml: `${TLS}  clinet-cert-auth: true` }, 'clinet', CLIENT],
  [{ yaml: `${TLS}  clientCertAuth: true` }, 'clientCertAuth', CLIENT],
  [{ yaml: `${TLS}  client_cert_auth: true` }, 'client_cert_auth', CLIENT],
  [{ yaml: `${TLS}  client-cert-authentication: true` }, 'authentication', CLIENT],
  [{ yaml: `${TLS}  trusted-ca: ca` }, 'trusted-ca', CLIENT],
  [{ yaml: `${TLS}ETCD_CLIENT_CERT_AUTH: true` }, 'ETCD_CLIENT_CERT_AUTH', CLIENT],
  [{ yaml: `${MTLS}peer-transport-securty: {auto-tls: true}` }, 'securty', PEER],
  [{ yaml: 'listen-client-url: https://127.0.0.1:2379' }, 'client-url ', 'listen-client-urls'],
  [{ yaml: 'console: true\nconsole-acess: read-only' }, 'acess', 'console-access'],
  [{ yaml: 'console: true\nconsole-acess: login' }, 'acess', 'console-access'],
  [{ yaml: 'hosts-whitelist: a' }, 'hosts-whitelist', 'host-whitelist'],
  [
    { flags: '--backup-url=/b', env: 'ETCD_BACKUP_AGE_RECIPIENT=a' },
    'ETCD_BACKUP_AGE_RECIPIENT (there is no such variable)',
    'rename it to ETCD_BACKUP_AGE_RECIPIENTS',
  ],
  [{ flags: TLS_FLAGS, env: 'ETCD_CLIENT_AUTH=true' }, 'CLIENT_AUTH', 'ETCD_CLIENT_CERT_AUTH'],
  [{ flags: TLS_FLAGS, env: 'ETCD_TRUSTED_CAFILE="ca"' }, 'CAFILE', 'ETCD_TRUSTED_CA_FILE'],
  [{ env: 'ETCD_TS_BACKUP_URL=/b' }, 'ETCD_TS_BACKUP_URL', 'ETCD_BACKUP_URL'],
  // Beside a configuration file.
  [{ yaml: TLS, flags: '--client-cert-auth' }, '--client-cert-auth (flags and', CLIENT],
  [{ yaml: '', flags: '--cert-file=c --key-file=k' }, '--cert-file', CLIENT],
  [{ yaml: MTLS, env: 'ETCD_CLIENT_CRL_FILE=crl' }, 'ETCD_CLIENT_CRL_FILE', CLIENT],
  [{ yaml: PEER_TLS, env: 'ETCD_PEER_CA_FILE=ca' }, 'ETCD_PEER_CA_FILE', PEER],
  [{ yaml: `${PEER_MTLS}  allowed-cn: [a, b]`, flags: '--peer-cert-allowed-cn=a' }, 'cn', PEER],
  [{ yaml: BACKUP, env: 'ETCD_BACKUP_AGE_RECIPIENTS=a' }, 'RECIPIENTS', 'in etcd.yaml'],
  [{ yaml: '', flags: '--cors=https://a:443' }, '--cors', 'cors'],
  [
    {
      yaml: MTLS.replace(':2379', ':2379,http://0.0.0.0:4001'),
      env: 'ETCD_LISTEN_CLIENT_URLS=https://127.0.0.1:2379',
    },
    'ETCD_LISTEN_CLIENT_URLS',
    'listen-client-urls',
  ],
  [
    {
      yaml: PEER_MTLS.replace(':2380', ':2380,http://0.0.0.0:7001'),
      flags: '--listen-peer-urls=https://127.0.0.1:2380',
    },
    '--listen-peer-urls',
    'listen-peer-urls',
  ],
  [
    {
      yaml: `${MTLS}listen-client-http-urls: http://0.0.0.0:1`,
      flags: '--listen-client-http-urls=https://0.0.0.0:1',
    },
    '--listen-client-http-urls',
    'listen-client-http-urls',
  ],
  [
    {
      yaml: `${TLS}listen-console-urls: http://0.0.0.0:1`,
      env: 'ETCD_LISTEN_CONSOLE_URLS=https://0.0.0.0:1',
    },
    'ETCD_LISTEN_CONSOLE_URLS',
    'listen-console-urls',
  ],
  // A file that is not loaded, and a flag that became a value.
  [{ flags: '--config=other.yaml' }, '--config does not load other.yaml', '--config-file'],
  [{ env: 'ETCD_CONFIGFILE=other.yaml' }, 'ETCD_CONFIGFILE does not load', '--config-file'],
  [{ flags: `${TLS_FLAGS} --name --client-cert-auth` }, 'value of --name', 'give --name a value'],
  // Restrictions that no port applies.
  [{ flags: '--client-cert-auth' }, '--client-cert-auth (no client URL uses TLS)', 'https'],
  [{ flags: '--cert-file=c --key-file=k --trusted-ca-file=ca' }, 'no client URL', 'https'],
  [{ flags: '--peer-client-cert-auth' }, 'no peer URL uses TLS', 'https'],
  [{ yaml: `${TLS}  crl-file: crl` }, 'not asked for a certificate', '--trusted-ca-file'],
  [{ yaml: `${PEER_TLS}  allowed-cn: [a]` }, 'not asked', '--peer-trusted-ca-file'],
  [
    { flags: '--listen-peer-urls=https://127.0.0.1:2380 --peer-auto-tls --peer-trusted-ca-file=a' },
    '--peer-auto-tls verifies no peer',
    '--peer-cert-file',
  ],
];

const STARTED: Readonly<Record<string, Given>> = {
  "Kubernetes' variables for services named etcd, etcd-client, etcd-peer and etcd-backup": {
    env: ['', '_CLIENT', '_PEER', '_BACKUP', '_TLS']
      .flatMap((service) =>
        [
          'SERVICE_HOST=10.96.0.9',
          'SERVICE_PORT=2379',
          'SERVICE_PORT_CLIENT=2379',
          'PORT=tcp://10.96.0.9:2379',
          'PORT_2379_TCP=tcp://10.96.0.9:2379',
          'PORT_2379_TCP_PROTO=tcp',
        ].map((variable) => `ETCD${service}_${variable}`),
      )
      .join(' '),
  },
  "Bitnami's variables beside a file": {
    yaml: 'name: a',
    env:
      'ETCD_ROOT_PASSWORD=secret ETCD_CONF_FILE=other.yaml ETCD_AUTO_TLS=false ETCD_CERT_FILE= ' +
      'ETCD_CLIENT_CERT_AUTH=false ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 ETCD_ON_K8S=yes ' +
      'ETCD_SNAPSHOTS_DIR=/snapshots ETCD_CFG_NAME=a ETCD_EXTRA_AUTH_FLAGS=',
  },
  "Bitnami's variables alone": { env: 'ETCD_ROOT_PASSWORD=secret ETCD_CONF_FILE=other.yaml' },
  "clients' and scripts' variables": {
    env:
      'ETCDCTL_CACERT=ca ETCDCTL_CERT=c ETCDCTL_KEY=k ETCD_CA_CERT_FILE=ca ETCD_CACERT=ca ' +
      'ETCD_CERT=c ETCD_KEY=k ETCD_CLIENT_CERT=c ETCD_CLIENT_CERT_PATH=c ETCD_CLIENT_CA_FILE=ca ' +
      'ETCD_CLIENT_CRT_FILE=c ETCD_CERT_DIR=d ETCD_SSL_DIR=d ETCD_BACKUP_DIR=d ETCD_CORES=2 ' +
      'ETCD_ENDPOINTS=https://a:2379 ETCD_UNSUPPORTED_ARCH=arm64 ETCD_CONFIG=etcd.env ETCD_CORS=*',
  },
  "the empty and false values of etcd's sample file, also at the top level": {
    yaml:
      'cors:\ncert-file:\ntrusted-ca-file: ""\nclient-cert-auth: false\nauto-tls: false\n' +
      'peer-transport-security:\n  cert-file:\n  client-cert-auth: false\n  allowed-cn:\n' +
      'tls-min-version: TLS1.2\ncipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256]',
  },
  'other unknown keys': {
    yaml: 'backup-dir: /b\nlog-file: a\nenable-v3: true\nzzz: {a: [{b: 1}]}',
  },
  'a misplaced client-cert-auth where the CA file already requires certificates': {
    yaml: `${MTLS}${PEER_MTLS}  peer-client-cert-auth: true\nclient-cert-auth: true`,
  },
  'the same settings in the file and beside it, with other paths': {
    yaml: `${MTLS}${PEER_MTLS}`,
    flags: '--cert-file=x --key-file=y --auto-tls --client-cert-auth --trusted-ca-file=z',
    env: 'ETCD_PEER_CERT_AUTH=true ETCD_PEER_TRUSTED_CA_FILE=z',
  },
  'a plain URL beside a TLS one': { yaml: MTLS.replace(':2379', ':2379,http://127.0.0.1:4001') },
  'peer certificates and a CA with plain peer URLs': {
    yaml: 'peer-transport-security: {cert-file: c, key-file: k, trusted-ca-file: ca}',
  },
  'an anchor for the peers only, and an override of a merged key': {
    yaml:
      'x-tls: &tls {cert-file: c, key-file: k, client-cert-auth: true}\n' +
      'listen-peer-urls: https://127.0.0.1:2380\npeer-transport-security: *tls\n' +
      'client-transport-security: {<<: *tls, client-cert-auth: false}',
  },
  'a mapping that contains itself': { yaml: 'a: &a {b: *a, c: *a}' },
  'a flag that a later one overrides': { flags: '--client-cert-auth --client-cert-auth=false' },
  "a v2 proxy with the members' settings": {
    flags: '--proxy=on --peer-client-cert-auth --cert-file=c --key-file=k --trusted-ca-file=ca',
  },
  'settings for a backup or a console that is off': {
    yaml: 'backup-age-recipient: a\nbackup-retension: 8760h\nconsole-acess: read-only',
  },
  'a console that already admits only logins': {
    yaml: 'console: true\nconsole-access: login',
    flags: '--console-access=login',
  },
  'a longer retention than the ignored one': { yaml: BACKUP, flags: '--backup-retention=1h' },
};

describe('CFG-I6: a setting that protects access or backups', () => {
  for (const [given, message, hint] of STOPPED)
    it(`${JSON.stringify(given)} -> no start`, () =>
      assert.rejects(loadGiven(given), (error: Error & { code: string; hint: string }) => {
        assert.equal(error.code, 'CONFIG_REFUSED', error.message);
        assert.ok(error.message.includes(message), error.message);
        assert.ok(error.hint.includes(hint), error.hint);
        return true;
      }));

  for (const [name, given] of Object.entries(STARTED))
    it(`${name} -> a start`, async () => {
      const { config } = await loadGiven(given);
      assert.equal(config.ignored.rootPasswordFile, undefined);
    });

  it('the message omits the values', () =>
    assert.rejects(loadGiven({ env: 'ETCD_BACKUP_URI=s3://a:hunter2@b' }), (error: Error) => {
      assert.doesNotMatch(error.message + JSON.stringify(error), /hunter2/);
      return true;
    }));

  it('an ignored root-password-file stops the start unless auth is already enabled', async () => {
    for (const given of [
      { yaml: '', env: 'ETCD_ROOT_PASSWORD_FILE=p' },
      { yaml: '', flags: '--root-password-file=p' },
      { yaml: 'root-password: secret' },
      { env: 'ETCD_ROOT_PASWORD_FILE=p' },
    ]) {
      const { ignored } = (await loadGiven(given)).config;
      assert.throws(() => checkIgnoredPassword(ignored, false), { code: 'CONFIG_REFUSED' });
      checkIgnoredPassword(ignored, true);
    }
    const both = await loadGiven({
      yaml: 'root-password-file: a',
      flags: '--root-password-file=b',
    });
    checkIgnoredPassword(both.config.ignored, false);
  });

  it("the CRL files and the clients' allowed names have YAML keys, also etcd's", async () => {
    for (const yaml of [
      `${MTLS}  allowed-cn: [app]\n  crl-file: a\n${PEER_MTLS}  crl-file: b`,
      `${MTLS}  allowed-cn: [app]\n${PEER_MTLS}ClientTLSInfo: {CRLFile: a}\nPeerTLSInfo: {CRLFile: b}`,
    ]) {
      const { clientTls, peerTls } = (await loadGiven({ yaml })).config;
      assert.deepEqual(
        [clientTls?.allowedCommonNames, clientTls?.crlFile, peerTls.accepting?.crlFile],
        [['app'], 'a', 'b'],
      );
    }
  });
});

describe('ignored data directories', () => {
  const unit = 'ETCD_DATA_DIR=/var/lib/etcd UNIT_DEFAULT_ETCD_DATA_DIR=/var/lib/etcd';
  const cases: readonly (readonly [Given, readonly string[]])[] = [
    [{ yaml: '', flags: '--data-dir=/a' }, ['/a']],
    [{ yaml: 'data-dir: /b', env: 'ETCD_DATA_DIR=/a' }, ['/a']],
    [{ yaml: 'data-dir: /a', env: 'ETCD_DATA_DIR=/a' }, []],
    [{ yaml: 'datadir: /a' }, ['/a']],
    [{ env: 'ETCD_DATADIR=/a' }, ['/a']],
    [{ yaml: '', flags: '--name=a' }, ['a.etcd']],
    [{ yaml: 'name: a', env: unit }, ['/var/lib/etcd']],
    [{ yaml: 'data-dir: /b', env: unit }, []],
  ];
  for (const [given, paths] of cases)
    it(`${JSON.stringify(given)} -> ${JSON.stringify(paths)}`, async () => {
      const { dataDirs } = (await loadGiven(given)).config.ignored;
      assert.deepEqual(
        dataDirs.map(({ path }) => path),
        paths,
      );
    });
});
