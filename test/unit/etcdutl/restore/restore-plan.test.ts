import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { laterHistories } from '../../../../src/etcdutl/restore/restore-plan.ts';
import { descendantOf } from '../../../../src/features/backup/choose-series.ts';
import { loadCatalog } from '../../../../src/features/backup/manifest.ts';
import { memoryStore } from '../../../sim/memory-store.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { production, seriesOf, start, valueAt } from '../../../support/backup-fixtures.ts';
import { restored, withRestored } from '../../../support/restored.ts';

describe('choosing the history to restore', () => {
  it('BACKUP-I4: an always-empty cluster -> chosen only if alone, or by --series', async () => {
    const { files } = await production(3);
    await (await start(new SimMember(1), files)).idle();
    const [original = '', empty = ''] = seriesOf(files).map(({ name }) => name);
    assert.equal(await valueAt(files), '3');
    assert.equal((await restored(files, { series: empty })).revision, 1);
    for (const name of files.keys()) if (name.startsWith(original)) files.delete(name);
    assert.equal((await restored(files)).revision, 1);
  });

  it('--series follows later restarts and restores, but not clones', async () => {
    for (const how of ['restart', 'restore', 'clone']) {
      const { files, member } = await production(3);
      const [first = assert.fail()] = await loadCatalog(memoryStore(files));
      const next = await (how === 'restore'
        ? start(new SimMember(2), files, { restoredFrom: descendantOf(first, 'restore', 1) })
        : start(member.clone(2), files));
      await next.step(4);
      if (how === 'clone') await member.step(4);
      await next.step(5);
      const laterAt = (revision: number) =>
        withRestored(files, { series: first.name, revision }, async (_, plan) =>
          laterHistories(plan).map(({ tip }) => tip.number),
        );
      assert.deepEqual(await laterAt(Infinity), how === 'clone' ? [] : [2], how);
      assert.deepEqual(await laterAt(3), []);
    }
  });
});
