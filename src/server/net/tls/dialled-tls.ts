/** Dials a TLS server, and verifies its certificate before `secureConnect` is emitted. */
import { isIP } from 'node:net';
import {
  type ConnectionOptions,
  connect,
  createSecureContext,
  type SecureContext,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls';
import type { AuthorityPool } from './authority-pool.ts';
import { HandshakeAlerts } from './handshake-alert.ts';
import { shownCertificates } from './shown-certificates.ts';
import { isAllowed, NOT_ALLOWED } from './subject-names.ts';
import { CertificateError } from './tls-error.ts';
import { checkTrust } from './trusted-chain.ts';

export interface DialTls {
  /**
   * Opens a TLS connection. Data may be written immediately, but is sent only after the server's
   * certificate is verified. Throws TlsError if the TLS files are unusable.
   */
  (to: ConnectionOptions): TLSSocket;
  /** To be awaited before dialling: reloads the TLS files that have changed. Never rejects. */
  readonly refresh?: () => Promise<void>;
}

export interface DialRules {
  /** Our certificate, versions and cipher suites. */
  readonly context: SecureContextOptions;
  /** The trusted CAs. Undefined skips verification. */
  readonly trusted: AuthorityPool | undefined;
  /** The name that the certificate must match. If empty, the dialled host is used. */
  readonly serverName: string;
  readonly allowed: Parameters<typeof isAllowed>[1];
}

/** Creating a context parses the key, which costs more than the rest of a failed dial. */
const contexts = new WeakMap<SecureContextOptions, SecureContext>();
const alerts = new HandshakeAlerts('client');

/**
 * Starts connecting. Early writes are sent only after the server's certificate is verified. If it
 * is rejected, the connection fails with a {@link CertificateError}.
 */
export function dialTls(to: ConnectionOptions, rules: DialRules): TLSSocket {
  const candidates = [rules.serverName, to.servername, to.host];
  const host = candidates.find((name) => name !== undefined && name !== '') ?? 'localhost';
  const connection = connect({
    ...to,
    secureContext: secureContextOf(rules.context),
    rejectUnauthorized: false,
    servername: isIP(host) === 0 ? host.replace(/\.$/, '') : '',
  });
  connection.on('keylog', (line: Buffer) => alerts.note(connection, line));
  const emit = connection.emit.bind(connection) as (event: string, ...rest: unknown[]) => boolean;
  // Listeners of this event assume that the server is verified, and start to send.
  connection.emit = (event: string, ...rest: unknown[]): boolean => {
    if (event !== 'secureConnect') return emit(event, ...rest);
    const rejection = verifyServer(connection, host, rules);
    if (rejection !== undefined) alerts.send(connection, rejection.alert);
    alerts.forget(connection);
    if (rejection === undefined) return emit(event, ...rest);
    connection.destroy(rejection);
    return false;
  };
  return connection;
}

function secureContextOf(options: SecureContextOptions): SecureContext {
  // Give OpenSSL no CAs, so that only `verifyServer` can accept a certificate.
  return contexts.getOrInsertComputed(options, () => createSecureContext({ ...options, ca: [] }));
}

/**
 * Returns an error if the server's certificate is rejected. As in etcd, the CRL is not checked: a
 * member that rejected a leader which the others follow would be isolated.
 */
function verifyServer(
  connection: TLSSocket,
  host: string,
  { trusted, allowed }: DialRules,
): CertificateError | undefined {
  if (trusted === undefined) return undefined;
  const presented = shownCertificates(connection);
  const [leaf] = presented;
  if (leaf === undefined) return new CertificateError('tls: received empty certificates message');
  try {
    checkTrust(presented, { trusted, side: 'server', host, nowMs: Date.now() });
    // The text says "client" though the certificate is a server's: so does etcd's.
    return isAllowed(leaf, allowed) ? undefined : new CertificateError(NOT_ALLOWED);
  } catch (error) {
    if (error instanceof CertificateError) return error;
    throw error;
  }
}
