import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, symlinkSync } from 'node:fs';
import { describe, it } from 'node:test';
import { parseCertificate } from '../../../../../src/server/net/tls/parsed-certificate.ts';
import { readSystemAuthorities } from '../../../../../src/server/net/tls/system-authorities.ts';
import { authority, type Made, pemOf } from '../../../../support/tls/chain-maker.ts';
import { TlsFiles } from '../../../../support/tls/tls-files.ts';

const parsed = (made: Made): ReturnType<typeof parseCertificate> =>
  parseCertificate(new X509Certificate(pemOf(made)));

describe('readSystemAuthorities', () => {
  it('loads SSL_CERT_FILE, SSL_CERT_DIR, NODE_EXTRA_CA_CERTS; skips bad files', async () => {
    const all = await Promise.all(['a', 'b', 'c', 'd', 'e'].map((name) => authority(name)));
    const [a, b, c, d, e] = all as [Made, Made, Made, Made, Made];
    const files = new TlsFiles();
    for (const directory of ['one', 'two']) mkdirSync(files.path(directory));
    files.write(files.caFile, `# a comment\n${pemOf(a)}`);
    files.write(files.path('one/b.pem'), pemOf(b));
    files.write(files.path('one/odd.pem'), pemOf(e).replace(/\n[A-Za-z]/, '\n!'));
    files.write(files.path('two/c'), pemOf(c));
    symlinkSync(files.path('one/b.pem'), files.path('two/b.pem'));
    symlinkSync('gone', files.path('two/gone.pem'));
    files.write(files.path('extra.pem'), pemOf(d));
    const paths = {
      SSL_CERT_FILE: files.caFile,
      SSL_CERT_DIR: `${files.path('one')}:${files.path('two')}:${files.path('none')}`,
    };
    const known = (env: Record<string, string>): boolean[] => {
      const pool = readSystemAuthorities(env);
      return all.map((one) => pool.has(parsed(one)));
    };
    assert.deepEqual(known(paths), [true, true, true, false, false]);
    const more = { ...paths, NODE_EXTRA_CA_CERTS: files.path('extra.pem') };
    assert.deepEqual(known(more), [true, true, true, true, false]);
    const none = { SSL_CERT_FILE: files.path('none'), SSL_CERT_DIR: files.path('none') };
    assert.deepEqual(known(none), [false, false, false, false, false]);
    files.remove();
  });
});
