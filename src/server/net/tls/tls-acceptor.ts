/**
 * Performs the TLS handshake on accepted sockets. Client certificates are requested during the
 * handshake but verified after it, since only then can the rejected client's identity be logged.
 */

import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { messageOf } from '../../../base/error-text.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { socketTimeout } from '../../platform/real-ports.ts';
import { remoteAddress } from '../connection-origin.ts';
import { checkAddress, type Hosts, identifyClient, systemHosts } from './client-certificate.ts';
import type { Credentials } from './credentials.ts';
import { contextOptions } from './credentials.ts';
import { HandshakeAlerts } from './handshake-alert.ts';
import { handshakeFailure, isAborted, TIMED_OUT } from './handshake-failure.ts';
import type { RejectionLog } from './rejection-log.ts';
import type { ServerTls } from './server-tls.ts';
import { acceptIgnoringStaleErrors } from './stale-errors.ts';
import { CertificateError, TlsError } from './tls-error.ts';
import { UnusableFiles } from './unusable-files.ts';

export interface TlsAcceptorOptions {
  /** The protocols to offer by ALPN, the preferred one first: `h2`, `http/1.1`. */
  readonly protocols: readonly string[];
  /** How long a handshake may take. */
  readonly handshakeTimeoutMs: number;
  readonly logger: Logger;
  readonly rejections: RejectionLog;
  /** DNS resolver for verifying client addresses. Defaults to the system's. */
  readonly hosts?: Hosts | undefined;
  /** Called for each verified connection, with the user name from its client certificate. */
  readonly onSecure: (connection: TLSSocket, commonName: string | undefined) => void;
}

export class TlsAcceptor {
  readonly #tls: ServerTls;
  readonly #options: TlsAcceptorOptions;
  readonly #server: Server;
  /** The credentials that {@link #server} uses now. */
  #applied: Credentials;
  readonly #unusable: UnusableFiles;
  readonly #alerts = new HandshakeAlerts('server');

  /** Throws TlsError if the files of `tls` cannot be used any more. */
  constructor(tls: ServerTls, options: TlsAcceptorOptions) {
    this.#tls = tls;
    this.#options = options;
    this.#applied = tls.credentials();
    this.#unusable = new UnusableFiles('peer', tls.files, options.logger);
    this.#server = createServer({
      ...contextOptions(tls.config, this.#applied),
      requestCert: tls.config.requiresClientCert,
      rejectUnauthorized: false,
      ALPNProtocols: [...options.protocols],
      handshakeTimeout: options.handshakeTimeoutMs,
    });
    if (tls.config.requiresClientCert) {
      this.#server.on('keylog', (line, connection) => this.#alerts.note(connection, line));
    }
    this.#server.on('secureConnection', (connection) => {
      this.#verifyClient(connection);
      this.#alerts.forget(connection);
    });
    this.#server.on('tlsClientError', (error, connection) => {
      this.#reject(connection, handshakeFailure(error), isAborted(error));
    });
  }

  /** Takes ownership of `socket` and starts the handshake, including already buffered bytes. */
  handshake(socket: Socket): void {
    void this.#tls.refresh().then(() => this.#start(socket));
  }

  #start(socket: Socket): void {
    if (socket.destroyed) return;
    try {
      this.#applyCredentials();
    } catch (error) {
      this.#unusable.report(error);
      const text = messageOf(error);
      this.#options.rejections.add({ remoteAddress: remoteAddress(socket), error: text });
      socket.destroy();
      return;
    }
    // Treat a half-close during the handshake as an abort.
    socket.allowHalfOpen = false;
    if (this.#tls.config.requiresClientCert) acceptIgnoringStaleErrors(this.#server, socket);
    else this.#server.emit('connection', socket);
  }

  #applyCredentials(): void {
    const credentials = this.#tls.credentials();
    if (credentials === this.#applied) return;
    this.#server.setSecureContext(contextOptions(this.#tls.config, credentials));
    this.#applied = credentials;
  }

  #verifyClient(connection: TLSSocket): void {
    try {
      const client = identifyClient(connection, this.#tls, Date.now());
      // A client without an address came through a unix socket: it is on this host.
      const { remoteAddress: address } = connection;
      const needsAddressCheck = this.#tls.config.verifiesAddress && address !== undefined;
      const { hosts = systemHosts } = this.#options;
      const lookup =
        client !== undefined && needsAddressCheck
          ? checkAddress(client.certificate, address, hosts)
          : undefined;
      if (lookup === undefined) this.#options.onSecure(connection, client?.commonName);
      else void this.#afterLookup(connection, lookup, client?.commonName);
    } catch (error) {
      if (error instanceof CertificateError) this.#alerts.send(connection, error.alert);
      this.#rejectWithError(connection, error);
    }
  }

  /** Serves the connection once DNS confirms that its certificate matches its address. */
  async #afterLookup(
    connection: TLSSocket,
    lookup: Promise<void>,
    commonName: string | undefined,
  ): Promise<void> {
    const { handshakeTimeoutMs, onSecure } = this.#options;
    // The connection has no error listener yet, so an error would be uncaught.
    connection.on('error', () => connection.destroy());
    const timer = socketTimeout(handshakeTimeoutMs, () => this.#reject(connection, TIMED_OUT));
    connection.once('close', () => timer.cancel());
    try {
      await lookup;
      if (!connection.destroyed) onSecure(connection, commonName);
    } catch (error) {
      if (!connection.destroyed) this.#rejectWithError(connection, error);
    } finally {
      timer.cancel();
    }
  }

  #rejectWithError(connection: TLSSocket, error: unknown): void {
    if (!(error instanceof TlsError)) throw error;
    this.#reject(connection, error.message);
  }

  #reject(connection: TLSSocket, error: string, isAborted = false): void {
    this.#options.rejections.add({
      remoteAddress: remoteAddress(connection),
      serverName: typeof connection.servername === 'string' ? connection.servername : '',
      certificate: connection.getPeerX509Certificate(),
      error,
      isAborted,
    });
    connection.destroy();
  }
}
