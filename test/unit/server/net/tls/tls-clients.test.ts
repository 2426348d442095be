import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import type { TlsConfig } from '../../../../../src/member/config/tls/tls-config.ts';
import { Authority, type Pair } from '../../../../support/tls/certificates.ts';
import {
  alice,
  as,
  authority,
  H2,
  other,
  server,
  speak,
  withTls,
} from '../../../../support/tls/secured-listener.ts';
import { TlsFiles } from '../../../../support/tls/tls-files.ts';

const LOG_NAME = 'rejected connection on client endpoint';

describe('ClientListener with TLS: client certificates', () => {
  const mutual = (files: TlsFiles): TlsConfig => files.mutual();

  it('a trusted certificate -> served, and identified by its common name', async () => {
    await withTls({ tls: mutual }, async ({ dial, taken }) => {
      assert.equal(await speak(dial({ ...H2, ...as(alice) }), 'x'), 'h2 x');
      assert.equal(taken[0]?.clientCommonName, 'alice');
    });
  });

  it('a CA without --client-cert-auth -> certificate required, but no user name', async () => {
    const tls = (files: TlsFiles): TlsConfig => files.mutual({ clientCertAuth: false });
    await withTls({ tls }, async ({ dial, taken }) => {
      assert.equal(await speak(dial({ ...H2, ...as(alice) }), 'x'), 'h2 x');
      assert.equal(taken[0]?.clientCommonName, undefined);
      assert.equal(await speak(dial(H2), 'x'), undefined);
    });
  });

  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    it(`${maxVersion}: no client certificate -> rejected`, async () => {
      await withTls({ tls: mutual }, async ({ dial, log, taken }) => {
        assert.equal(await speak(dial({ ...H2, maxVersion }), 'x'), undefined);
        assert.deepEqual(log.warnings, ["tls: client didn't provide a certificate"]);
        assert.deepEqual(taken, []);
      });
    });
  }

  it('unknown CA, server-only usage, expired or not yet valid -> rejected', async () => {
    const unknown =
      'tls: failed to verify certificate: x509: certificate signed by unknown authority';
    const bad: [Pair, RegExp][] = [
      [await other.sign({ commonName: 'alice' }), new RegExp(`^${unknown}$`)],
      [
        await authority.sign({ commonName: 'alice', usages: ['server'] }),
        /^tls: failed to verify certificate: x509: certificate specifies an incompatible key usage$/,
      ],
      [
        await authority.sign({ commonName: 'alice', validDays: [-2, -1] }),
        /x509: certificate has expired or is not yet valid: current time \S+Z is after \S+Z$/,
      ],
      [
        await authority.sign({ commonName: 'alice', validDays: [1, 2] }),
        /x509: certificate has expired or is not yet valid: current time \S+Z is before \S+Z$/,
      ],
    ];
    await withTls({ tls: mutual }, async ({ dial, log, taken }) => {
      for (const [pair, text] of bad) {
        assert.equal(await speak(dial({ ...H2, ...as(pair) }), 'x'), undefined);
        assert.match(log.warnings.at(-1) ?? '', text);
      }
      assert.deepEqual(taken, []);
    });
  });

  it("a rejection is logged with the client's address and SANs", async () => {
    const mallory = await other.sign({
      commonName: 'm',
      dnsNames: ['m.example'],
      ips: ['10.0.0.1', '::2'],
    });
    await withTls({ tls: mutual }, async ({ dial, log }) => {
      await speak(dial({ ...as(mallory), servername: 'localhost' }), 'x');
      const { 'remote-addr': from, error: _error, ...fields } = log.lines.at(-1)?.fields ?? {};
      assert.match(String(from), /^127\.0\.0\.1:\d+$/);
      assert.deepEqual(fields, {
        'server-name': 'localhost',
        'ip-addresses': ['10.0.0.1', '::2'],
        'dns-names': ['m.example'],
      });
    });
  });

  it('TLS-I3: a revoked leaf or intermediate CA -> rejected', async () => {
    const intermediate = await Authority.make('between', authority);
    const bob = await authority.sign({ commonName: 'bob' });
    const leaf = await intermediate.sign({ commonName: 'below' });
    const chained = { ...leaf, certificate: leaf.certificate + intermediate.certificate };
    const tls = (files: TlsFiles): TlsConfig => files.mutual({ crlFile: files.crlFile });
    await withTls({ tls }, async ({ dial, log, files, taken }) => {
      const isServed = async (pair: Pair): Promise<boolean> =>
        (await speak(dial({ ...H2, ...as(pair) }), 'x')) !== undefined;
      assert.deepEqual([await isServed(bob), await isServed(chained)], [true, true]);
      files.write(files.crlFile, (await authority.revoke(bob.serial, intermediate.serial)).der);
      assert.deepEqual([await isServed(bob), await isServed(chained)], [false, false]);
      assert.deepEqual(log.warnings, [
        `transport: certificate serial ${bob.serial} revoked`,
        `transport: certificate serial ${intermediate.serial} revoked`,
      ]);
      assert.equal(await isServed(alice), true);
      // Listing the root CA in the CRL has no effect.
      files.write(files.crlFile, (await authority.revoke(authority.serial)).pem);
      assert.equal(await isServed(alice), true);
      files.write(files.crlFile, 'nonsense');
      assert.equal(await isServed(alice), false);
      assert.equal(log.warnings.at(-1), 'x509: malformed crl');
      assert.equal(taken.length, 4);
    });
  });

  it('allowed host names -> one of them must be in the certificate', async () => {
    const bob = await authority.sign({ commonName: 'alice.example', dnsNames: ['bob.example'] });
    const allowedHostnames = ['carol.example', 'alice.example'];
    const tls = (files: TlsFiles): TlsConfig => files.mutual({ allowedHostnames });
    await withTls({ tls }, async ({ dial, log }) => {
      assert.equal(await speak(dial({ ...H2, ...as(alice) }), 'x'), 'h2 x');
      assert.equal(await speak(dial({ ...H2, ...as(bob) }), 'x'), undefined);
      assert.deepEqual(log.warnings, ['client certificate authentication failed']);
    });
  });

  it("allowed common names -> the certificate's CN must be one of them", async () => {
    const bob = await authority.sign({ commonName: 'bob', dnsNames: ['alice'] });
    const tls = (files: TlsFiles): TlsConfig =>
      files.mutual({ allowedCommonNames: ['carol', 'alice'] });
    await withTls({ tls }, async ({ dial, log }) => {
      assert.equal(await speak(dial({ ...H2, ...as(alice) }), 'x'), 'h2 x');
      assert.equal(await speak(dial({ ...H2, ...as(bob) }), 'x'), undefined);
      assert.deepEqual(log.warnings, ['client certificate authentication failed']);
    });
  });

  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    it(`${maxVersion}: sessions are not resumed, so the current CA file applies`, async () => {
      await withTls({ tls: mutual }, async ({ dial, files }) => {
        const options = { ...as(alice), ...H2, maxVersion };
        const first = dial(options);
        const sessions: Buffer[] = [];
        first.on('session', (session: Buffer) => sessions.push(session));
        assert.equal(await speak(first, 'x'), 'h2 x');
        const session = sessions.at(-1) ?? first.getSession();
        assert.ok(session !== undefined);
        const second = dial({ ...options, session });
        assert.equal(await speak(second, 'x'), 'h2 x');
        assert.equal(second.isSessionReused(), false);
        files.write(files.caFile, other.certificate);
        assert.equal(await speak(dial({ ...options, session }), 'x'), undefined);
      });
    });
  }
});

