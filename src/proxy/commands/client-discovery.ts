import type { CommandFlagValues } from '../../cli/cobra/flag.ts';
import type { ClientDiscovery } from '../../server/client/discover-endpoints.ts';

/**
 * Reads `--discovery-srv` and the related flags, with which a command finds a cluster's endpoints
 * in DNS. Undefined if no domain is given.
 */
export function clientDiscovery(
  flags: CommandFlagValues,
  trustedCaFile: string,
): ClientDiscovery | undefined {
  const domain = flags.text('discovery-srv');
  if (domain === '') return undefined;
  return {
    domain,
    serviceName: flags.text('discovery-srv-name'),
    isInsecure: flags.isSet('insecure-discovery'),
    trustedCaFile,
  };
}
