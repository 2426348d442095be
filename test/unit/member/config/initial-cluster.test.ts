import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  discoveredCluster,
  initialClusterOf,
} from '../../../../src/member/config/initial-cluster.ts';
import { urlTexts } from '../../../../src/member/config/member-url.ts';
import { load } from '../../../support/config-sources.ts';
import { FakeNames, type KnownNames } from '../../../support/fakes/fake-names.ts';

async function clusterOf(known: KnownNames, ...argv: string[]) {
  const { config } = await load({ argv });
  const { own, members } = await initialClusterOf(config, new FakeNames(known));
  assert.equal(own.name, config.name);
  const all = members.map(({ name, peerUrls }) => `${name}=${urlTexts(peerUrls).join('+')}`);
  return { own: urlTexts(own.peerUrls), all: all.sort() };
}

const ownUrls = async (...argv: string[]): Promise<string[]> => (await clusterOf({}, ...argv)).own;

describe('initial-cluster', () => {
  it('defaults -> a single-member cluster', async () => {
    assert.deepEqual(await ownUrls(), ['http://localhost:2380']);
  });

  it('a separator in the name -> the hint names it', async () => {
    await assert.rejects(ownUrls('--name=a,b'), { hint: /--name "a,b" contains a comma/ });
    await assert.rejects(ownUrls('--name=a=b', '--initial-cluster=a=http://localhost:2380'), {
      hint: /--name "a=b" contains an equals sign/,
    });
  });

  it('several URLs of one member, in any order', async () => {
    const urls = await ownUrls(
      '--initial-cluster=default=http://h:2,,default=http://h:1',
      '--initial-advertise-peer-urls=http://h:1,http://h:2',
    );
    assert.deepEqual(urls, ['http://h:1', 'http://h:2']);
  });

  const spellings = [
    ['[::1]:1', '[0:0:0:0:0:0:0:1]:1'],
    ['[2001:DB8::A]:1', '[2001:db8:0::000a]:1'],
    ['[::ffff:10.0.0.1]:1', '10.0.0.1:1'],
    ['[::ffff:a00:1]:1', '10.0.0.1:1'],
  ] as const;
  for (const [advertised, listed] of spellings) {
    it(`${advertised} matches ${listed}`, async () => {
      const urls = await ownUrls(
        `--initial-advertise-peer-urls=http://${advertised}`,
        `--initial-cluster=default=http://${listed}`,
      );
      assert.deepEqual(urls, [`http://${listed}`]);
    });
  }

  // Errors as etcd 3.6.14 logs them.
  const bad: readonly (readonly [readonly string[], string])[] = [
    [
      ['--name=a', '--initial-cluster=b=http://localhost:2380'],
      'couldn\'t find local name "a" in the initial cluster configuration',
    ],
    [
      ['--initial-cluster='],
      'couldn\'t find local name "default" in the initial cluster configuration',
    ],
    [['--name='], 'couldn\'t find local name "" in the initial cluster configuration'],
    [
      ['--initial-cluster=foo'],
      'error setting up initial cluster: URL scheme must be http, https, unix, or unixs: ',
    ],
    [
      ['--initial-cluster=default=foo'],
      'error setting up initial cluster: URL scheme must be http, https, unix, or unixs: foo',
    ],
    [
      ['--initial-advertise-peer-urls=http://localhost:3380'],
      '--initial-cluster has default=http://localhost:2380 but missing from ' +
        '--initial-advertise-peer-urls=http://localhost:3380 ' +
        '(resolved urls: "http://localhost:3380" != "http://localhost:2380")',
    ],
    [
      ['--initial-cluster=default=http://localhost:2380,default=http://localhost:3380'],
      '--initial-cluster has default=http://localhost:3380 but missing from ' +
        '--initial-advertise-peer-urls=http://localhost:2380 ' +
        '(len(["http://localhost:2380"]) != len(["http://localhost:2380" "http://localhost:3380"]))',
    ],
    [
      ['--initial-advertise-peer-urls=http://localhost:2380,http://localhost:3380'],
      '--initial-advertise-peer-urls has http://localhost:3380 but missing from ' +
        '--initial-cluster=default=http://localhost:2380,default=http://localhost:3380',
    ],
    [
      [
        '--initial-cluster=default=http://localhost:3380,default=http://localhost:3380',
        '--initial-advertise-peer-urls=http://localhost:3380',
      ],
      'failed to resolve http://localhost:3380 to match ' +
        '--initial-cluster=default=http://localhost:3380 ' +
        '(len(["http://localhost:3380"]) != len(["http://localhost:3380" "http://localhost:3380"]))',
    ],
    [
      ['--initial-cluster=default=http://localhost:2380,b=http://localhost:2380'],
      'initial cluster b=http://localhost:2380,default=http://localhost:2380 has duplicate url',
    ],
  ];
  for (const [argv, message] of bad) {
    it(`${argv.join(' ')} -> ${message}`, () =>
      assert.rejects(ownUrls(...argv), { code: 'CONFIG_INVALID', message }));
  }

  it('several members -> all are returned, for a new or an existing cluster', async () => {
    const cluster = 'default=http://localhost:2380,b=http://10.0.0.2:2380,c=http://c:1';
    const all = ['b=http://10.0.0.2:2380', 'c=http://c:1', 'default=http://localhost:2380'];
    for (const state of ['new', 'existing']) {
      const argv = [`--initial-cluster=${cluster}`, `--initial-cluster-state=${state}`];
      assert.deepEqual((await clusterOf({}, ...argv)).all, all);
    }
  });

  it('joining an existing cluster -> the advertised URLs need not match', async () => {
    const argv = [
      '--initial-cluster-state=existing',
      '--initial-advertise-peer-urls=http://localhost:3380',
    ];
    assert.deepEqual(await ownUrls(...argv), ['http://localhost:2380']);
  });

  it('host names that resolve to the same address match', async () => {
    const known = { hosts: { a: '10.0.0.1', b: '10.0.0.1', six: 'fd00::1' } };
    const pairs = [
      ['http://a:1', 'http://b:1'],
      ['http://a:1', 'http://10.0.0.1:1'],
      ['https://six:1', 'https://[fd00::1]:1'],
    ];
    for (const [listed, advertised] of pairs) {
      const argv = [
        `--initial-cluster=default=${listed}`,
        `--initial-advertise-peer-urls=${advertised}`,
      ];
      assert.deepEqual((await clusterOf(known, ...argv)).own, [listed]);
    }
  });

  it('an unresolvable host name -> retried for 29 s, then an error', async () => {
    const argv = ['--initial-advertise-peer-urls=http://a:1'];
    const { config } = await load({ argv });
    const names = new FakeNames();
    await assert.rejects(initialClusterOf(config, names), {
      message:
        '--initial-cluster has default=http://localhost:2380 but missing from ' +
        '--initial-advertise-peer-urls=http://a:1 ' +
        '(failed to resolve "http://a:1" (lookup a: no such host))',
    });
    assert.equal(names.pausedMs, 29_000);
  });

  it('loadConfig does not validate it, since a member with data ignores it', async () => {
    const argv = [
      '--initial-cluster=a=http://h:1,b=http://h:2',
      '--initial-cluster-state=existing',
    ];
    assert.equal((await load({ argv })).config.initialClusterState, 'existing');
  });
});