describe('ClientListener with TLS: addresses of clients', () => {
  const tls = (files: TlsFiles): TlsConfig => files.mutual({ verifiesAddress: true });
  const here = ['10.0.0.1', '127.0.0.1'];

  it('TLS-I4: a certificate for other addresses -> rejected, its SANs logged', async () => {
    const elsewhere = await authority.sign({ commonName: 'e', ips: ['10.0.0.1', '10.0.0.2'] });
    const at = await authority.sign({ commonName: 'here', ips: here });
    await withTls({ tls }, async ({ dial, log, taken }) => {
      assert.equal(await speak(dial({ ...H2, ...as(elsewhere) }), 'x'), undefined);
      const error = 'x509: certificate is valid for 10.0.0.1, 10.0.0.2, not 127.0.0.1';
      assert.deepEqual(log.warnings, [error]);
      assert.deepEqual(log.lines.at(-1)?.fields['ip-addresses'], ['10.0.0.1', '10.0.0.2']);
      assert.equal(await speak(dial({ ...H2, ...as(at) }), 'x'), 'h2 x');
      assert.deepEqual(
        taken.map(({ clientCommonName }) => clientCommonName),
        ['here'],
      );
    });
  });

  it('without mTLS, the client address is not checked', async () => {
    const config = (files: TlsFiles): TlsConfig => files.config({ verifiesAddress: true });
    const bob = await authority.sign({ commonName: 'bob', ips: ['10.0.0.1'] });
    await withTls({ tls: config }, async ({ dial }) => {
      assert.equal(await speak(dial({ ...H2, ...as(bob) }), 'x'), 'h2 x');
    });
  });

  it('over a unix socket, the client address is not checked', async () => {
    const bob = await authority.sign({ commonName: 'bob', ips: ['10.0.0.1'] });
    const files = new TlsFiles();
    const path = files.path('peer.sock');
    await withTls({ tls, urls: [`unixs://${path}`] }, async ({ dial }) => {
      const socket = dial({ path, servername: 'localhost', ...H2, ...as(bob) });
      assert.equal(await speak(socket, 'x'), 'h2 x');
    });
    files.remove();
  });

  it('DNS times out, or the client disconnects during the lookup -> not served', async () => {
    const never = new Promise<never>(() => undefined);
    const hosts = { namesOf: () => never, addressesOf: () => never };
    await withTls({ tls, hosts, handshakeTimeoutMs: 500 }, async ({ dial, log, taken }) => {
      const gone = dial({ ...H2, ...as(alice) });
      await once(gone, 'secureConnect');
      gone.destroy();
      assert.equal(await speak(dial({ ...H2, ...as(alice) }), 'x'), undefined);
      assert.deepEqual([...new Set(log.warnings)], ['i/o timeout']);
      assert.deepEqual(taken, []);
    });
  });
});

