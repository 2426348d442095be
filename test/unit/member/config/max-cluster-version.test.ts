import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { peerServerVersion } from '../../../../src/member/cluster/versions.ts';
import { loadConfig } from '../../../../src/member/config/load-config.ts';

async function load(file: string, flags: string[] = [], environment = {}) {
  const argv = ['--config-file=etcd.yaml', ...flags];
  const readFile = (path: string) => Buffer.from(path === 'etcd.yaml' ? file : '');
  const loaded = await loadConfig({ argv, environment, readFile, defaultHost: () => undefined });
  return loaded.asks === 'run' ? loaded.config.maxClusterVersion : assert.fail();
}

describe('--max-cluster-version', () => {
  it('accepts the usual spellings of a version', async () => {
    for (const text of ['3.5', '"3.5"', '3.5.30', 'v3.5.0'])
      assert.equal(await load(`max-cluster-version: ${text}\r\n`), '3.5.0');
    assert.equal(await load('name: a'), undefined);
  });

  it('applies despite --config-file, and is never silently ignored', async () => {
    assert.equal(await load('name: a', ['--max-cluster-version=3.6']), '3.6.0');
    assert.equal(await load('name: a', [], { ETCD_MAX_CLUSTER_VERSION: '3.6' }), '3.6.0');
    for (const file of ['max-cluster-version: 3.4', 'name: a\n---\nmax-cluster-version: 3.5'])
      await assert.rejects(load(file), /max-cluster-version/);
  });

  it('lowers the version that peers see, but not below that of the cluster', () => {
    const seen = [undefined, '3.5.0', '3.6.0', '3.7.0'].map((at) => peerServerVersion('3.5.0', at));
    assert.deepEqual(seen, ['3.5.0', '3.5.0', '3.6.0', '3.7.5']);
    assert.equal(peerServerVersion(undefined, '3.5.0'), '3.7.5');
  });
});
