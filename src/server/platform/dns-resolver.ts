/** Resolves host names and SRV records: the {@link NameResolver} of real processes. */
import { lookup, Resolver } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { messageOf } from '../../base/error-text.ts';
import { ConfigError } from '../config/errors.ts';
import type { NameResolver } from '../config/name-resolver.ts';

const RESOLV_CONF = '/etc/resolv.conf';

/**
 * Asks `servers` (`address:port`) for SRV records; without them, those of the system. `settings`
 * gives the text of `/etc/resolv.conf`, whose domains complete short names.
 */
export function dnsNames(
  servers?: readonly string[],
  settings = (): string => systemFile(RESOLV_CONF),
): NameResolver {
  const resolver = new Resolver();
  if (servers !== undefined) resolver.setServers(servers);
  return {
    address: async (host) => (await known(host, lookup(host))).address,
    services: async (service, domain) => {
      const name = `_${service}._tcp.${domain}`;
      const records = await known(
        name,
        firstKnown(searchedNames(name, settings()), (each) => resolver.resolveSrv(each)),
      );
      return records
        .sort((a, b) => a.priority - b.priority || b.weight - a.weight)
        .map(({ name, ...record }) => ({ target: name, ...record }));
    },
    pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  };
}

export const dnsResolver: NameResolver = dnsNames();

/** The text of a configuration file of the system; empty if the file cannot be read. */
export function systemFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

const NDOTS_MAX = 15;
const NAME_LENGTH_MAX = 254;

/**
 * The names to ask for in place of `name`, in Go's order, by the text of `/etc/resolv.conf`. Node
 * reads its domains for host names only. A dot at the end keeps a name as it is.
 */
export function searchedNames(name: string, settings: string): string[] {
  if (name.endsWith('.')) return [name];
  let domains = [hostname().replace(/^[^.]*\.?/, '')];
  let ndots = 1;
  for (const line of settings.split('\n')) {
    const [keyword, ...words] = line.trim().split(/\s+/);
    if (keyword === 'domain') domains = words.slice(0, 1);
    if (keyword === 'search') domains = words;
    if (keyword !== 'options') continue;
    const given = words.findLast((word) => /^ndots:\d+$/.test(word));
    if (given !== undefined) ndots = Math.min(Number(given.slice('ndots:'.length)), NDOTS_MAX);
  }
  const completed = domains
    .map((domain) => domain.replace(/\.$/, ''))
    .filter((domain) => domain !== '')
    .map((domain) => `${name}.${domain}.`)
    .filter(({ length }) => length <= NAME_LENGTH_MAX);
  const dots = name.split('.').length - 1;
  return dots >= ndots ? [`${name}.`, ...completed] : [...completed, `${name}.`];
}

/** The first answer; rejects with the last error when no name has one. */
export async function firstKnown<T>(
  names: readonly string[],
  ask: (name: string) => Promise<T>,
): Promise<T> {
  let last: unknown;
  for (const name of names) {
    try {
      return await ask(name);
    } catch (error) {
      last = error;
    }
  }
  throw last;
}

/** Waits for an answer; rejects with CONFIG_INVALID, in Go's words, if `name` has none. */
async function known<T>(name: string, answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const isUnknown = code === 'ENOTFOUND' || code === 'ENODATA';
    const why = isUnknown ? 'no such host' : messageOf(error);
    throw new ConfigError('CONFIG_INVALID', `lookup ${name}: ${why}`, error);
  }
}
