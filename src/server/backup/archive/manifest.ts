/** `series.json`, the first file of a series: where its history comes from. It is never rewritten. */
import type { LogIndex, Revision } from '../../../base/ids.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { catalogOf, MANIFEST, type SeriesFiles } from './catalog.ts';
import { type BackupStore, isLost, readWhole } from './store.ts';

/**
 * - `failover`: the running cluster that wrote the ancestor could not append to it.
 * - `restart`: a cluster started with a log that holds the ancestor's last entry. It may be a clone.
 * - `copy`: a cluster started with a log that holds only an earlier entry of the ancestor.
 * - `restore`: a cluster started on a point-in-time restore of the ancestor.
 */
const RELATIONS = ['failover', 'restart', 'copy', 'restore'] as const;

export interface Ancestor {
  readonly series: string;
  readonly relation: (typeof RELATIONS)[number];
  /** The last revision that the two series are known to share. */
  readonly revision: Revision;
  /** Where the ancestor ended when the series began. A file beyond that shows that its cluster kept running. */
  readonly endIndex: LogIndex;
  readonly endUptimeMs: number;
}

export interface Manifest {
  /** The same in all series that descend from one first series. */
  readonly origin: string;
  readonly ancestor: Ancestor | undefined;
}

export type Series = SeriesFiles & Manifest;

/** The file in `member/` by which a restore passes the manifest of its first series to the new cluster. */
export const RESTORED_FROM = 'restored-from.json';

export function encodeManifest({ origin, ancestor }: Manifest): Uint8Array {
  return utf8Bytes(`${JSON.stringify({ format: 2, origin, ancestor }, undefined, 2)}\n`);
}

/** Undefined for bytes that are no manifest. */
export function decodeManifest(bytes: Uint8Array): Manifest | undefined {
  try {
    const { origin, ancestor } = JSON.parse(new TextDecoder().decode(bytes)) as Manifest;
    const isValid =
      ancestor === undefined ||
      (typeof ancestor.series === 'string' &&
        RELATIONS.includes(ancestor.relation) &&
        [ancestor.revision, ancestor.endIndex, ancestor.endUptimeMs].every(Number.isSafeInteger));
    return typeof origin === 'string' && isValid ? { origin, ancestor } : undefined;
  } catch {
    return undefined;
  }
}

/** All series of a location, in the order of their start. One whose manifest is lost has no ancestor. */
export async function loadCatalog(store: BackupStore): Promise<Series[]> {
  const all: Series[] = [];
  for (const series of catalogOf(await store.list())) {
    const origin = series.format === 1 ? series.cluster : series.name;
    all.push({ ...series, origin, ancestor: undefined, ...(await readManifest(store, series)) });
  }
  return all;
}

async function readManifest(
  store: BackupStore,
  series: SeriesFiles,
): Promise<Manifest | undefined> {
  const name = `${series.name}/${MANIFEST}`;
  if (!series.names.includes(name)) return undefined;
  try {
    return decodeManifest(await readWhole(store, name));
  } catch (error) {
    if (isLost(error)) return undefined;
    throw error;
  }
}
