import assert from 'node:assert/strict';
import type { LookupOptions } from 'node:dns';
import { it } from 'node:test';
import { directLookup } from '../../../../../src/server/platform/dns/direct-lookup.ts';
import { DnsServer } from '../../../../support/fakes/dns-server.ts';

const FILES: Record<string, string> = {
  '/etc/hosts': '# 10.9.9.9 m1\r\n10.0.0.1\tM1 alias # m2\r\nfd00::1 m1\r\n',
  '/etc/resolv.conf': 'search x.example\n',
};

it('a direct lookup uses the hosts file, then DNS with the search domains', async (t) => {
  const hosts = { 'm1.x.example': '10.0.1.1', 'm2.x.example': '10.0.1.2' };
  const dns = await DnsServer.start({ hosts });
  t.after(() => dns.close());
  const lookup = directLookup([dns.address], (path) => ({
    text: FILES[path] ?? '',
    refresh: () => Promise.resolve(),
  }));
  const find = (name: string, options: LookupOptions = {}) =>
    new Promise((resolve) => lookup(name, options, (error, found) => resolve(error ?? found)));

  assert.deepEqual(await find('m1', { all: true }), [
    { address: '10.0.0.1', family: 4 },
    { address: 'fd00::1', family: 6 },
  ]);
  assert.equal(await find('m1', { family: 6 }), 'fd00::1');
  assert.equal(await find('alias.'), '10.0.0.1');
  assert.deepEqual(dns.asked, []);
  assert.equal(await find('m2'), '10.0.1.2');
  assert.match(String(await find('m3')), /ENOTFOUND m3/);
});
