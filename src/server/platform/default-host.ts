/** Finds the address by which other machines most likely reach this one. */
import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';

const ROUTES = '/proc/net/route';

/**
 * The first IPv4 address of the default route's interface. Undefined if there is no default route
 * or the routing table cannot be read.
 */
export function findDefaultHost(): string | undefined {
  let routes: string;
  try {
    routes = readFileSync(ROUTES, 'utf8');
  } catch {
    return undefined;
  }
  const name = defaultInterface(routes);
  if (name === undefined) return undefined;
  return networkInterfaces()[name]?.find(({ family }) => family === 'IPv4')?.address;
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
