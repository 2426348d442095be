/** The server-side TLS settings of a port, with files that are reloaded when they change. */
import { setTimeout as sleep } from 'node:timers/promises';
import { defined } from '../../../base/assert.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { CertificateFiles, TlsConfig } from '../../../member/config/tls/tls-config.ts';
import { refreshStalledMs } from '../../platform/files/file-refresh.ts';
import type { AuthorityPool } from './authority-pool.ts';
import { type Credentials, readCredentials } from './credentials.ts';
import { ReloadedFiles } from './reloaded-files.ts';
import { revokedSerials } from './revocation-list.ts';
import { selfSigned } from './self-signed.ts';
import { systemAuthorities } from './system-authorities.ts';
import { TlsError } from './tls-error.ts';

const ALL_FILES_READ = 'each configured TLS file must have been read';
const NO_SERIALS: ReadonlySet<string> = new Set();
/** A hung data disk can fill the thread pool, and must not hide a revocation for longer than this. */
const CRL_UNCHECKED_MS_MAX = 5000;
/** While the pool is full: how often a thread checks the CRL, and how long a handshake waits for it. */
const CRL_CHECK_MS = 1000;

export class ServerTls {
  readonly config: TlsConfig;
  readonly files: CertificateFiles;
  readonly #credentials: ReloadedFiles<Credentials>;
  readonly #revoked: ReloadedFiles<ReadonlySet<string>> | undefined;
  /** The check of the CRL outside the pool, while it runs or is recent. */
  #crlCheck: Promise<unknown> | undefined;
  /** When such a check last found the CRL unchanged. */
  #crlUnchangedMs = -Infinity;

  /**
   * Generates the self-signed certificate if one is configured and missing. Like etcd, throws
   * TlsError if any file except the CRL is unusable.
   */
  static async open(config: TlsConfig, logger: Logger): Promise<ServerTls> {
    const { certificate } = config;
    const files =
      certificate.from === 'files' ? certificate : await selfSigned(certificate, logger);
    const tls = await ServerTls.load(config, files, logger);
    tls.credentials();
    // Loading the system's CAs is slow, so do it before the first handshake.
    if (config.requiresClientCert) tls.trusted();
    return tls;
  }

  /** Reads the files. An unusable one is reported only when it is used. */
  static async load(
    config: TlsConfig,
    files: CertificateFiles,
    logger?: Logger,
  ): Promise<ServerTls> {
    const tls = new ServerTls(config, files, logger);
    await tls.#credentials.load();
    await tls.#revoked?.load();
    return tls;
  }

  private constructor(config: TlsConfig, files: CertificateFiles, logger?: Logger) {
    this.config = config;
    this.files = files;
    const { trustedCaFile, crlFile } = config;
    const paths = [files.certFile, files.keyFile, ...(trustedCaFile === '' ? [] : [trustedCaFile])];
    let trusted: Buffer | undefined;
    this.#credentials = new ReloadedFiles(paths, ([certificate, key, authorities]) => {
      const credentials = readCredentials(
        defined(certificate, ALL_FILES_READ),
        defined(key, ALL_FILES_READ),
        authorities,
      );
      if (authorities !== undefined && trusted?.equals(authorities) === false)
        logger?.info('reloaded the trusted CAs', { 'trusted-ca-file': trustedCaFile });
      trusted = authorities;
      return credentials;
    });
    if (crlFile === '') return;
    this.#revoked = new ReloadedFiles([crlFile], ([list]) =>
      revokedSerials(defined(list, ALL_FILES_READ)),
    );
  }

  /** To be awaited before each handshake: reloads the files that have changed. Never rejects. */
  async refresh(): Promise<void> {
    await Promise.all([this.#credentials.refresh(), this.#revoked?.refresh()]);
    if (this.#revoked !== undefined && refreshStalledMs() >= CRL_CHECK_MS)
      await (this.#crlCheck ??= this.#checkCrl(this.#revoked));
  }

  /** The disk that fills the pool is seldom the CRL's, and etcd would go on reading that. */
  #checkCrl(crl: ReloadedFiles<unknown>): Promise<unknown> {
    const startMs = performance.now();
    const checked = crl.areUnchanged().then((isUnchanged) => {
      this.#crlUnchangedMs = isUnchanged ? startMs : -Infinity;
    });
    const due = sleep(CRL_CHECK_MS, undefined, { ref: false });
    void Promise.all([checked, due]).then(() => (this.#crlCheck = undefined));
    return Promise.race([checked, due]);
  }

  /**
   * The credentials for the next handshake: the same object until a file changes. Throws TlsError
   * if they cannot be used.
   */
  credentials(): Credentials {
    return this.#credentials.current();
  }

  /** The CAs that verify client certificates. Throws TlsError. */
  trusted(): AuthorityPool {
    return this.credentials().trusted ?? systemAuthorities();
  }

  /** The serial numbers, in upper-case hex, of revoked certificates. Throws TlsError. */
  revoked(): ReadonlySet<string> {
    if (this.#revoked === undefined) return NO_SERIALS;
    const uncheckedMs = Math.min(refreshStalledMs(), performance.now() - this.#crlUnchangedMs);
    if (uncheckedMs < CRL_UNCHECKED_MS_MAX) return this.#revoked.current();
    throw new TlsError(
      'TLS_FILE',
      `failed to check ${this.config.crlFile} for changes: a disk does not respond`,
    );
  }

  /**
   * Formats etcd's `tls-info` log field. `clientFiles` is the key pair for outgoing connections.
   */
  describe(clientFiles: CertificateFiles = { certFile: '', keyFile: '' }): string {
    const { certFile, keyFile } = this.files;
    const { trustedCaFile, clientCertAuth, crlFile } = this.config;
    return (
      `cert = ${certFile}, key = ${keyFile}, ` +
      `client-cert=${clientFiles.certFile}, client-key=${clientFiles.keyFile}, ` +
      `trusted-ca = ${trustedCaFile}, client-cert-auth = ${clientCertAuth}, crl-file = ${crlFile}`
    );
  }
}
