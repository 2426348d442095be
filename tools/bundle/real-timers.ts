/**
 * Binds the library to the timers that Node has when it is loaded. Test frameworks replace the
 * globals and the exports of `node:timers` with fakes. A member would lose for good each task that it
 * gave to a fake, and a fake could not cancel its real timers, so the host would never exit.
 */
import { isAbsolute } from 'node:path';
import type { InputOptions } from 'rolldown';

const PREFIX = '\0real:';
const PROMISES = 'node:timers/promises';
const GLOBALS = ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'setImmediate'];

/** Options for a bundle that leaves all packages and built-in modules external. */
export const REAL_TIMERS: InputOptions = {
  external: (id, importer) =>
    /^[\w@]/.test(id) && !isAbsolute(id) && (id !== PROMISES || importer === PREFIX + id),
  transform: {
    inject: {
      ...Object.fromEntries(GLOBALS.map((name) => [name, [`${PREFIX}node:timers`, name]])),
      performance: ['node:perf_hooks', 'performance'],
    },
  },
  plugins: [
    {
      name: 'real-timers',
      resolveId: (id) => (id === PROMISES ? PREFIX + id : id.startsWith(PREFIX) ? id : null),
      load: (id) =>
        id.startsWith(PREFIX)
          ? `import timers from '${id.slice(PREFIX.length)}';
             export const { ${GLOBALS.join()} } = timers;`
          : null,
    },
  ],
};
