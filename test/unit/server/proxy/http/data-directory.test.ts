/** What a proxy reads from its data directory and writes there, and what it makes of a process. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { DiscoveryConfig } from '../../../../../src/server/config/discovery-config.ts';
import { ClusterFile } from '../../../../../src/server/proxy/http/cluster-file.ts';
import { firstPeers } from '../../../../../src/server/proxy/http/first-peers.ts';
import { formerRole } from '../../../../../src/server/proxy/http/role.ts';
import { MemoryFileSystem } from '../../../../sim/memory-file-system.ts';
import { load } from '../../../../support/config-sources.ts';
import { FakeNames } from '../../../../support/fake-names.ts';
import { RecordingLogger } from '../../../../support/recording-logger.ts';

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

describe('role', () => {
  const SEGMENT = '0000000000000000-0000000000000000.wal';
  const rows: readonly (readonly [string, readonly string[], 'member' | 'proxy' | undefined])[] = [
    ['nothing', [], undefined],
    ['other files', ['/data/lost+found/x'], undefined],
    ['a member', [`/data/member/wal/${SEGMENT}`], 'member'],
    ['a member that has not begun', ['/data/member/snap/db'], 'member'],
    ['a proxy', ['/data/proxy/cluster'], 'proxy'],
    [
      'a proxy, and what etcd left of a member',
      ['/data/member/snap/db', '/data/proxy/cluster'],
      'proxy',
    ],
  ];
  for (const [what, paths, role] of rows) {
    it(`${what} -> ${role}`, () => {
      const files = withFiles(Object.fromEntries(paths.map((path) => [path, ''])));
      const places = { dataDir: '/data', walDir: '' };
      assert.equal(formerRole(places, files, new RecordingLogger()), role);
    });
  }

  it('a member and a proxy -> refused, wherever the log lies', () => {
    for (const [walDir, log] of [
      ['', '/data/member/wal'],
      ['/log', '/log'],
    ] as const) {
      const files = withFiles({
        [`${log}/${SEGMENT}`]: '',
        '/data/member/kv/x': '',
        '/data/proxy/cluster': '',
      });
      assert.throws(() => formerRole({ dataDir: '/data', walDir }, files, new RecordingLogger()), {
        code: 'V2_PROXY_DATA_DIR',
        message: 'invalid datadir; both member and proxy directories exist',
      });
    }
  });
});

describe('ClusterFile', () => {
  it('is that of etcd, and replaced as a whole', () => {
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
    it(`${JSON.stringify(text)} -> refused, with what to do`, () => {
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
  const find = async (argv: readonly string[], kept?: readonly string[]) => {
    const { config } = await load({ argv: ['--proxy=on', ...argv] });
    const logger = new RecordingLogger();
    const asked: DiscoveryConfig[] = [];
    const peers = await firstPeers(config, {
      file: { path: '/cluster', read: () => kept },
      names: new FakeNames({
        hosts: { 'a.example': '10.0.0.1', localhost: '127.0.0.1' },
        services: { 'etcd-server.example': [{ target: 'a.example.', port: 2380 }] },
      }),
      discover: (service) => {
        asked.push(service);
        return Promise.resolve(['b=http://b:1,b=http://b:2', 'a=http://a:1']);
      },
      logger,
    });
    return { peers, asked, logger };
  };

  it('those of --initial-cluster, of DNS, or of a discovery service', async () => {
    const listed = await find(['--initial-cluster=b=http://b:1,a=http://a:1']);
    assert.deepEqual(listed.peers, ['http://a:1', 'http://b:1']);
    const named = await find(['--discovery-srv=example']);
    assert.deepEqual(named.peers, ['http://a.example:2380']);
    const found = await find(['--discovery=http://x/t']);
    assert.deepEqual(found.peers, ['http://a:1', 'http://b:1', 'http://b:2']);
    assert.equal(found.asked[0]?.token, 'http://x/t');
  });

  it('those that it has noted come before all others', async () => {
    const { peers, asked, logger } = await find(['--discovery=http://x/t'], ['http://c:1']);
    assert.deepEqual([peers, asked], [['http://c:1'], []]);
    assert.match(logger.lines[0]?.message ?? '', /^discovery is ignored/);
  });

  it('URLs that are none -> refused', () =>
    assert.rejects(find(['--initial-cluster=a=b']), { code: 'CONFIG_INVALID' }));
});
