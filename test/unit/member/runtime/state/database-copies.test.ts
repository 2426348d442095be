import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { BackendError } from '../../../../../src/base/ports/backend.ts';
import { DatabaseFile } from '../../../../../src/member/data-dir/database-file.ts';
import { DatabaseCopies } from '../../../../../src/member/runtime/state/database-copies.ts';
import type { StateData } from '../../../../../src/member/runtime/state/state-data.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';

it('a stop with a database too large to write in time -> member/snap/db is skipped', async (t) => {
  const sim = new SimMember(1);
  await sim.start();
  const warn = t.mock.fn();
  const logger = { debug: warn, info: warn, warn, error: warn, fatal: warn, contained: warn };
  const writeState = t.mock.fn(() => Promise.resolve());
  const databaseFile = new DatabaseFile('/data/member/snap', {
    files: sim.files,
    logger,
    writeState,
  });
  const buffer = { flush: () => Promise.resolve() };
  const state = { buffer, size: { inUseBytes: 30e9 } } as StateData;
  const { scheduler } = sim;
  const ports = { databaseFile, scheduler, clock: scheduler, logger, state: () => state };
  await new DatabaseCopies({ ...ports, onCorruption: warn }).writeAtStop(7000);
  assert.equal(writeState.mock.callCount(), 0);
  assert.match(JSON.stringify(warn.mock.calls[0]?.arguments), /migrate.*30 GB.*raise --write-db/);
});

for (const [code, reports] of [
  ['BACKEND_CORRUPT', 1],
  ['BACKEND_NO_SPACE', 0],
] as const) {
  it(`MEMBER-I7: a scheduled copy fails with ${code} -> ${reports} reports of corruption`, async (t) => {
    const { scheduler } = new SimMember(1);
    const write = () => Promise.reject(new BackendError(code, 'failed'));
    const state = {} as StateData;
    const onCorruption = t.mock.fn();
    new DatabaseCopies({
      databaseFile: { write } as unknown as DatabaseFile,
      scheduler,
      clock: scheduler,
      logger: new RecordingLogger(),
      state: () => state,
      onCorruption,
    }).start(1000);
    await setImmediate();
    assert.equal(onCorruption.mock.callCount(), reports);
  });
}
