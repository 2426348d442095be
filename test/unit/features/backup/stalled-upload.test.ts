import assert from 'node:assert/strict';
import { it } from 'node:test';
import { STALL_INTERVAL_MS } from '../../../../src/features/backup/stall-watch.ts';
import type { Chunks } from '../../../../src/features/backup/store.ts';
import { memoryStore } from '../../../sim/memory-store.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import type { Files } from '../../../support/backed-up-member.ts';
import { snapshotsOf, start } from '../../../support/backup-fixtures.ts';
import { written } from '../../../support/server/requests.ts';

/** The location pauses after the first chunks of a snapshot. `views` has the open views after each pause. */
async function pausingUpload(...intervals: number[]) {
  const files: Files = new Map();
  const [sim, inner] = [new SimMember(1), memoryStore(files)];
  const views: number[] = [];
  async function* pausing(content: Chunks) {
    for await (const chunk of content) {
      yield chunk;
      const pause = intervals.shift();
      if (pause === undefined) continue;
      await new Promise<void>((resume) => sim.scheduler.after(pause * STALL_INTERVAL_MS, resume));
      views.push(sim.backend.openViews);
    }
  }
  const write = (name: string, content: Chunks) =>
    inner.write(name, Array.isArray(content) ? content : pausing(content));
  const member = await start(sim, files, { store: { ...inner, write } });
  await written(sim, 'k', 'v'.repeat(200_000));
  return { failures: await member.idle(), views, member, files };
}

it('BACKUP-I15: an upload hangs -> the state is released meanwhile, and a later snapshot succeeds', async () => {
  const { failures, views, member, files } = await pausingUpload(2.01);
  assert.deepEqual(views, [0]);
  assert.match(String(failures), /stopped accepting data/);
  assert.deepEqual(snapshotsOf(files).flat(), []);
  assert.deepEqual(await member.idle(), []);
  assert.deepEqual(snapshotsOf(files).flat(), [2]);
});

it('a slow upload is not aborted', async () => {
  const { failures, views } = await pausingUpload(0.7, 0.7, 0.7);
  assert.deepEqual([failures, views], [[], [1, 1, 1]]);
});
