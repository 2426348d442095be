/** Discovers the initial members from the SRV records of a DNS domain (`--discovery-srv`). */
import { messageOf } from '../../base/error-text.ts';
import type { Config } from './config.ts';
import { ConfigError } from './errors.ts';
import type { MemberUrl } from './member-url.ts';
import type { NameResolver, ServiceRecord } from './name-resolver.ts';
import { hostAndPort, resolvedAddress } from './same-urls.ts';

export type SrvConfig = Pick<
  Config,
  'name' | 'discoverySrv' | 'discoverySrvName' | 'initialAdvertisePeerUrls'
>;

/** An SRV service name, and the URL scheme of its targets. */
interface Service {
  readonly name: string;
  readonly scheme: 'http' | 'https';
}

/**
 * The members in the SRV records, as `name=URL` pairs. A record that resolves to an advertised
 * address gets this member's name; the others are numbered. Throws CONFIG_INVALID if no member is
 * found.
 */
export async function discoveredPairs(config: SrvConfig, names: NameResolver): Promise<string[]> {
  const suffix = config.discoverySrvName === '' ? '' : `-${config.discoverySrvName}`;
  const services: Service[] = [
    { name: `etcd-server-ssl${suffix}`, scheme: 'https' },
    { name: `etcd-server${suffix}`, scheme: 'http' },
  ];
  const pairs: string[] = [];
  const problems: string[] = [];
  for (const service of services) {
    try {
      pairs.push(...(await pairsOf(service, config, names)));
    } catch (error) {
      problems.push(messageOf(error));
    }
  }
  if (pairs.length === 0) throw invalid(problems.join('\n'));
  return pairs;
}

async function pairsOf(
  service: Service,
  config: SrvConfig,
  names: NameResolver,
): Promise<string[]> {
  const own = new Map<string, MemberUrl>();
  for (const url of config.initialAdvertisePeerUrls) {
    if ('host' in url) own.set(await resolvedAddress(url, names), url);
  }
  const pairs: string[] = [];
  let problem = '';
  let unnamed = 0;
  try {
    for (const record of await names.services(service.name, config.discoverySrv)) {
      const pair = await urlOf(record, service, own, names);
      if ('problem' in pair) {
        problem = pair.problem;
        continue;
      }
      pairs.push(`${pair.isOwn ? config.name : unnamed++}=${pair.url}`);
    }
  } catch (error) {
    problem = messageOf(error);
  }
  if (pairs.length > 0 || problem === '') return pairs;
  throw invalid(`error querying DNS SRV records for _${service.name} ${problem}`);
}

async function urlOf(
  { target, port }: ServiceRecord,
  { name, scheme }: Service,
  own: ReadonlyMap<string, MemberUrl>,
  names: NameResolver,
): Promise<{ readonly isOwn: boolean; readonly url: string } | { readonly problem: string }> {
  const host = target.replace(/\.$/, '');
  const url = `${scheme}://${hostAndPort(host, port)}`;
  try {
    const expected = own.get(await resolvedAddress({ host, port }, names));
    if (expected === undefined || expected.scheme === scheme) {
      return { isOwn: expected !== undefined, url };
    }
    const peer = expected.text;
    return {
      problem: `bootstrap at ${url} from DNS for ${name} has scheme mismatch with expected peer ${peer}`,
    };
  } catch (error) {
    return { problem: messageOf(error) };
  }
}

function invalid(message: string): ConfigError {
  return new ConfigError('CONFIG_INVALID', message);
}
