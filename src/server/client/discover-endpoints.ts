/** Finds the endpoints of a cluster by its DNS domain: SRV records of `_etcd-client(-ssl)._tcp`. */
import { isIP } from 'node:net';
import { messageOf } from '../../base/error-text.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { NameResolver, ServiceRecord } from '../../member/config/name-resolver.ts';
import { hostAndPort } from '../../member/config/same-urls.ts';
import { DIALLING } from '../platform/dialling.ts';
import { clientDialTls } from './dial-tls.ts';
import { ClientError } from './errors.ts';
import type { DialTls } from './peer-agents.ts';

export interface ClientDiscovery {
  readonly domain: string;
  /** The service name suffix: `x` for `_etcd-client-x._tcp`. May be empty. */
  readonly serviceName: string;
  /** Whether to accept endpoints without a trusted certificate for the domain. */
  readonly isInsecure: boolean;
  /** The CA bundle that verifies the endpoints' certificates; empty for the system's CAs. */
  readonly trustedCaFile: string;
}

export interface DiscoveredEndpoint extends ServiceRecord {
  readonly url: string;
}

const VERIFY_TIMEOUT_MS = 5000;

/**
 * Resolves with the endpoints that may be used: none, if no server has a certificate for the
 * domain. Rejects with CLIENT_NO_ENDPOINTS when the domain has no such records, and with TlsError.
 */
export async function discoverEndpoints(
  discovery: ClientDiscovery,
  { names, logger }: { readonly names: Pick<NameResolver, 'services'>; readonly logger: Logger },
): Promise<readonly DiscoveredEndpoint[]> {
  const found = await lookUpEndpoints(discovery, names);
  const fields = { 'srv-server': discovery.domain };
  logger.info('discovered cluster from SRV', { ...fields, endpoints: found.map(({ url }) => url) });
  if (discovery.isInsecure) return found;
  const { domain: serverName, trustedCaFile } = discovery;
  const rules = { shown: undefined, trustedCaFile, serverName, verifiesServer: true };
  const tls = await clientDialTls(rules, logger);
  const problems = await Promise.all(found.map((endpoint) => verifyEndpoint(endpoint, tls)));
  const verified = found.filter((_, at) => problems[at] === undefined);
  const endpoints = verified.map(({ url }) => url);
  if (verified.length === found.length) {
    logger.info('using validated discovered SRV endpoints', { ...fields, endpoints });
  } else {
    const error = problems.filter((problem) => problem !== undefined).join(',');
    logger.warn('failed to validate discovered endpoints', { ...fields, endpoints, error });
  }
  return verified;
}

async function lookUpEndpoints(
  { domain, serviceName }: ClientDiscovery,
  names: Pick<NameResolver, 'services'>,
): Promise<DiscoveredEndpoint[]> {
  const suffix = serviceName === '' ? '' : `-${serviceName}`;
  const found: DiscoveredEndpoint[] = [];
  const problems: string[] = [];
  for (const [service, scheme] of [
    [`etcd-client-ssl${suffix}`, 'https'],
    [`etcd-client${suffix}`, 'http'],
  ] as const) {
    try {
      for (const record of await names.services(service, domain)) {
        // A target is an absolute name. Without its dot, a search domain could shadow it.
        const name = record.target.replace(/\.$/, '');
        const target = isIP(name) === 0 ? `${name}.` : name;
        found.push({ ...record, target, url: `${scheme}://${hostAndPort(target, record.port)}` });
      }
    } catch (error) {
      problems.push(messageOf(error));
    }
  }
  if (problems.length < 2) return found;
  throw new ClientError('CLIENT_NO_ENDPOINTS', `dns lookup errors: ${problems.join(' and ')}`);
}

/** Verifies the endpoint's certificate for the domain. Resolves to an error text, or undefined. */
async function verifyEndpoint(
  { url, target, port }: DiscoveredEndpoint,
  tls: DialTls,
): Promise<string | undefined> {
  const shown = JSON.stringify(url);
  if (!url.startsWith('https:')) return `${shown} is insecure`;
  return new Promise((resolve) => {
    const socket = tls({ host: target, port, ...DIALLING });
    socket.setTimeout(VERIFY_TIMEOUT_MS, () => {
      socket.destroy(
        new ClientError('CLIENT_TIMEOUT', `no response within ${VERIFY_TIMEOUT_MS} ms`),
      );
    });
    socket.once('secureConnect', () => {
      resolve(undefined);
      socket.destroy();
    });
    socket.once('error', (error) => resolve(`${shown} failed to dial (${messageOf(error)})`));
  });
}
