/** Paths that are right both for a test that runs as TypeScript and for its compiled form in `dist/`. */
import { findPackageJSON } from 'node:module';
import { dirname, extname } from 'node:path';

/** The checkout. */
export const ROOT = dirname(findPackageJSON(import.meta.url) as string);

/** For another process or thread: the module at `path`, which is from the root and has no extension. */
export function moduleUrl(path: string): URL {
  return new URL(`../../${path}${extname(import.meta.url)}`, import.meta.url);
}