describe('ClientListener with TLS: files that change', () => {
  it('TLS-I1: a new certificate applies to new connections; old ones stay open', async () => {
    const renewed = await authority.signServer('renewed');
    await withTls({}, async ({ dial, files }) => {
      const old = dial(H2);
      assert.equal(await speak(old, 'x'), 'h2 x');
      files.writePair(renewed);
      const fresh = dial(H2);
      assert.equal(await speak(fresh, 'x'), 'h2 x');
      assert.equal(fresh.getPeerCertificate().subject.CN, 'renewed');
      assert.equal(await speak(old, 'y'), 'h2 y');
      assert.equal(old.getPeerCertificate().subject.CN, 'server');
    });
  });

  it('TLS-I1: the CA is replaced -> only clients of the new CA are accepted', async () => {
    const olga = await other.sign({ commonName: 'olga' });
    await withTls({ tls: (files) => files.mutual() }, async ({ dial, files, taken }) => {
      assert.equal(await speak(dial({ ...H2, ...as(olga) }), 'x'), undefined);
      files.write(files.caFile, other.certificate);
      assert.equal(await speak(dial({ ...H2, ...as(olga) }), 'x'), 'h2 x');
      assert.equal(await speak(dial({ ...H2, ...as(alice) }), 'x'), undefined);
      assert.deepEqual(
        taken.map(({ clientCommonName }) => clientCommonName),
        ['olga'],
      );
    });
  });

  it('TLS-I2: unusable files -> handshakes fail with warnings until fixed', async () => {
    await withTls({ tls: (files) => files.mutual() }, async ({ dial, files, log }) => {
      const isServed = async (): Promise<boolean> =>
        (await speak(dial({ ...H2, ...as(alice) }), 'x')) !== undefined;
      files.write(files.keyFile, alice.key);
      assert.equal(await isServed(), false);
      assert.deepEqual(
        log.lines.slice(-2).map(({ message, fields }) => [message, fields['error']]),
        [
          ['failed to create peer certificate', log.lines.at(-2)?.fields['error']],
          [LOG_NAME, 'tls: private key does not match public key'],
        ],
      );
      assert.equal(await isServed(), false);
      const reports = log.lines.filter(({ message }) => message.startsWith('failed to create'));
      assert.equal(reports.length, 1, 'one report per change of the files');
      files.writePair(server);
      assert.equal(await isServed(), true);
      // An empty CA file must never fall back to Node's bundled CAs.
      files.write(files.caFile, '');
      assert.equal(await isServed(), false);
      files.write(files.caFile, authority.certificate);
      assert.equal(await isServed(), true);
    });
  });
});
