import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';

/**
 * The certificate chain that the remote side presented, leaf first; may be empty. Call only once
 * per connection: on a second call Node omits the CA certificates.
 */
export function shownCertificates(connection: TLSSocket): X509Certificate[] {
  const presented: X509Certificate[] = [];
  // `issuerCertificate` is simply the next certificate presented, not necessarily the issuer.
  let next = connection.getPeerX509Certificate();
  for (; next !== undefined; next = next.issuerCertificate) presented.push(next);
  return presented;
}
