import assert from 'node:assert/strict';
import { it } from 'node:test';
import { DatabaseCopies } from '../../../../../src/server/member/state/database-copies.ts';
import type { MemberState } from '../../../../../src/server/member/state/member-state.ts';
import { DatabaseFile } from '../../../../../src/server/storage/database-file.ts';
import { SimMember } from '../../../../sim/sim-member.ts';

it('a stop with a state too large for any machine -> member/snap/db is not begun', async (t) => {
  const sim = new SimMember(1);
  await sim.start();
  const warn = t.mock.fn();
  const logger = { debug: warn, info: warn, warn, error: warn, fatal: warn };
  const writeState = t.mock.fn(() => Promise.resolve());
  const databaseFile = new DatabaseFile('/data/member/snap', {
    files: sim.files,
    logger,
    writeState,
  });
  const buffer = { flush: () => Promise.resolve() };
  const state = { buffer, size: { inUseBytes: 30e9 } } as MemberState;
  const { scheduler } = sim;
  const ports = { databaseFile, scheduler, clock: scheduler, logger, state: () => state };
  await new DatabaseCopies(ports).leave(7000);
  assert.equal(writeState.mock.callCount(), 0);
  assert.match(JSON.stringify(warn.mock.calls[0]?.arguments), /migrate.*30 GB.*raise --write-db/);
});
