/** TLS for the proxy's connections to the members' client ports. */
import type { Logger } from '../../../base/ports/logger.ts';
import { clientDialTls } from '../../client/dial-tls.ts';
import type { DialTls } from '../../client/peer-agents.ts';
import type { PeerTls } from '../../net/tls/peer-tls.ts';
import type { ServerTls } from '../../net/tls/server-tls.ts';

/**
 * The proxy presents its server certificate to members, and trusts the same CAs as for clients.
 * Without a server certificate it uses the peer TLS settings. Rejects with TlsError.
 */
export async function memberTls(
  own: ServerTls | undefined,
  peerTls: PeerTls,
  logger: Logger,
): Promise<DialTls> {
  if (own === undefined) return peerTls.connect;
  const { trustedCaFile, certificate } = own.config;
  const isVerifiable = certificate.from === 'files';
  const rules = { trustedCaFile, serverName: '', verifiesServer: isVerifiable };
  return clientDialTls({ ...rules, shown: own.files }, logger);
}
