/** Restores a moment of a backup in memory. */
import assert from 'node:assert/strict';
import { latin1 } from '../../src/base/bytes.ts';
import { MvccError } from '../../src/mvcc/index.ts';
import { KeyValue, RangeRequest } from '../../src/pb/index.ts';
import { catalogOf } from '../../src/server/care/backup/catalog.ts';
import type { Member } from '../../src/server/member/member.ts';
import { rangeOf } from '../../src/server/rescue/differences.ts';
import { PastState } from '../../src/server/rescue/past-state.ts';
import { planRestore, type Target } from '../../src/server/rescue/restore-plan.ts';
import { memoryStore } from '../sim/memory-store.ts';
import { SimDisks } from '../sim/sim-disks.ts';
import { RecordingLogger } from './recording-logger.ts';

export async function restored(backup: Map<string, Uint8Array>, target: Partial<Target> = {}) {
  const { files, openFolder } = new SimDisks();
  const plan = planRestore(catalogOf([...backup.keys()]), {
    revision: Infinity,
    atMs: Infinity,
    ...target,
  });
  let found = { revision: 0, keys: new Map<string, string>() };
  await new PastState(plan, {
    files,
    openBackend: openFolder,
    backup: memoryStore(backup),
    logger: new RecordingLogger(),
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    yieldTurn: () => Promise.resolve(),
  }).lend('/work', async ({ store }, { revision }) => {
    found = { revision, keys: await contentOf(store) };
  });
  assert.equal(files.stat('/work'), undefined);
  return found;
}

export async function contentOf(store: Member['store']): Promise<Map<string, string>> {
  const answer = await store.range(RangeRequest.create(rangeOf(new Uint8Array())));
  assert.ok(!(answer instanceof MvccError));
  return new Map(
    answer.kvs
      .map((row) => KeyValue.decode(row))
      .map(({ key, value }) => [latin1(key), latin1(value)]),
  );
}
