/** Logs unusable certificate files, once per change of the files. */
import type { Logger } from '../../../base/ports/logger.ts';
import type { CertificateFiles } from '../../../member/config/tls/tls-config.ts';
import { TlsError } from './tls-error.ts';

export class UnusableFiles {
  readonly #name: 'peer' | 'client';
  readonly #files: CertificateFiles;
  readonly #logger: Logger;
  /** The error that was reported last: the same object until a file changes. */
  #reported: unknown;

  /**
   * `name` is the term in etcd's log message: `peer` for any listener's certificate, even on a
   * client port, and `client` for the certificate of outgoing connections.
   */
  constructor(name: 'peer' | 'client', files: CertificateFiles, logger: Logger) {
    this.#name = name;
    this.#files = files;
    this.#logger = logger;
  }

  /** Logs the error that reading the files threw, unless it is the one that was logged last. */
  report(error: unknown): void {
    if (error === this.#reported) return;
    this.#reported = error;
    const isMissing = error instanceof TlsError && error.code === 'TLS_FILE_MISSING';
    const message = isMissing
      ? `failed to find ${this.#name} cert files`
      : `failed to create ${this.#name} certificate`;
    const { certFile, keyFile } = this.#files;
    this.#logger.warn(message, { 'cert-file': certFile, 'key-file': keyFile, error });
  }
}
