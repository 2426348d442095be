/** Phase 1: reads the files that the flags name. It opens nothing that has to be closed. */
import { assert } from '../../base/assert.ts';
import { checkRecipients } from '../backup/encryption.ts';
import type { DialTls } from '../client/peer-agents.ts';
import type { Config } from '../config/config.ts';
import type { NameResolver } from '../config/name-resolver.ts';
import { PeerTls } from '../net/tls/peer-tls.ts';
import { HttpRemoteCluster } from '../peer/rpc/http-remote-cluster.ts';
import type { NamedLogger } from '../platform/logging/logger.ts';
import { type LiveSettings, openLiveSettings } from '../reload/live-settings.ts';
import type { BootstrapPorts } from '../storage/bootstrap-plan.ts';
import { loadOptionalCode, type OptionalCode } from './optional-code.ts';
import { warnOfFiles } from './preconditions.ts';

export interface Prepared {
  readonly code: OptionalCode;
  readonly config: Config;
  readonly logger: NamedLogger;
  readonly settings: LiveSettings;
  readonly peerTls: PeerTls;
  readonly dialTls: DialTls;
  /** How a member without data finds its cluster. */
  readonly bootstrapPorts: BootstrapPorts;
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
  const bootstrapPorts: BootstrapPorts = {
    names,
    remote: new HttpRemoteCluster(dialTls),
    discover: (service, own) => {
      assert(code.discovery !== undefined, 'discovery must be configured');
      return code.discovery.discover(service, own, logger.named('discovery'));
    },
  };
  return { config, code, logger, settings, peerTls, dialTls, bootstrapPorts };
}
