import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import { createServer, type TLSSocket, type TlsOptions } from 'node:tls';
import type { PeerTlsConfig } from '../../../../../src/member/config/tls/peer-tls-config.ts';
import { PeerTls } from '../../../../../src/server/net/tls/peer-tls.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { Authority, type LeafOptions, type Pair } from '../../../../support/tls/certificates.ts';
import { TlsFiles } from '../../../../support/tls/tls-files.ts';

const authority = await Authority.make('ca');
const other = await Authority.make('other');
const member = (options: Partial<LeafOptions> = {}, by = authority): Promise<Pair> =>
  by.sign({ commonName: 'm', ips: ['127.0.0.1'], usages: ['server', 'client'], ...options });

interface Setup {
  readonly config?: (files: TlsFiles) => PeerTlsConfig;
  /** The certificate that the dialled peer presents. */
  readonly peer?: Pair;
  readonly peerOptions?: TlsOptions;
}

interface Dialled {
  readonly files: TlsFiles;
  readonly tls: PeerTls;
  readonly log: RecordingLogger;
  /** Resolves with the client common name that the peer saw, or the connection's error message. */
  readonly dial: () => Promise<string>;
}

function configOf(files: TlsFiles, change: Partial<PeerTlsConfig['dialling']> = {}): PeerTlsConfig {
  const accepting = files.mutual();
  const { certificate: _own, ...rules } = accepting;
  return {
    accepting,
    dialling: { ...rules, shown: undefined, verifiesServer: true, serverName: '', ...change },
  };
}

/** Runs a TLS server as the peer, and resolves with the data that it received. */
async function withPeer(
  setup: Setup,
  use: (dialled: Dialled) => Promise<void>,
): Promise<readonly string[]> {
  const files = new TlsFiles();
  files.writePair(await member({ commonName: 'first' }));
  files.write(files.caFile, authority.certificate);
  const { certificate: cert, key } = setup.peer ?? (await member());
  const seen: string[] = [];
  const received: string[] = [];
  const server = createServer({
    cert,
    key,
    ca: authority.certificate,
    requestCert: true,
    rejectUnauthorized: false,
    ...setup.peerOptions,
  });
  server.on('secureConnection', (socket: TLSSocket) => {
    seen.push(String(socket.getPeerCertificate().subject?.CN));
    socket.on('data', (bytes: Buffer) => received.push(bytes.toString()));
    socket.on('error', () => undefined).end('seen');
  });
  server.on('tlsClientError', () => undefined);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const log = new RecordingLogger();
  const tls = await PeerTls.open((setup.config ?? configOf)(files), log);
  const dial = async (): Promise<string> => {
    await tls.connect.refresh?.();
    const socket = tls.connect({ host: '127.0.0.1', port });
    // Write before the handshake completes, as real requests do.
    socket.write('sent');
    try {
      await once(socket, 'data');
      return seen.at(-1) ?? '';
    } catch (error) {
      return (error as Error).message;
    } finally {
      socket.destroy();
    }
  };
  try {
    await use({ files, tls, log, dial });
  } finally {
    server.close();
    await once(server, 'close');
    files.remove();
  }
  return received;
}

const UNVERIFIED = 'tls: failed to verify certificate: x509:';

