import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { CertificateExpiry } from '../../../../../src/server/net/tls/certificate-expiry.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { Authority } from '../../../../support/tls/certificates.ts';
import { TlsFiles } from '../../../../support/tls/tls-files.ts';

const DAY_MS = 86_400_000;

async function scene(t: TestContext, use: 'cert' | 'trusted-ca' = 'cert') {
  const files = new TlsFiles();
  t.after(() => files.remove());
  const [authority, startMs] = [await Authority.make('ca'), Date.now()];
  let nowMs = startMs;
  const expiry = await CertificateExpiry.load([{ use, file: files.certFile }], {
    wallMs: () => nowMs,
  });
  return {
    write: (pem: string) => {
      files.write(files.certFile, pem);
      return expiry.refresh();
    },
    expiry,
    pem: async (commonName: string, days: number, ageDays = 365) =>
      (await authority.sign({ commonName, validDays: [-ageDays, days] })).certificate,
    warningsAt: (day: number) => {
      const logger = new RecordingLogger();
      nowMs = startMs + day * DAY_MS;
      expiry.warn(logger);
      return logger.lines.map(
        ({ message, fields }) => `${message}: ${fields?.['subject'] as string}`,
      );
    },
  };
}

describe('certificate expiry', () => {
  it('warns daily from 30 days before, at once after the expiry, and no more after a renewal', async (t) => {
    const { write, pem, warningsAt } = await scene(t);
    await write(await pem('a', 40));
    const [soon, expired] = ['a certificate expires soon: CN=a', 'a certificate has expired: CN=a'];
    assert.deepEqual([9.9, 10.1, 11, 11.2, 39.9, 40.1, 40.2].map(warningsAt), [
      [],
      [soon],
      [],
      [soon],
      [soon],
      [expired],
      [],
    ]);
    await write(await pem('a', 400));
    assert.deepEqual(warningsAt(42), []);
  });

  it('a lifetime below 90 days -> warns for its last third', async (t) => {
    const { write, pem, warningsAt } = await scene(t);
    await write(await pem('a', 1, 0));
    assert.deepEqual([0, 0.66, 0.67].map(warningsAt), [
      [],
      [],
      ['a certificate expires soon: CN=a'],
    ]);
  });

  it('a chain with one subject -> the first of its certificates to expire counts', async (t) => {
    const { write, expiry, pem, warningsAt } = await scene(t);
    await write([await pem('etcd', 10), await pem('etcd', 3650)].join('\n'));
    assert.equal(expiry.all().length, 1);
    assert.deepEqual(warningsAt(0), ['a certificate expires soon: CN=etcd']);
  });

  it('a CA bundle -> each subject counts, with the last of its certificates to expire', async (t) => {
    const { write, expiry, pem, warningsAt } = await scene(t, 'trusted-ca');
    const bundle = [await pem('renewed', 400), await pem('old', 5), await pem('renewed', 5)];
    await write(bundle.join('\r\n'));
    assert.deepEqual(
      expiry.all().map(({ subject }) => subject),
      ['CN=renewed', 'CN=old'],
    );
    assert.deepEqual(warningsAt(0), ['a certificate expires soon: CN=old']);
  });

  it('a missing or malformed file -> omitted, until it is usable again', async (t) => {
    const { write, expiry, pem } = await scene(t);
    assert.deepEqual(expiry.all(), []);
    await write('-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n');
    assert.deepEqual(expiry.all(), []);
    await write(await pem('a', 1));
    assert.equal(expiry.all().length, 1);
  });
});
