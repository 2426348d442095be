/** Restores a moment of a backup in memory. */
import assert from 'node:assert/strict';
import { latin1 } from '../../src/base/bytes.ts';
import { rangeOf } from '../../src/etcdutl/restore/differences.ts';
import { PointInTimeState } from '../../src/etcdutl/restore/point-in-time-state.ts';
import {
  planRestore,
  type RestorePlan,
  type Target,
} from '../../src/etcdutl/restore/restore-plan.ts';
import { catalogOf, MANIFEST, type RestorePoint } from '../../src/features/backup/catalog.ts';
import { historiesOf } from '../../src/features/backup/history.ts';
import { decodeManifest, loadCatalog } from '../../src/features/backup/manifest.ts';
import type { Member } from '../../src/member/runtime/member.ts';
import type { StateData } from '../../src/member/runtime/state/state-data.ts';
import { MvccError } from '../../src/mvcc/index.ts';
import { KeyValue, RangeRequest } from '../../src/pb/index.ts';
import { memoryStore } from '../sim/memory-store.ts';
import { SimDisks } from '../sim/sim-disks.ts';
import { RecordingLogger } from './fakes/recording-logger.ts';

export interface RestoreWish extends Partial<Target> {
  readonly series?: string;
  readonly nowMs?: number;
  readonly identities?: readonly string[];
}

/** Resolves to what `use` makes of the restored state. */
export async function withRestored<T>(
  files: Map<string, Uint8Array>,
  wish: RestoreWish,
  use: (state: StateData, plan: RestorePlan, moment: RestorePoint) => Promise<T>,
): Promise<T> {
  const { revision = Infinity, atMs = Infinity, series = '', nowMs = Infinity } = wish;
  const [disks, backup] = [new SimDisks(), memoryStore(files)];
  const plan = planRestore(await loadCatalog(backup), {
    target: { revision, atMs },
    series,
    nowMs,
  });
  const results: T[] = [];
  await new PointInTimeState(plan, {
    files: disks.files,
    openBackend: (folder, mode) => new SimDisks().openFolder(folder, mode),
    backup,
    identities: wish.identities ?? [],
    logger: new RecordingLogger(),
    clock: { monotonicMs: () => 0, pausedMsSince: () => 0, wallMs: () => 0 },
    yieldTurn: () => Promise.resolve(),
  }).lend('/work', async (state, moment) => void results.push(await use(state, plan, moment)));
  assert.equal(disks.files.stat('/work'), undefined);
  assert.equal(results.length, 1);
  return results[0] as T;
}

export function restored(files: Map<string, Uint8Array>, wish: RestoreWish = {}) {
  return withRestored(files, wish, async ({ store }, _plan, { revision }) => ({
    revision,
    keys: await contentOf(store),
  }));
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

/**
 * The revisions that the history of each series can restore, by the names of its files: from a snapshot on, as far as
 * segments follow without a gap.
 */
export function restorableSpans(files: ReadonlyMap<string, Uint8Array>) {
  const all = catalogOf([...files.keys()]).map((series) => ({
    ...series,
    origin: series.name,
    ancestor: decodeManifest(files.get(`${series.name}/${MANIFEST}`) ?? new Uint8Array())?.ancestor,
  }));
  // A series with only a manifest is no history; its ancestor has the same revisions.
  const histories = all.flatMap((series) => historiesOf(all, [series]));
  return histories.flatMap(({ tip: { name }, snapshots, segments }) =>
    snapshots.map(({ index, revision }) => {
      const ends = new Set<number>();
      let to = revision;
      for (const { firstIndex = 0, ...segment } of segments) {
        if (segment.index <= index || (firstIndex > index + 1 && !ends.has(firstIndex - 1)))
          continue;
        ends.add(segment.index);
        to = Math.max(to, segment.revision);
      }
      return { series: name, from: revision, to };
    }),
  );
}