describe('PeerTls: dialling', () => {
  it("presents the peer port's certificate by default", async () => {
    await withPeer({}, async ({ dial }) => assert.equal(await dial(), 'first'));
  });

  it('presents the separate client certificate if one is configured', async () => {
    const shown = await member({ commonName: 'shown' });
    const config = (files: TlsFiles): PeerTlsConfig => {
      const certFile = files.path('own.pem');
      const keyFile = files.path('own.key');
      files.write(certFile, shown.certificate);
      files.write(keyFile, shown.key);
      return configOf(files, { shown: { certFile, keyFile } });
    };
    await withPeer({ config }, async ({ dial }) => assert.equal(await dial(), 'shown'));
  });

  it('without a certificate, presents none but still verifies the peer', async () => {
    const config = (files: TlsFiles): PeerTlsConfig => ({
      ...configOf(files),
      accepting: undefined,
    });
    await withPeer({ config }, async ({ dial }) => assert.equal(await dial(), 'undefined'));
    const peer = await member({}, other);
    await withPeer({ config, peer }, async ({ dial }) => {
      assert.match(await dial(), /signed by unknown authority/);
    });
  });

  it('TLS-I5: unknown CA, expired, wrong usage or wrong host -> nothing is sent', async () => {
    const bad: readonly (readonly [Pair, RegExp])[] = [
      [await member({}, other), /signed by unknown authority/],
      [await member({ validDays: [-2, -1] }), /expired/],
      [await member({ usages: ['client'] }), /incompatible key usage/],
      [
        await member({ ips: ['10.0.0.1'] }),
        new RegExp(`^${UNVERIFIED} certificate is valid for 10.0.0.1, not 127.0.0.1$`),
      ],
      [
        await member({ ips: [], dnsNames: ['localhost'] }),
        new RegExp(`^${UNVERIFIED} cannot validate certificate for 127.0.0.1 because it doesn't`),
      ],
    ];
    for (const [peer, text] of bad) {
      const received = await withPeer({ peer }, async ({ dial }) => {
        assert.match(await dial(), text);
      });
      assert.deepEqual(received, []);
    }
    const received = await withPeer({}, async ({ dial }) => assert.equal(await dial(), 'first'));
    assert.deepEqual(received, ['sent'], 'a valid peer receives the data');
  });

  it('verifies the discovery domain (serverName) instead of the dialled host', async () => {
    const config = (files: TlsFiles): PeerTlsConfig => configOf(files, { serverName: 'a.example' });
    await withPeer({ config }, async ({ dial }) => {
      const text = 'certificate is not valid for any names, but wanted to match a.example';
      assert.equal(await dial(), `${UNVERIFIED} ${text}`);
    });
    const peer = await member({ dnsNames: ['a.example'] });
    await withPeer({ config, peer }, async ({ dial }) => assert.equal(await dial(), 'first'));
  });

  it('TLS-I5: allowed common names and host names also apply to dialled peers', async () => {
    const names = (files: TlsFiles): PeerTlsConfig =>
      configOf(files, { allowedCommonNames: ['x', 'y'] });
    const hosts = (files: TlsFiles): PeerTlsConfig =>
      configOf(files, { allowedHostnames: ['x.example'] });
    const notAllowed = 'client certificate authentication failed';
    for (const config of [names, hosts]) {
      const received = await withPeer({ config }, async ({ dial }) => {
        assert.equal(await dial(), notAllowed);
      });
      assert.deepEqual(received, []);
    }
    const peer = await member({ commonName: 'y', dnsNames: ['x.example'] });
    for (const config of [names, hosts]) {
      await withPeer({ config, peer }, async ({ dial }) => assert.equal(await dial(), 'first'));
    }
  });

  it('enforces the configured TLS versions and cipher suites', async () => {
    const config = (files: TlsFiles): PeerTlsConfig =>
      configOf(files, {
        maxVersion: 'TLSv1.2',
        cipherSuites: ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'],
      });
    await withPeer({ config, peerOptions: { minVersion: 'TLSv1.3' } }, async ({ dial }) => {
      assert.match(await dial(), /version/);
    });
    const ciphers = 'ECDHE-ECDSA-AES128-GCM-SHA256';
    await withPeer({ config, peerOptions: { ciphers } }, async ({ dial }) => {
      assert.match(await dial(), /handshake failure/);
    });
    await withPeer({ config }, async ({ dial }) => assert.equal(await dial(), 'first'));
  });

  it('--peer-auto-tls -> one key pair for client and server, and any server certificate is accepted', async () => {
    const config = (files: TlsFiles): PeerTlsConfig => {
      const { accepting, dialling } = configOf(files, { verifiesServer: false, trustedCaFile: '' });
      const folder = files.path('fixtures');
      const certificate = { from: 'self-signed', folder, hosts: ['localhost'], years: 1 } as const;
      return {
        dialling,
        accepting: accepting && {
          ...accepting,
          certificate,
          trustedCaFile: '',
          clientCertAuth: false,
        },
      };
    };
    await withPeer({ config, peer: await member({}, other) }, async ({ files, dial, log }) => {
      assert.equal(await dial(), 'undefined', 'its certificate has no common name');
      const [cert, key] = [files.path('fixtures/cert.pem'), files.path('fixtures/key.pem')];
      assert.deepEqual(log.lines.at(-1), {
        level: 'info',
        message: 'starting with peer TLS',
        fields: {
          'tls-info':
            `cert = ${cert}, key = ${key}, client-cert=${cert}, client-key=${key}, ` +
            'trusted-ca = , client-cert-auth = false, crl-file = ',
          'cipher-suites': [],
        },
      });
    });
  });
});

describe('PeerTls: files', () => {
  it('TLS-I1: a renewed certificate or new CA applies to the next connection', async () => {
    await withPeer({}, async ({ files, dial }) => {
      assert.equal(await dial(), 'first');
      files.writePair(await member({ commonName: 'renewed' }));
      assert.equal(await dial(), 'renewed');
      files.write(files.caFile, other.certificate);
      assert.match(await dial(), /signed by unknown authority/);
    });
  });

  it('TLS-I2: files become unusable -> dialling fails, one warning per change', async () => {
    await withPeer({}, async ({ files, dial, log }) => {
      const before = log.lines.length;
      rmSync(files.certFile);
      const missing = { code: 'TLS_FILE_MISSING' };
      await assert.rejects(dial(), missing);
      await assert.rejects(dial(), missing);
      const pair = await member({ commonName: 'back' });
      files.write(files.certFile, pair.certificate);
      await assert.rejects(dial(), { code: 'TLS_CREDENTIALS' });
      assert.deepEqual(
        log.lines.slice(before).map(({ level, message }) => [level, message]),
        [
          ['warn', 'failed to find client cert files'],
          ['warn', 'failed to create client certificate'],
        ],
      );
      files.write(files.keyFile, pair.key);
      assert.equal(await dial(), 'back');
    });
  });

  it('missing files at startup -> open rejects', async () => {
    const files = new TlsFiles();
    const log = new RecordingLogger();
    await assert.rejects(PeerTls.open(configOf(files), log), { code: 'TLS_FILE_MISSING' });
    const caOnly = { ...configOf(files), accepting: undefined };
    const message = `open ${files.caFile}: no such file or directory`;
    await assert.rejects(PeerTls.open(caOnly, log), { code: 'TLS_FILE_MISSING', message });
    files.remove();
  });
});
