/**
 * Makes a bundle load some of Node's modules at their first use. Each takes up to 1 MiB in every
 * thread, and most threads never use them. They are part of the executable, so no file is read.
 */
import type { Plugin } from 'rolldown';

const LAZY = ['child_process', 'crypto', 'http2', 'os', 'stream/promises', 'zlib'];
/** Rolldown's form of named imports, which it then reads as properties of that variable. */
const IMPORT = new RegExp(`^let ([\\w$]+) = (require\\("node:(?:${LAZY.join('|')})"\\));$`, 'gm');

/** Names are final when this runs, and a chunk may have a `Proxy` of its own. */
export const LAZY_BUILT_INS: Plugin = {
  name: 'lazy-built-ins',
  renderChunk: (code) => ({
    code: code.replace(IMPORT, (line, name: string, load: string) =>
      // A namespace or default import copies the module's properties at once.
      code.includes(`__toESM(${name}`)
        ? line
        : `let ${name} = new globalThis.Proxy({}, { get: (_, key) => (${name} = ${load})[key] });`,
    ),
    // No line has moved.
    map: null,
  }),
};
