import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openSeries, parseHead } from '../../../../src/features/backup/open-series.ts';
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

describe('parseHead', () => {
  const head = { series: 's', index: 7, revision: 3, hash: 'h', uptimeMs: 1.5 };

  it('reads a head or a bare index', () => {
    assert.deepEqual(parseHead(JSON.stringify(head)), head);
    assert.equal(parseHead('7'), 7);
  });

  it('takes an invalid response for that of a member which knows nothing', () => {
    for (const text of ['null', '[]', '"7"', '<html>', JSON.stringify({ ...head, uptimeMs: {} })])
      assert.equal(parseHead(text), 0, text);
  });
});
