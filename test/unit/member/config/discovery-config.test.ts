import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { V3DiscoveryConfig } from '../../../../src/member/config/discovery-config.ts';
import { load, loadYaml } from '../../../support/config-sources.ts';

const GIVEN = ['--discovery-token=t', '--discovery-endpoints=b:1,a:1'];

async function discoveryOf(...argv: string[]): Promise<V3DiscoveryConfig> {
  const { discovery } = (await load({ argv: [...GIVEN, ...argv] })).config;
  assert.ok(discovery?.api === 'v3');
  return discovery;
}

describe('discoveryConfig', () => {
  it('only a token and endpoints -> no TLS, and the default timeouts of etcd', async () => {
    const { config } = await load({ argv: GIVEN });
    assert.equal(config.initialClusterToken, 't');
    assert.deepEqual(config.discovery, {
      api: 'v3',
      token: 't',
      endpoints: ['a:1', 'b:1'],
      dialTimeoutMs: 2000,
      requestTimeoutMs: 5000,
      keepAliveTimeMs: 2000,
      keepAliveTimeoutMs: 6000,
      tls: undefined,
      user: undefined,
    });
  });

  it('each of the discovery TLS flags enables TLS', async () => {
    const plain = { shown: undefined, trustedCaFile: '', serverName: '', verifiesServer: true };
    const rows = [
      ['--discovery-insecure-transport=false', plain],
      ['--discovery-cacert=ca', { ...plain, trustedCaFile: 'ca' }],
      ['--discovery-insecure-skip-tls-verify', { ...plain, verifiesServer: false }],
      [
        '--discovery-cert=c --discovery-key=k',
        { ...plain, shown: { certFile: 'c', keyFile: 'k' } },
      ],
    ] as const;
    for (const [flags, tls] of rows) {
      assert.deepEqual((await discoveryOf(...flags.split(' '))).tls, tls, flags);
    }
    await assert.rejects(discoveryOf('--discovery-cert=c'), { code: 'CONFIG_INVALID' });
  });

  it('reads the password from --discovery-user or --discovery-password', async () => {
    const user = { name: 'a', password: 'b:c' };
    assert.deepEqual((await discoveryOf('--discovery-user=a:b:c')).user, user);
    const two = ['--discovery-user=a', '--discovery-password=b:c'];
    assert.deepEqual((await discoveryOf(...two)).user, user);
  });

  it('in YAML, the settings are in the discovery-config section', async () => {
    const { config } = await loadYaml('discovery-config: {token: t, client: {endpoints: [a:1]}}\n');
    assert.ok(config.discovery?.api === 'v3');
    assert.deepEqual(config.discovery.endpoints, ['a:1']);
  });

  it('--discovery -> the URL is the token of the cluster', async () => {
    const url = 'http://d.example/t';
    const { config } = await load({ argv: ['--discovery', url] });
    assert.deepEqual(config.discovery, { api: 'v2', token: url, needsProxy: false });
    assert.equal(config.initialClusterToken, url);
    await assert.rejects(load({ argv: ['--discovery=d.example/t'] }), { code: 'CONFIG_INVALID' });
  });
});
