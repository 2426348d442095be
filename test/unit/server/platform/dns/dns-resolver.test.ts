import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { dnsNames, searchedNames } from '../../../../../src/server/platform/dns/dns-resolver.ts';
import { DnsServer } from '../../../../support/fakes/dns-server.ts';

describe('dns-resolver: search domains of resolv.conf', () => {
  const cases: readonly (readonly [string, string, readonly string[]])[] = [
    ['search x.example y.example.\n', 'a.b', ['a.b.', 'a.b.x.example.', 'a.b.y.example.']],
    ['domain x.example\n', 'a', ['a.x.example.', 'a.']],
    ['search x\noptions timeout:1 ndots:5\n', 'a.b.c', ['a.b.c.x.', 'a.b.c.']],
    [
      'search x\noptions ndots:99\n',
      `${'a.'.repeat(15)}a`,
      [`${'a.'.repeat(15)}a.`, `${'a.'.repeat(15)}a.x.`],
    ],
    ['search x\nsearch y\n# search z\n', 'a.b', ['a.b.', 'a.b.y.']],
    ['search x\n', 'a.b.', ['a.b.']],
    [
      `search ${'x'.repeat(60)}.${'y'.repeat(60)}\n`,
      `a.${'b.'.repeat(70)}c`,
      [`a.${'b.'.repeat(70)}c.`],
    ],
  ];
  for (const [settings, name, expected] of cases) {
    it(`with ${JSON.stringify(settings.slice(0, 40))}, lists the names to query for ${name.slice(0, 10)}`, () => {
      assert.deepEqual(searchedNames(name, settings), expected);
    });
  }
});

it('SRV records of a short domain are found through a search domain', async () => {
  const records = [{ target: 'm0.x.example.', port: 2380 }];
  const dns = await DnsServer.start({ services: { 'etcd-server.etcd.x.example': records } });
  const names = dnsNames([dns.address], () => 'search x.example\n');
  try {
    const found = await names.services('etcd-server', 'etcd');
    assert.deepEqual(
      found.map(({ target, port }) => `${target}:${port}`),
      ['m0.x.example:2380'],
    );
    await assert.rejects(names.services('etcd-server', 'other'), {
      message: 'lookup _etcd-server._tcp.other: no such host',
    });
  } finally {
    dns.close();
  }
});
