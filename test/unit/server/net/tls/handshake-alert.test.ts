import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encryptAlert } from '../../../../../src/server/net/tls/handshake-alert.ts';
import { Authority, type Pair } from '../../../../support/tls/certificates.ts';
import { as, authority, H2, withTls } from '../../../../support/tls/secured-listener.ts';

const other = await Authority.make('other');

const rejected: Readonly<Record<string, readonly [Pair | undefined, RegExp]>> = {
  'signed by an unknown CA': [await other.sign({ commonName: 'm' }), /alert number 48/],
  expired: [await authority.sign({ commonName: 'm', validDays: [-2, -1] }), /alert number 45/],
  'server usage only': [await authority.sign({ commonName: 'm', usages: ['server'] }), /number 42/],
  'for another address': [
    await authority.sign({ commonName: 'm', ips: ['10.0.0.1'] }),
    /alert number 42/,
  ],
  'without a certificate': [undefined, /alert number (40|116)/],
};

describe('HandshakeAlerts: a rejected client gets a TLS alert', () => {
  const ciphers = [
    'TLS_AES_128_GCM_SHA256',
    'TLS_AES_256_GCM_SHA384',
    'TLS_CHACHA20_POLY1305_SHA256',
    undefined,
  ];
  for (const [name, [pair, alert]] of Object.entries(rejected)) {
    it(`${name} -> the right alert with each TLS 1.3 cipher, and with TLS 1.2`, async () => {
      const tls = { tls: (files) => files.mutual({ verifiesAddress: true }) } satisfies Parameters<
        typeof withTls
      >[0];
      await withTls(tls, async ({ dial }) => {
        for (const suite of ciphers) {
          const options = suite === undefined ? { maxVersion: 'TLSv1.2' } : { ciphers: suite };
          const socket = dial({ ...H2, ...(pair && as(pair)), ...options } as typeof H2);
          const text = await new Promise<string>((resolve) => {
            socket.once('error', ({ message }) => resolve(message));
            socket.once('close', () => resolve('closed'));
          });
          assert.match(text, alert, suite);
        }
      });
    });
  }

  it('an unsupported cipher suite -> no alert record', () => {
    assert.equal(encryptAlert(Buffer.alloc(32), 'TLS_AES_128_CCM_SHA256', 42), undefined);
  });
});
