/** The name of this machine, and the address by which others most likely reach it. A sandbox may hide both. */
import { readFileSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';

const ROUTES = '/proc/net/route';

/** Empty if the system does not tell it. */
export function ownHostName(): string {
  try {
    return hostname();
  } catch {
    return '';
  }
}

/**
 * The first IPv4 address of the default route's interface. Undefined if there is no default route,
 * or if the routing table or the interfaces cannot be read. Listing those takes a netlink socket.
 */
export function findDefaultHost(): string | undefined {
  try {
    const name = defaultInterface(readFileSync(ROUTES, 'utf8'));
    if (name === undefined) return undefined;
    return networkInterfaces()[name]?.find(({ family }) => family === 'IPv4')?.address;
  } catch {
    return undefined;
  }
}

/**
 * Finds the default route's interface, such as `eth0`, in the text of `/proc/net/route`. Among
 * several default routes, the lowest metric wins.
 */
export function defaultInterface(routes: string): string | undefined {
  return routes
    .split('\n')
    .slice(1)
    .map((line) => line.trim().split(/\s+/))
    .filter(([, destination, , , , , , mask]) => isZero(destination) && isZero(mask))
    .sort((a, b) => Number(a[6]) - Number(b[6]))[0]?.[0];
}

function isZero(hex: string | undefined): boolean {
  return hex === '00000000';
}
