/** Stub dependencies for opening storage, where no other process holds a file lock. */
import assert from 'node:assert/strict';
import type { StoragePorts } from '../../../src/member/data-dir/open-storage.ts';
import type { KeptStates } from '../../../src/member/state-transfer/ports.ts';

/** For tests that receive no snapshot in the row stream format. */
export const NO_KEPT_STATES: KeptStates = {
  has: () => Promise.resolve(false),
  open: () => assert.fail('no state is kept'),
  removeThrough: () => Promise.resolve(),
};

export const START_PORTS: Pick<StoragePorts, 'locks' | 'yieldTurn' | 'keptStates'> = {
  keptStates: () => NO_KEPT_STATES,
  locks: { lockedByOthers: () => [] },
  yieldTurn: () => Promise.resolve(),
};
