import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { describe, it } from 'node:test';
import { parseCertificate } from '../../../../../src/server/net/tls/parsed-certificate.ts';
import {
  authority,
  constraint,
  dns,
  ip,
  keyId,
  keyUsage,
  make,
  names,
  pemOf,
  usedBy,
} from '../../../../support/tls/chain-maker.ts';

const root = await authority('root');
const made = await make('leaf', {
  by: root,
  extensions: [
    names(dns('a.example'), ip('10.0.0.1')),
    constraint('permitted', 0x82, 'example'),
    keyUsage('digitalSignature'),
    usedBy('client'),
    await keyId(root),
  ],
});
const certificate = new X509Certificate(pemOf(made));

/** Undefined if OpenSSL rejects it, so that it never reaches the parser. */
function accepted(der: Buffer): X509Certificate | undefined {
  try {
    return new X509Certificate(der);
  } catch {
    return undefined;
  }
}

describe('parseCertificate', () => {
  it('a corrupt certificate -> parsed or TLS_DER, never another error', () => {
    const { raw } = certificate;
    let rejected = 0;
    for (let at = 0; at < raw.length; at++) {
      for (const change of [0x01, 0x80, 0xff]) {
        const corrupt = accepted(Buffer.from(raw.with(at, (raw[at] ?? 0) ^ change)));
        try {
          if (corrupt !== undefined) parseCertificate(corrupt);
        } catch (error) {
          assert.equal(
            (error as { code?: string }).code,
            'TLS_DER',
            `byte ${at}: ${String(error)}`,
          );
          rejected++;
        }
      }
    }
    assert.ok(rejected > 50, `${rejected} of those that OpenSSL accepts were rejected`);
  });

  it('a duplicate extension or a negative serial number -> TLS_DER', async () => {
    const twice = await make('leaf', { extensions: [names(dns('a')), names(dns('b'))] });
    const negative = Buffer.from(certificate.raw);
    negative[negative.indexOf(Buffer.from(certificate.serialNumber, 'hex'))] = 0x90;
    for (const one of [new X509Certificate(pemOf(twice)), new X509Certificate(negative)])
      assert.throws(() => parseCertificate(one), { code: 'TLS_DER' });
  });
});
