/** TLS for incoming and outgoing peer connections. The files are reloaded when they change. */
import type { ConnectionOptions, SecureContextOptions, TLSSocket } from 'node:tls';
import { defined } from '../../../base/assert.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { DialTlsConfig, PeerTlsConfig } from '../../../member/config/tls/peer-tls-config.ts';
import type { CertificateFiles } from '../../../member/config/tls/tls-config.ts';
import type { AuthorityPool } from './authority-pool.ts';
import type { CertificateSource } from './certificate-expiry.ts';
import {
  type Credentials,
  contextOptions,
  readAuthorities,
  readCredentials,
} from './credentials.ts';
import { type DialTls, dialTls } from './dialled-tls.ts';
import { ReloadedFiles } from './reloaded-files.ts';
import { ServerTls } from './server-tls.ts';
import { systemAuthorities } from './system-authorities.ts';
import { UnusableFiles } from './unusable-files.ts';

export class PeerTls {
  /** TLS of the peer port; undefined without a certificate. */
  readonly accepting: ServerTls | undefined;
  readonly #contexts = new WeakMap<Partial<Credentials>, SecureContextOptions>();
  readonly #config: DialTlsConfig;
  readonly #credentials: ReloadedFiles<Partial<Credentials>>;
  readonly #unusable: UnusableFiles | undefined;

  /**
   * Makes the certificate of `--peer-auto-tls` if it is not there yet, and reads all files but the
   * revocation list, even if no URL is secure, as etcd does. Throws TlsError.
   */
  static async open(config: PeerTlsConfig, logger: Logger): Promise<PeerTls> {
    const { accepting, dialling } = config;
    const server = accepting === undefined ? undefined : await ServerTls.open(accepting, logger);
    const tls = new PeerTls(dialling, server, logger);
    if (server !== undefined) {
      const isSelfSigned = server.config.certificate.from === 'self-signed';
      logger.info('starting with peer TLS', {
        'tls-info': server.describe(isSelfSigned ? server.files : dialling.shown),
        'cipher-suites': dialling.cipherSuites,
      });
    }
    await tls.#credentials.load();
    tls.#credentials.current();
    if (server !== undefined) tls.#trusted();
    return tls;
  }

  private constructor(config: DialTlsConfig, accepting: ServerTls | undefined, logger: Logger) {
    this.accepting = accepting;
    this.#config = config;
    const shown = config.shown ?? accepting?.files;
    this.#credentials = credentialsOf(shown, config.trustedCaFile);
    this.#unusable = shown && new UnusableFiles('client', shown, logger);
  }

  /** Dials a peer. The connection fails as described at {@link dialTls}. */
  readonly connect: DialTls = Object.assign((to: ConnectionOptions) => this.#connect(to), {
    refresh: () => this.#credentials.refresh(),
  });

  #connect(to: ConnectionOptions): TLSSocket {
    const credentials = this.#current();
    const context = this.#contexts.get(credentials) ?? contextOptions(this.#config, credentials);
    this.#contexts.set(credentials, context);
    return dialTls(to, {
      context,
      trusted: this.#trusted(),
      serverName: this.#config.serverName,
      allowed: this.#config,
    });
  }

  /** The files whose expiry would cut this member off. Nobody verifies `--peer-auto-tls`. */
  get certificateSources(): CertificateSource[] {
    const { shown, trustedCaFile } = this.#config;
    const isVerified = this.accepting?.config.certificate.from === 'files';
    const own = isVerified ? this.accepting?.files.certFile : undefined;
    const sources = [
      { use: 'peer-cert', file: own ?? '' },
      {
        use: 'peer-client-cert',
        file: shown === undefined || shown.certFile === own ? '' : shown.certFile,
      },
      { use: 'peer-trusted-ca', file: trustedCaFile },
    ] as const;
    return sources.filter(({ file }) => file !== '');
  }

  /** The CAs that verify peers; undefined if verification is disabled. */
  #trusted(): AuthorityPool | undefined {
    if (!this.#config.verifiesServer) return undefined;
    return this.#current().trusted ?? systemAuthorities();
  }

  #current(): Partial<Credentials> {
    try {
      return this.#credentials.current();
    } catch (error) {
      this.#unusable?.report(error);
      throw error;
    }
  }
}

/** Loads the client certificate and the trusted CAs. Both are optional. */
function credentialsOf(
  shown: CertificateFiles | undefined,
  trustedCaFile: string,
): ReloadedFiles<Partial<Credentials>> {
  const authorityPaths = trustedCaFile === '' ? [] : [trustedCaFile];
  if (shown === undefined) {
    return new ReloadedFiles(authorityPaths, ([authorities]) =>
      authorities === undefined ? {} : readAuthorities(authorities),
    );
  }
  const paths = [shown.certFile, shown.keyFile, ...authorityPaths];
  return new ReloadedFiles(paths, ([certificate, key, authorities]) =>
    readCredentials(
      defined(certificate, ALL_FILES_READ),
      defined(key, ALL_FILES_READ),
      authorities,
    ),
  );
}

const ALL_FILES_READ = 'each configured TLS file must have been read';
