/**
 * The manifest, `series.json`, records which series a series descends from. It is written before
 * any other file of the series and never changed. Format:
 * `{ "format": 2, "origin": …, "ancestor": { … }, "recipientsHash": … }`, as in {@link Manifest}.
 */
import type { LogIndex, Revision } from '../../base/ids.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { catalogOf, MANIFEST, type SeriesFiles } from './catalog.ts';
import { type BackupStore, isLost, readWhole } from './store.ts';

/**
 * How a series relates to its ancestor. Only the first two can continue the ancestor's history.
 *
 * - `failover`: the cluster that wrote the ancestor kept running, but could not append to it.
 * - `restart`: a cluster started with a log that has the ancestor's last entry. It may be a clone.
 * - `copy`: a cluster started with a log that has only an earlier entry of the ancestor.
 * - `restore`: a cluster started from a point-in-time restore of the ancestor.
 */
const RELATIONS = ['failover', 'restart', 'copy', 'restore'] as const;

export interface Ancestor {
  readonly series: string;
  readonly relation: (typeof RELATIONS)[number];
  /** The last revision that the two series are known to share. */
  readonly revision: Revision;
  /**
   * With `endUptimeMs`, where the ancestor ended when this series started. A file beyond that shows
   * that the ancestor's cluster kept running.
   */
  readonly endIndex: LogIndex;
  readonly endUptimeMs: number;
}

export interface Manifest {
  /**
   * Shared by all series that descend from one first series, even after retention has deleted that
   * series. It is that series' name, or its cluster ID in format 1.
   */
  readonly origin: string;
  readonly ancestor: Ancestor | undefined;
  /** Identifies `--backup-age-recipients` at the start of the series. Older builds omit it. */
  readonly recipientsHash?: string | undefined;
}

export type Series = SeriesFiles & Manifest;

/** The file in `member/` in which a restore leaves the manifest for the new cluster's series. */
export const RESTORED_FROM = 'restored-from.json';

export function encodeManifest({ origin, ancestor, recipientsHash }: Manifest): Uint8Array {
  const fields = { format: 2, origin, ancestor, recipientsHash };
  return utf8Bytes(`${JSON.stringify(fields, undefined, 2)}\n`);
}

/** Undefined if `bytes` are not a valid manifest. */
export function decodeManifest(bytes: Uint8Array): Manifest | undefined {
  try {
    const text = new TextDecoder().decode(bytes);
    const { origin, ancestor, recipientsHash } = JSON.parse(text) as Manifest;
    const isValid =
      ancestor === undefined ||
      (typeof ancestor.series === 'string' &&
        RELATIONS.includes(ancestor.relation) &&
        [ancestor.revision, ancestor.endIndex, ancestor.endUptimeMs].every(Number.isSafeInteger));
    return typeof origin === 'string' && isValid ? { origin, ancestor, recipientsHash } : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Lists all series in the store and reads their manifests; ordered by series number. A series whose
 * manifest is corrupt or missing gets no ancestor, so it starts a history of its own, and its
 * writer deletes nothing of older series. Rejects with BACKUP_STORE.
 */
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