describe('initial-cluster: --discovery-srv', () => {
  const ARGV = [
    '--name=n',
    '--discovery-srv=example.com',
    '--initial-advertise-peer-urls=http://a.example.com:2380',
  ];
  const hosts = {
    'a.example.com': '10.0.0.1',
    'b.example.com': '10.0.0.2',
    'c.example.com': '10.0.0.3',
  };
  const records = ['b', 'a', 'c'].map((host) => ({ target: `${host}.example.com.`, port: 2380 }));

  it('the local member is found by its address, and the others are numbered', async () => {
    const services = { 'etcd-server.example.com': records };
    assert.deepEqual((await clusterOf({ hosts, services }, ...ARGV)).all, [
      '0=http://b.example.com:2380',
      '1=http://c.example.com:2380',
      'n=http://a.example.com:2380',
    ]);
  });

  it('--discovery-srv-name adds a suffix, and -ssl records yield https URLs', async () => {
    const services = { 'etcd-server-ssl-x.example.com': records };
    const argv = [
      '--name=n',
      '--discovery-srv=example.com',
      '--discovery-srv-name=x',
      '--initial-advertise-peer-urls=https://a.example.com:2380',
    ];
    const { own } = await clusterOf({ hosts, services }, ...argv);
    assert.deepEqual(own, ['https://a.example.com:2380']);
  });

  const bad: readonly (readonly [string, KnownNames, string])[] = [
    [
      'no records',
      { hosts },
      'error querying DNS SRV records for _etcd-server-ssl ' +
        'lookup _etcd-server-ssl._tcp.example.com: no such host\n' +
        'error querying DNS SRV records for _etcd-server ' +
        'lookup _etcd-server._tcp.example.com: no such host',
    ],
    [
      'no record for the local member',
      { hosts, services: { 'etcd-server.example.com': records.slice(0, 1) } },
      'cannot find local etcd member "n" in SRV records',
    ],
    [
      'a scheme mismatch',
      { hosts, services: { 'etcd-server-ssl.example.com': records.slice(1, 2) } },
      'error querying DNS SRV records for _etcd-server-ssl bootstrap at ' +
        'https://a.example.com:2380 from DNS for etcd-server-ssl has scheme mismatch with ' +
        'expected peer http://a.example.com:2380\n' +
        'error querying DNS SRV records for _etcd-server ' +
        'lookup _etcd-server._tcp.example.com: no such host',
    ],
  ];
  for (const [name, known, reason] of bad) {
    it(`${name} -> etcd's error message`, () =>
      assert.rejects(clusterOf(known, ...ARGV), {
        code: 'CONFIG_INVALID',
        message: `error setting up initial cluster: ${reason}`,
      }));
  }
});

describe('initial-cluster: members from a discovery service', () => {
  const textsOf = (...found: string[]): (readonly [string, string])[] =>
    discoveredCluster(found, 'a').members.map(({ name, peerUrls }) => [
      name,
      urlTexts(peerUrls).join(),
    ]);

  it('parses members with one or several peer URLs', () => {
    assert.deepEqual(textsOf('b=http://b:1,b=http://b:2', 'a=http://a:1'), [
      ['b', 'http://b:1,http://b:2'],
      ['a', 'http://a:1'],
    ]);
  });

  it('rejects an invalid URL, duplicates, and a list without the local member', () => {
    const rows = [
      [['a=x'], 'discovery: invalid peer URL'],
      [['a=http://a:1', 'a=http://b:1'], 'discovery: found duplicate name "a"'],
      [
        ['a=http://a:1', 'b=http://a:1'],
        'discovery cluster a=http://a:1,b=http://a:1 has duplicate url',
      ],
      [['b=http://a:1'], 'couldn\'t find local name "a" in the initial cluster configuration'],
    ] as const;
    for (const [found, message] of rows) {
      assert.throws(() => textsOf(...found), { code: 'CONFIG_INVALID', message });
    }
  });
});
