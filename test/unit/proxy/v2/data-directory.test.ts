/** Tests the v2 proxy's data directory: role detection, the cluster file and the initial peers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { DiscoveryConfig } from '../../../../src/member/config/discovery-config.ts';
import { ClusterFile } from '../../../../src/proxy/v2/cluster-file.ts';
import { firstPeers } from '../../../../src/proxy/v2/first-peers.ts';
import { previousRole } from '../../../../src/proxy/v2/role.ts';
import { MemoryFileSystem } from '../../../sim/memory-file-system.ts';
import { load } from '../../../support/config-sources.ts';
import { FakeNames } from '../../../support/fakes/fake-names.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

function withFiles(files: Readonly<Record<string, string>>): MemoryFileSystem {
  const system = new MemoryFileSystem();
  for (const [path, text] of Object.entries(files)) {
    system.makeDirectory(path.slice(0, path.lastIndexOf('/')));
    const file = system.open(path, 'create');
    file.write(Buffer.from(text), 0);
    file.close();
  }
  return system;
}

describe('role detection from the data directory', () => {
  const SEGMENT = '0000000000000000-0000000000000000.wal';
  const rows: readonly (readonly [string, readonly string[], 'member' | 'proxy' | undefined])[] = [
    ['an empty directory', [], undefined],
    ['other files', ['/data/lost+found/x'], undefined],
    ['a member', [`/data/member/wal/${SEGMENT}`], 'member'],
    ['a member without a WAL', ['/data/member/snap/db'], 'member'],
    ['a proxy', ['/data/proxy/cluster'], 'proxy'],
    [
      'a proxy with a leftover member directory',
      ['/data/member/snap/db', '/data/proxy/cluster'],
      'proxy',
    ],
  ];
  for (const [what, paths, role] of rows) {
    it(`${what} -> ${role}`, () => {
      const files = withFiles(Object.fromEntries(paths.map((path) => [path, ''])));
      const directories = { dataDir: '/data', walDir: '' };
      assert.equal(previousRole(directories, files, new RecordingLogger()), role);
    });
  }

  it('both member and proxy data -> rejected, also with a separate WAL directory', () => {
    for (const [walDir, log] of [
      ['', '/data/member/wal'],
      ['/log', '/log'],
    ] as const) {
      const files = withFiles({
        [`${log}/${SEGMENT}`]: '',
        '/data/member/kv/x': '',
        '/data/proxy/cluster': '',
      });
      assert.throws(
        () => previousRole({ dataDir: '/data', walDir }, files, new RecordingLogger()),
        {
          code: 'V2_PROXY_DATA_DIR',
          message: 'invalid datadir; both member and proxy directories exist',
        },
      );
    }
  });
});

describe('ClusterFile', () => {
  it("uses etcd's format, and is replaced atomically", () => {
    const files = withFiles({ '/data/proxy/cluster.bak': 'left by a crash, and longer' });
    const file = new ClusterFile(files, '/data/proxy');
    assert.equal(file.read(), undefined);
    file.write(['http://127.0.0.1:32080']);
    assert.deepEqual(file.read(), ['http://127.0.0.1:32080']);
    const text = Buffer.from(files.readFile('/data/proxy/cluster')).toString();
    assert.equal(text, '{"PeerURLs":["http://127.0.0.1:32080"]}');
    assert.deepEqual(files.list('/data/proxy'), ['cluster']);
  });

  for (const text of ['', 'x', '{}', '{"PeerURLs":null}', '{"PeerURLs":[]}', '{"PeerURLs":[1]}']) {
    it(`${JSON.stringify(text)} -> rejected with a remedy`, () => {
      const files = withFiles({ '/data/proxy/cluster': text });
      assert.throws(() => new ClusterFile(files, '/data/proxy').read(), {
        code: 'V2_PROXY_FILE',
        message:
          '/data/proxy/cluster has no valid list of peer URLs: remove it, so that the proxy discovers the members again',
      });
    });
  }
});

describe('firstPeers', () => {
  const find = async (argv: readonly string[], saved?: readonly string[]) => {
    const { config } = await load({ argv: ['--proxy=on', ...argv] });
    const logger = new RecordingLogger();
    const queried: DiscoveryConfig[] = [];
    const peers = await firstPeers(config, {
      file: { path: '/cluster', read: () => saved },
      names: new FakeNames({
        hosts: { 'a.example': '10.0.0.1', localhost: '127.0.0.1' },
        services: { 'etcd-server.example': [{ target: 'a.example.', port: 2380 }] },
      }),
      discover: (service) => {
        queried.push(service);
        return Promise.resolve(['b=http://b:1,b=http://b:2', 'a=http://a:1']);
      },
      logger,
    });
    return { peers, queried, logger };
  };

  it('takes peer URLs from --initial-cluster, DNS or a discovery service', async () => {
    const listed = await find(['--initial-cluster=b=http://b:1,a=http://a:1']);
    assert.deepEqual(listed.peers, ['http://a:1', 'http://b:1']);
    const named = await find(['--discovery-srv=example']);
    assert.deepEqual(named.peers, ['http://a.example:2380']);
    const found = await find(['--discovery=http://x/t']);
    assert.deepEqual(found.peers, ['http://a:1', 'http://b:1', 'http://b:2']);
    assert.equal(found.queried[0]?.token, 'http://x/t');
  });

  it('the cluster file takes precedence over discovery', async () => {
    const { peers, queried, logger } = await find(['--discovery=http://x/t'], ['http://c:1']);
    assert.deepEqual([peers, queried], [['http://c:1'], []]);
    assert.match(logger.lines[0]?.message ?? '', /^discovery is ignored/);
  });

  it('invalid URLs -> CONFIG_INVALID', () =>
    assert.rejects(find(['--initial-cluster=a=b']), { code: 'CONFIG_INVALID' }));
});
