/**
 * Looks up a host as Go's resolver does, in `/etc/hosts` and then in DNS. Unlike `dns.lookup`, it
 * works while libuv's pool is full, but it does not know the system's other sources of names.
 */
import type { LookupAddress } from 'node:dns';
import { Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { isIP, type LookupFunction } from 'node:net';
import { boundedRefresh } from '../files/file-refresh.ts';
import { firstResolved, searchedNames, systemFile } from './dns-resolver.ts';

/** A cached configuration file of the system. */
export interface SystemFile {
  text: string;
  readonly refresh: () => Promise<void>;
}

/** Call this at startup, since it reads files. `servers` (`address:port`) replaces the system's. */
export function directLookup(
  servers?: readonly string[],
  open: (path: string) => SystemFile = openSystemFile,
): LookupFunction {
  const [hosts, settings] = [open('/etc/hosts'), open('/etc/resolv.conf')];
  let dns = { settings: settings.text, resolver: newResolver(servers) };
  const find = async (name: string, family: number): Promise<LookupAddress[]> => {
    const matchesFamily = (address: string): boolean =>
      isIP(address) !== 0 && (family === 0 || isIP(address) === family);
    await Promise.all([hosts.refresh(), settings.refresh()]);
    let addresses = hostsEntries(name, hosts.text).filter(matchesFamily);
    if (addresses.length === 0) {
      // A new Resolver reads the settings synchronously, so it is made only when they change.
      if (dns.settings !== settings.text)
        dns = { settings: settings.text, resolver: newResolver(servers) };
      const { resolver } = dns;
      const names = searchedNames(name, settings.text);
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

function openSystemFile(path: string): SystemFile {
  const file: SystemFile = {
    text: systemFile(path),
    refresh: boundedRefresh(async () => {
      file.text = await readFile(path, 'utf8').catch(() => '');
    }),
  };
  return file;
}

function newResolver(servers: readonly string[] | undefined): Resolver {
  const resolver = new Resolver();
  if (servers !== undefined) resolver.setServers(servers);
  return resolver;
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
