/** Finds listen URLs that cannot be bound once the running member has stopped. */
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Config } from '../../member/config/config.ts';
import { listenPoints } from '../../member/config/listen-points.ts';
import type { MemberUrl, UnixUrl } from '../../member/config/member-url.ts';
import { checkSocketPath, ListenError, listenOn } from '../../server/net/listen-on.ts';
import { walSegments } from './check-files.ts';
import { portHolder } from './port-holder.ts';
import type { Report } from './report.ts';

export async function checkAddresses(config: Config, report: Report): Promise<void> {
  const urls = [
    ...listenPoints(config.listenPeerUrls, []),
    ...listenPoints(config.listenClientUrls, config.listenClientHttpUrls),
    ...listenPoints([], config.console.urls),
    ...listenPoints([], config.listenMetricsUrls),
  ].map(({ url }) => url);
  for (const [at, url] of urls.entries()) {
    await report.check('listen URLs', () =>
      'path' in url ? checkSocket(url) : checkPort(url, config, report),
    );
    const other = urls.slice(0, at).find((earlier) => sharePort(earlier, url));
    if (other !== undefined && !config.socketReuse.port)
      report.error(`listen URLs: ${other.text} and ${url.text} need the same port`);
  }
}

/** Does not bind: that would replace the socket of the running member. */
function checkSocket(url: UnixUrl): void {
  checkSocketPath(url);
  accessSync(dirname(url.path), constants.W_OK);
  if (statSync(url.path, { throwIfNoEntry: false })?.isSocket() === false)
    throw new ListenError('LISTEN_FAILED', `${url.text}: the file exists, and is not a socket`);
}

async function checkPort(
  url: Exclude<MemberUrl, UnixUrl>,
  config: Config,
  report: Report,
): Promise<void> {
  try {
    // Without SO_REUSEPORT, which would take connections from the running member.
    const server = await listenOn(url, {
      callers: 'peer',
      logger: report.logger,
      onConnection: (socket) => socket.destroy(),
    });
    await new Promise((closed) => server.close(closed));
  } catch (error) {
    if (!(error instanceof ListenError) || error.code !== 'LISTEN_ADDRESS_IN_USE') throw error;
    const database = resolve(config.dataDir, 'member/snap/db');
    const holder = portHolder(url.port, [...walSegments(config), database].filter(existsSync));
    if (holder === 'member') return;
    // A proxy has no files to recognize it by.
    if (holder === 'unknown' || config.socketReuse.port || config.v2Proxy.mode !== 'off')
      report.skip(`listen URLs: whether ${url.text}, which is in use, will be free`);
    else report.error(`listen URLs: ${error.message}, and not by a member on ${config.dataDir}`);
  }
}

function sharePort(a: MemberUrl, b: MemberUrl): boolean {
  if ('path' in a || 'path' in b || a.port !== b.port || a.port === 0) return false;
  const hosts = [a, b].map(({ host }) => (host === 'localhost' ? '127.0.0.1' : host));
  return hosts[0] === hosts[1] || hosts.some((host) => host === '0.0.0.0' || host === '::');
}
