/** Connects to a server with TLS, and judges its certificate before anybody hears of it. */
import { isIP } from 'node:net';
import {
  type ConnectionOptions,
  connect,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls';
import type { AuthorityPool } from './authority-pool.ts';
import { HandshakeAlerts } from './handshake-alert.ts';
import { shownCertificates } from './shown-certificates.ts';
import { isAllowed, NOT_ALLOWED } from './subject-names.ts';
import { RefusedCertificate } from './tls-error.ts';
import { checkTrust } from './trusted-chain.ts';

export interface DialRules {
  /** Our certificate, versions and cipher suites. */
  readonly context: SecureContextOptions;
  /** Undefined to take any server. */
  readonly trusted: AuthorityPool | undefined;
  /** Name that the certificate must be valid for; empty: the host that is dialled. */
  readonly serverName: string;
  readonly allowed: Parameters<typeof isAllowed>[1];
}

const alerts = new HandshakeAlerts('client');

/**
 * Begins to connect. What is written at once is sent only to a server whose certificate does; else
 * the connection fails with a {@link RefusedCertificate}.
 */
export function dialTls(to: ConnectionOptions, rules: DialRules): TLSSocket {
  const named = [rules.serverName, to.servername, to.host];
  const host = named.find((name) => name !== undefined && name !== '') ?? 'localhost';
  const connection = connect({
    ...to,
    ...rules.context,
    // OpenSSL trusts nobody, so that a certificate which is not judged below is good for nothing.
    ca: [],
    rejectUnauthorized: false,
    servername: isIP(host) === 0 ? host.replace(/\.$/, '') : '',
  });
  connection.on('keylog', (line: Buffer) => alerts.note(connection, line));
  const emit = connection.emit.bind(connection) as (event: string, ...rest: unknown[]) => boolean;
  // Listeners of this event assume that the server is verified, and start to send.
  connection.emit = (event: string, ...rest: unknown[]): boolean => {
    if (event !== 'secureConnect') return emit(event, ...rest);
    const refusal = whyNot(connection, host, rules);
    if (refusal !== undefined) alerts.send(connection, refusal.alert);
    alerts.forget(connection);
    if (refusal === undefined) return emit(event, ...rest);
    connection.destroy(refusal);
    return false;
  };
  return connection;
}

/**
 * Says why the certificate of a server does not do. The revocation list is not looked at, as in
 * etcd: a member that refused to dial a leader whom others follow would be cut off.
 */
function whyNot(
  connection: TLSSocket,
  host: string,
  { trusted, allowed }: DialRules,
): RefusedCertificate | undefined {
  if (trusted === undefined) return undefined;
  const shown = shownCertificates(connection);
  const [own] = shown;
  if (own === undefined) return new RefusedCertificate('tls: received empty certificates message');
  try {
    checkTrust(shown, { trusted, side: 'server', host, nowMs: Date.now() });
    // The text says "client" though the certificate is a server's: so does etcd's.
    return isAllowed(own, allowed) ? undefined : new RefusedCertificate(NOT_ALLOWED);
  } catch (error) {
    if (error instanceof RefusedCertificate) return error;
    throw error;
  }
}
