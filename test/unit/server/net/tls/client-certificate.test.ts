import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { describe, it } from 'node:test';
import {
  checkAddress,
  type Hosts,
  systemHosts,
} from '../../../../../src/server/net/tls/client-certificate.ts';
import { Authority, type LeafOptions } from '../../../../support/tls/certificates.ts';

const authority = await Authority.make('ca');

async function certificateFor(names: Omit<LeafOptions, 'commonName'>): Promise<X509Certificate> {
  return new X509Certificate((await authority.sign({ commonName: 'm', ...names })).certificate);
}

const NAMES: Readonly<Record<string, readonly string[]>> = {
  '10.0.0.1': ['m1.example', 'm1.inner.example'],
};
const ADDRESSES: Readonly<Record<string, readonly string[]>> = {
  'm2.example': ['10.0.0.2', '2001:0db8::2'],
};

const hosts: Hosts = {
  namesOf: (address) => lookupResult(NAMES[address]),
  addressesOf: (name) => lookupResult(ADDRESSES[name]),
};

function lookupResult(found: readonly string[] | undefined): Promise<readonly string[]> {
  return found === undefined
    ? Promise.reject(new TypeError('no such host'))
    : Promise.resolve(found);
}

describe('checkAddress', () => {
  it('a certificate without SANs is accepted from any address', async () => {
    await checkAddress(await certificateFor({}), '10.9.9.9', hosts);
  });

  const good: readonly (readonly [string, Omit<LeafOptions, 'commonName'>, string])[] = [
    ['a matching IP SAN', { ips: ['10.0.0.9', '10.0.0.1'] }, '10.0.0.1'],
    ['an IPv4-mapped source address', { ips: ['10.0.0.1'] }, '::ffff:10.0.0.1'],
    ['a matching IPv6 SAN', { ips: ['2001:db8::2'] }, '2001:0db8:0::2'],
    ['a DNS SAN found by reverse lookup', { dnsNames: ['m1.example'] }, '10.0.0.1'],
    ['a wildcard that matches the reverse lookup', { dnsNames: ['*.example'] }, '10.0.0.1'],
    [
      'a DNS SAN that resolves to the source',
      { dnsNames: ['no.example', 'm2.example'] },
      '10.0.0.2',
    ],
    ['a DNS SAN that resolves to the IPv6 source', { dnsNames: ['m2.example'] }, '2001:db8::2'],
    ['only the DNS SAN matches', { ips: ['10.9.9.9'], dnsNames: ['m1.example'] }, '10.0.0.1'],
  ];
  for (const [name, names, address] of good) {
    it(`${name} -> valid`, async () => checkAddress(await certificateFor(names), address, hosts));
  }

  // The messages match etcd 3.6.14, except for the resolver's error text.
  const bad: readonly (readonly [string, Omit<LeafOptions, 'commonName'>, string, string])[] = [
    [
      'IP SANs of other hosts',
      { ips: ['10.0.0.9', '2001:db8::9'] },
      '::ffff:10.0.0.1',
      'x509: certificate is valid for 10.0.0.9, 2001:db8::9, not 10.0.0.1',
    ],
    [
      'a name of another host',
      { dnsNames: ['m2.example'] },
      '10.0.0.1',
      'tls: "10.0.0.1" does not match any of DNSNames ["m2.example"]',
    ],
    [
      'names that do not resolve',
      { ips: ['10.0.0.9'], dnsNames: ['no.example', '*.no.example'] },
      '10.0.0.3',
      'tls: "10.0.0.3" does not match any of DNSNames ["no.example" "*.no.example"] (no such host)',
    ],
    [
      'a wildcard for subdomains of the source host',
      { dnsNames: ['*.m1.example'] },
      '10.0.0.1',
      'tls: "10.0.0.1" does not match any of DNSNames ["*.m1.example"]',
    ],
  ];
  for (const [name, names, address, message] of bad) {
    it(`TLS-I4: ${name} -> rejected`, async () => {
      const certificate = await certificateFor(names);
      await assert.rejects(async () => checkAddress(certificate, address, hosts), {
        code: 'TLS_REFUSED',
        message,
      });
    });
  }

  it('the system resolver matches localhost to 127.0.0.1', async () => {
    await checkAddress(await certificateFor({ dnsNames: ['localhost'] }), '127.0.0.1', systemHosts);
  });
});
