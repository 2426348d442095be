/**
 * Looks up a host as Go's resolver does, in `/etc/hosts` and then in DNS. Unlike `dns.lookup`, it
 * needs no thread of libuv's pool, but it does not know the system's other sources of names.
 */
import type { LookupAddress } from 'node:dns';
import { Resolver } from 'node:dns/promises';
import { isIP, type LookupFunction } from 'node:net';
import { firstResolved, searchedNames, systemFile } from './dns-resolver.ts';

/** `servers` (`address:port`) replaces the system's name servers; `read` returns a file's text. */
export function directLookup(
  servers?: readonly string[],
  read: (path: string) => string = systemFile,
): LookupFunction {
  const find = async (name: string, family: number): Promise<LookupAddress[]> => {
    const matchesFamily = (address: string): boolean =>
      isIP(address) !== 0 && (family === 0 || isIP(address) === family);
    let addresses = hostsEntries(name, read('/etc/hosts')).filter(matchesFamily);
    if (addresses.length === 0) {
      const resolver = new Resolver();
      if (servers !== undefined) resolver.setServers(servers);
      const names = searchedNames(name, read('/etc/resolv.conf'));
      addresses = await firstResolved(names, (each) => query(resolver, each, family));
    }
    return addresses.map((address) => ({ address, family: isIP(address) }));
  };
  return (name, { all, family }, done) => {
    find(name, Number(String(family ?? 0).replace('IPv', ''))).then(
      (found) => {
        const [first] = found as [LookupAddress];
        if (all === true) done(null, found);
        else done(null, first.address, first.family);
      },
      (error: Error) => done(error, ''),
    );
  };
}

/** The addresses that a hosts file lists for `name`. */
function hostsEntries(name: string, hosts: string): string[] {
  const normalized = name.toLowerCase().replace(/\.$/, '');
  return hosts.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().split(/\s+/);
    return names.some((each) => each.toLowerCase() === normalized) ? [address] : [];
  });
}

/** Resolves to at least one address, IPv4 first. `family` is 4, 6, or 0 for both. */
async function query(resolver: Resolver, name: string, family: number): Promise<string[]> {
  const queries = [
    ...(family === 6 ? [] : [resolver.resolve4(name)]),
    ...(family === 4 ? [] : [resolver.resolve6(name)]),
  ];
  const results = await Promise.allSettled(queries);
  const found = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  // A query that finds no address rejects, and its error names the host and the cause.
  return found.length > 0 ? found : (await Promise.all(queries)).flat();
}
