/** Finds the console URLs at which any host that can connect may read and change all data. */
import type { Config } from '../../../member/config/config.ts';
import { isSecure } from '../../../member/config/listen-points.ts';
import { urlTexts } from '../../../member/config/member-url.ts';

const LOOPBACK_HOST = /^(?:localhost|127(?:\.\d+){3}|::1)$/;

export function openUrls(
  { console: { urls, access }, clientTls }: Pick<Config, 'console' | 'clientTls'>,
  isAuthEnabled: boolean,
): string[] {
  if (access !== 'full' || isAuthEnabled) return [];
  const hasMutualTls = clientTls?.requiresClientCert === true;
  const remote = urls.filter((url) => 'host' in url && !LOOPBACK_HOST.test(url.host));
  return urlTexts(remote.filter((url) => !(hasMutualTls && isSecure(url))));
}
