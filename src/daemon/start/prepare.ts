/** Phase 1: reads the files that the flags name. It opens nothing that has to be closed. */
import { assert } from '../../base/assert.ts';
import { checkRecipients } from '../../features/backup/encryption.ts';
import type { Config } from '../../member/config/config.ts';
import type { NameResolver } from '../../member/config/name-resolver.ts';
import type { DiscoveryPorts } from '../../member/first-start/initial-plan.ts';
import type { DialTls } from '../../server/client/peer-agents.ts';
import { PeerTls } from '../../server/net/tls/peer-tls.ts';
import type { NamedLogger } from '../../server/platform/logging/logger.ts';
import { type LiveSettings, openLiveSettings } from '../../server/reload/live-settings.ts';
import { loadOptionalCode, type OptionalCode } from './optional-code.ts';
import { warnOfFiles } from './preconditions.ts';

export interface Prepared {
  readonly code: OptionalCode;
  readonly config: Config;
  readonly logger: NamedLogger;
  readonly settings: LiveSettings;
  readonly peerTls: PeerTls;
  readonly dialTls: DialTls;
  /** How a member without data finds the initial members. */
  readonly discoveryPorts: DiscoveryPorts;
}

export async function prepare(
  config: Config,
  logger: NamedLogger,
  names: NameResolver,
): Promise<Prepared> {
  warnOfFiles(config, logger);
  const code = await loadOptionalCode(config);
  await checkRecipients(config.backup?.recipients ?? []);
  const peerTls = await PeerTls.open(config.peerTls, logger);
  const settings = await openLiveSettings(config, logger);
  const dialTls: DialTls = peerTls.connect;
  const discoveryPorts: DiscoveryPorts = {
    names,
    discover: (service, own) => {
      assert(code.discovery !== undefined, 'discovery must be configured');
      return code.discovery.discover(service, own, logger.named('discovery'));
    },
  };
  return { config, code, logger, settings, peerTls, dialTls, discoveryPorts };
}
