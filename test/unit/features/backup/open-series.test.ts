import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openSeries } from '../../../../src/features/backup/open-series.ts';
import { memoryStore } from '../../../sim/memory-store.ts';
import { production } from '../../../support/backup-fixtures.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

it('BACKUP-I2: a remembered head continues the uptime, unless it has missed writes', async () => {
  const { files, member } = await production(3);
  const { sim, backups } = member;
  const head = backups.log.series?.head;
  assert.ok(head !== undefined);
  const ports = {
    member: sim.member,
    store: memoryStore(files),
    logger: new RecordingLogger(),
    restoredFrom: () => undefined,
  };
  const uptimeAfter = async (revision: number) => {
    const opening = openSeries(
      { ...head, revision, uptimeMs: 1e6 },
      backups.log.recent,
      ports as never,
    );
    await sim.settled(opening);
    return (await opening).head.uptimeMs;
  };
  assert.equal(await uptimeAfter(head.revision), 1e6);
  assert.ok((await uptimeAfter(head.revision - 1)) <= head.uptimeMs);
});
