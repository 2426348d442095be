import type { Logger } from '../../base/ports/logger.ts';
import type { ClientTls } from '../../member/config/tls/tls-config.ts';
import { PeerTls } from '../net/tls/peer-tls.ts';
import type { DialTls } from './peer-agents.ts';

/**
 * Creates the TLS dialler for other clusters. It reloads certificate files when they change.
 * Rejects with TlsError.
 */
export async function clientDialTls(client: ClientTls, logger: Logger): Promise<DialTls> {
  const dialling = {
    ...client,
    allowedCommonNames: [],
    allowedHostnames: [],
    cipherSuites: [],
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
  } as const;
  const tls = await PeerTls.open({ accepting: undefined, dialling }, logger);
  return tls.connect;
}
