/** What opening storage needs of a machine on which nothing else runs. */
import assert from 'node:assert/strict';
import type { KeptStates } from '../../../src/server/snapshot/ports.ts';
import type { StoragePorts } from '../../../src/server/storage/open-storage.ts';

/** For tests in which no row stream is received. */
export const NO_KEPT_STATES: KeptStates = {
  has: () => false,
  open: () => assert.fail('no state is kept'),
  removeThrough: () => Promise.resolve(),
};

export const START_PORTS: Pick<StoragePorts, 'locks' | 'yieldTurn' | 'keptStates'> = {
  keptStates: () => NO_KEPT_STATES,
  locks: { lockedByOthers: () => [] },
  yieldTurn: () => Promise.resolve(),
};
