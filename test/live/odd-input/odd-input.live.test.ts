/** No generated request, and nothing that a peer publishes, stops or hangs a member or a proxy. */
import { describe, it } from 'node:test';
import { runSeed, titleOf } from './run-seed.ts';

describe('odd input', () => {
  // Without threads, TLS and auth, and with all three.
  for (const seed of [0, 7])
    it(titleOf(seed), async (test) => test.diagnostic(await runSeed(seed, 2)));
});
