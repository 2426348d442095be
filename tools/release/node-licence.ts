/** Finds Node's licence, which includes those of the libraries in its binary. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';

/** `node` is the path of the binary. Throws if its installation has no licence. */
export function findNodeLicence(node: string, version: string): string {
  const path = ['LICENSE', 'share/doc/nodejs/LICENSE', 'share/doc/nodejs/copyright']
    .map((name) => resolve(node, '../..', name))
    .find(existsSync);
  if (path !== undefined) return path;
  throw new Error(
    `found no licence for ${node}; take the file LICENSE from an archive in ` +
      `https://nodejs.org/dist/${version}/, and name it with --node-license`,
  );
}
