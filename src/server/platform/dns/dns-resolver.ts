/** The production {@link NameResolver}: resolves host names and SRV records. */

import { lookup, Resolver } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '../../../base/error-text.ts';
import { ConfigError } from '../../../member/config/errors.ts';
import type { NameResolver } from '../../../member/config/name-resolver.ts';
import { ownHostName } from './default-host.ts';

const RESOLV_CONF = '/etc/resolv.conf';

/**
 * `servers` (`address:port`) replaces the system's name servers for SRV queries. `settings` returns
 * the text of `/etc/resolv.conf`, for its search domains.
 */
export function dnsNames(
  servers?: readonly string[],
  settings = (): string => systemFile(RESOLV_CONF),
): NameResolver {
  const resolver = new Resolver();
  if (servers !== undefined) resolver.setServers(servers);
  return {
    address: async (host) => (await wrapLookupError(host, lookup(host))).address,
    services: async (service, domain) => {
      const name = `_${service}._tcp.${domain}`;
      const records = await wrapLookupError(
        name,
        firstResolved(searchedNames(name, settings()), (each) => resolver.resolveSrv(each)),
      );
      return records
        .sort((a, b) => a.priority - b.priority || b.weight - a.weight)
        .map(({ name, ...record }) => ({ target: name, ...record }));
    },
    pause: (ms) => delay(ms),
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
 * Expands `name` with the search domains of `/etc/resolv.conf`, in Go's order. Node does that for
 * host lookups only. A name with a trailing dot is absolute and is not expanded.
 */
export function searchedNames(name: string, settings: string): string[] {
  if (name.endsWith('.')) return [name];
  let domains = [ownHostName().replace(/^[^.]*\.?/, '')];
  let ndots = 1;
  for (const line of settings.split('\n')) {
    const [keyword, ...words] = line.trim().split(/\s+/);
    if (keyword === 'domain') domains = words.slice(0, 1);
    if (keyword === 'search') domains = words;
    if (keyword !== 'options') continue;
    const option = words.findLast((word) => /^ndots:\d+$/.test(word));
    if (option !== undefined) ndots = Math.min(Number(option.slice('ndots:'.length)), NDOTS_MAX);
  }
  const completed = domains
    .map((domain) => domain.replace(/\.$/, ''))
    .filter((domain) => domain !== '')
    .map((domain) => `${name}.${domain}.`)
    .filter(({ length }) => length <= NAME_LENGTH_MAX);
  const dots = name.split('.').length - 1;
  return dots >= ndots ? [`${name}.`, ...completed] : [...completed, `${name}.`];
}

/** Queries `names` in order and returns the first success. Rejects with the last error. */
export async function firstResolved<T>(
  names: readonly string[],
  query: (name: string) => Promise<T>,
): Promise<T> {
  let last: unknown;
  for (const name of names) {
    try {
      return await query(name);
    } catch (error) {
      last = error;
    }
  }
  throw last;
}

/** Converts a failed lookup of `name` to CONFIG_INVALID with Go's error text. */
async function wrapLookupError<T>(name: string, result: Promise<T>): Promise<T> {
  try {
    return await result;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const isUnknown = code === 'ENOTFOUND' || code === 'ENODATA';
    const why = isUnknown ? 'no such host' : messageOf(error);
    throw new ConfigError('CONFIG_INVALID', `lookup ${name}: ${why}`, error);
  }
}
