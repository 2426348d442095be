/** Finds listen URLs that cannot be bound, as far as that is possible without binding them. */
import { accessSync, constants } from 'node:fs';
import { dirname } from 'node:path';
import type { Config } from '../config/config.ts';
import { listenPoints } from '../config/listen-points.ts';
import type { MemberUrl } from '../config/member-url.ts';
import type { Report } from './report.ts';

export function checkAddresses(config: Config, report: Report): void {
  const urls = [
    ...listenPoints(config.listenPeerUrls, []),
    ...listenPoints(config.listenClientUrls, config.listenClientHttpUrls),
    ...listenPoints([], config.console.urls),
    ...listenPoints([], config.listenMetricsUrls),
  ].map(({ url }) => url);
  for (const [at, url] of urls.entries()) {
    if ('path' in url) accessSync(dirname(url.path), constants.W_OK);
    const other = urls.slice(0, at).find((earlier) => sharePort(earlier, url));
    if (other !== undefined && !config.socketReuse.port)
      report.error(`listen URLs: ${other.text} and ${url.text} need the same port`);
  }
}

function sharePort(a: MemberUrl, b: MemberUrl): boolean {
  if ('path' in a || 'path' in b || a.port !== b.port || a.port === 0) return false;
  return a.host === b.host || [a, b].some(({ host }) => host === '0.0.0.0' || host === '::');
}
