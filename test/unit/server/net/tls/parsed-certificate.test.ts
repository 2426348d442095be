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

describe('parseCertificate', () => {
  it('a corrupt or truncated certificate -> parsed or TLS_DER, never another error', () => {
    const { raw, validFrom, validTo } = certificate;
    let rejected = 0;
    for (let at = 0; at < raw.length; at++) {
      for (const change of [0x01, 0x80, 0xff]) {
        const corrupt = Buffer.from(raw);
        corrupt[at] = (corrupt[at] ?? 0) ^ change;
        try {
          parseCertificate({ raw: corrupt, validFrom, validTo } as X509Certificate);
        } catch (error) {
          assert.equal((error as { code?: string }).code, 'TLS_DER', `byte ${at}`);
          rejected++;
        }
      }
    }
    assert.ok(rejected > 100);
    for (let end = 0; end < raw.length; end++) {
      const truncated = { raw: raw.subarray(0, end), validFrom, validTo } as X509Certificate;
      assert.throws(() => parseCertificate(truncated), { code: 'TLS_DER' });
    }
  });

  it('a duplicate extension or a negative serial number -> TLS_DER', async () => {
    const twice = await make('leaf', { extensions: [names(dns('a')), names(dns('b'))] });
    const { raw, validFrom, validTo } = certificate;
    const negative = Buffer.from(raw);
    negative[negative.indexOf(Buffer.from(certificate.serialNumber, 'hex'))] = 0x90;
    for (const one of [new X509Certificate(pemOf(twice)), { raw: negative, validFrom, validTo }]) {
      assert.throws(() => parseCertificate(one as X509Certificate), { code: 'TLS_DER' });
    }
  });
});
