/** Makes the backup of a simulated member, and reads what it contains. */
import assert from 'node:assert/strict';
import { catalogOf } from '../../src/features/backup/catalog.ts';
import { loadCatalog } from '../../src/features/backup/manifest.ts';
import { memoryStore } from '../sim/memory-store.ts';
import { SimMember } from '../sim/sim-member.ts';
import { BackedUpMember, type BackupSettings, type Files } from './backed-up-member.ts';
import { type RestoreWish, restored } from './restored.ts';

export const YEAR_MS = 365 * 86_400_000;
export const start = BackedUpMember.start.bind(BackedUpMember);

/** The numbers from `first` to `last`: each is written as the value of that revision. */
export const upTo = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, at) => first + at);

/** Revisions 2 to `last`, each in a segment of its own; snapshots at 2, 5, 8 and so on. */
export async function production(last: number, settings: BackupSettings = {}) {
  const files: Files = new Map();
  const member = await start(new SimMember(1), files, settings);
  await member.step(...upTo(2, last));
  return { files, member };
}

export const named = (files: Files, pattern: RegExp) =>
  [...files.keys()].find((name) => pattern.test(name)) ?? assert.fail(String(pattern));
export const valueAt = async (files: Files, wish: RestoreWish = {}) =>
  (await restored(files, wish)).keys.get('k');
export const seriesOf = (files: Files) => catalogOf([...files.keys()]);
export const snapshotsOf = (files: Files) =>
  seriesOf(files).map(({ snapshots }) => snapshots.map(({ revision }) => revision));
export const relationsOf = async (files: Files) =>
  (await loadCatalog(memoryStore(files))).map(({ ancestor }) => ancestor?.relation);

export async function assertRestores(
  files: Files,
  revisions: number[],
  series = '',
): Promise<void> {
  for (const revision of revisions)
    assert.equal(await valueAt(files, { revision, series }), String(revision));
}
